package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.leader.core.OffsetIdTopicNumbers;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.server.remoting.EndTransactionHandler;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.wire.batch.RecallHandleCodec;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientBehavior;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Offset message IDs: the {@link StoreHostResolver} (16 hex digits, or 40 with IPv6) and a position (16). Clients treat the
 * position as an offset in the commit log, and return it to identify a message (docs/adr/0029). It has one of three layouts:
 *
 * <pre>
 * bit 62   bits 46 to 61     bits 0 to 45
 * 1        topic number      queue (10), offset (36)   a message in a queue
 * 1        1111, then the ticket (58)                  a delayed or half message, which has no offset yet
 * 0 or 1   queue             offset                    a {@link MessageQueuePosition}, without a topic
 * </pre>
 *
 * The third layout is for numbers that do not fit the first, and is that of earlier versions. It sets bit 62 only for a
 * retry topic, where clients know only queue 0, so the layouts do not overlap. Any thread.
 *
 * @param mayRead tests whether a user may read the topic with a given full name
 */
record OffsetMessageIds(OffsetIdTopicNumbers topics, StoreHostResolver storeHost, BiPredicate<String, String> mayRead) {

    private static final Pattern ID_PATTERN = Pattern.compile("\\p{XDigit}{32}|\\p{XDigit}{56}");
    private static final int POSITION_DIGITS = 16;
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private static final int OFFSET_BITS = 36;
    private static final int QUEUE_BITS = 10;
    private static final int TOPIC_SHIFT = QUEUE_BITS + OFFSET_BITS;
    private static final long HAS_TOPIC_FLAG = 1L << 62;

    /**
     * A broker-generated message ID (offset ID): the broker's address and a number that encodes where the message is
     * stored.
     */
    record Id(HostAddress host, long position) {

        /** Parses hex text; empty if it has another form. A producer-generated ID of the same form parses too. */
        static Optional<Id> parse(String text) {
            if (!ID_PATTERN.matcher(text).matches()) {
                return Optional.empty();
            }
            int hostDigits = text.length() - POSITION_DIGITS;
            return Optional.of(new Id(
                    new HostAddress(ByteString.copyFrom(HEX.parseHex(text, 0, hostDigits))),
                    HexFormat.fromHexDigitsToLong(text, hostDigits, text.length())));
        }

        String text() {
            return HEX.formatHex(host.bytes().toByteArray()) + HEX.toHexDigits(position);
        }
    }

    /**
     * The location of a stored message.
     *
     * @param topic the name of the topic, as the client uses it
     */
    record Location(String topic, MessageQueuePosition position) {}

    // ---- creating message IDs ----

    private HostAddress host(RemotingRequest request) {
        return host(request.connection, () -> request.frame.client().has(ClientBehavior.READS_IPV6_HOSTS));
    }

    /** Returns the advertised address if the client supports its IP version, else the connection's local one. */
    private HostAddress host(RemotingConnection connection, BooleanSupplier supportsIpv6) {
        Predicate<HostAddress> usable = address -> !address.isIpv6() || supportsIpv6.getAsBoolean();
        return storeHost
                .advertisedAddress()
                .filter(usable)
                .or(() -> Optional.of(localHost(connection)).filter(usable))
                .orElse(HostAddress.NONE);
    }

    private static HostAddress localHost(RemotingConnection connection) {
        return connection.localAddress() instanceof InetSocketAddress local
                ? HostAddress.of(local.getAddress(), local.getPort())
                : HostAddress.NONE;
    }

    Id of(RemotingRequest request, String topic, Message message) {
        SystemProperties system = message.getSystemProperties();
        MessageQueuePosition position = new MessageQueuePosition(
                RemotingMessageCodec.isRetryTopic(topic), system.getQueueId(), system.getQueueOffset());
        return new Id(host(request), encodePosition(topics.numberOf(request.namespacedName(topic)), position));
    }

    /**
     * Returns the broker-generated ID for a non-transactional message that was just sent. The ID encodes the topic as a
     * number, which is taken from the leader's response. This replica may not know the topic yet, if the send has
     * auto-created it.
     */
    Id ofSentMessage(RemotingRequest request, String topic, int queueId, MessageResult sent) {
        if (sent.recallHandle().isPresent()) {
            return ofPendingMessage(
                    request,
                    RecallHandleCodec.decodeDelayedMessageTicket(
                            sent.recallHandle().get()));
        }
        var position = new MessageQueuePosition(RemotingMessageCodec.isRetryTopic(topic), queueId, sent.offset());
        return new Id(host(request), encodePosition(sent.topicNumber(), position));
    }

    /** A pending message has no queue offset yet, so a lookup of this ID finds nothing. */
    Id ofPendingMessage(RemotingRequest request, long ticket) {
        return new Id(host(request), encodePosition(ticket));
    }

    /** The ID never contains an IPv6 address, so that every client can decode it. */
    Id forTransactionCheck(RemotingConnection producer, long ticket) {
        return new Id(host(producer, () -> false), encodePosition(ticket));
    }

    /**
     * Returns the number that encodes a message's topic, queue and offset in its message ID. During a rolling upgrade
     * the topic is left out, because a client may send the ID to an older replica that cannot decode that layout.
     */
    long encodePosition(int topicNumber, MessageQueuePosition position) {
        return topics.areEnabled() ? position(topicNumber, position) : position.encode();
    }

    /**
     * Returns the number that identifies a delayed or uncommitted transactional message inside its broker-generated
     * message ID. The number is the message's internal ID ({@code ticket}), plus bits that mark this kind of message.
     * During a rolling upgrade those bits are left out, because older replicas do not expect them.
     */
    long encodePosition(long ticket) {
        return topics.areEnabled() ? EndTransactionHandler.syntheticOffsetOfPendingMessage(ticket) : ticket;
    }

    static long position(int topicNumber, MessageQueuePosition position) {
        boolean fits = topicNumber != OffsetIdTopicNumbers.UNKNOWN
                && position.queueId() >>> QUEUE_BITS == 0
                && position.offset() >>> OFFSET_BITS == 0;
        return fits
                ? HAS_TOPIC_FLAG
                        | (long) topicNumber << TOPIC_SHIFT
                        | (long) position.queueId() << OFFSET_BITS
                        | position.offset()
                : position.encode();
    }

    // ---- resolving message IDs to stored messages ----

    static boolean isResolvableWithoutTopic(long position) {
        return position >>> TOPIC_SHIFT > HAS_TOPIC_FLAG >>> TOPIC_SHIFT;
    }

    /**
     * Decodes the position number from a message ID into topic, queue and offset. Returns empty if it cannot identify a
     * message in this broker group.
     *
     * @param named the topic that the request names, used if the number encodes none; may be empty
     */
    Optional<Location> locate(RemotingRequest request, long position, String named) {
        if (!isResolvableWithoutTopic(position)) {
            MessageQueuePosition place = MessageQueuePosition.decode(position);
            return named.isEmpty() || place.inRetryTopic() != RemotingMessageCodec.isRetryTopic(named)
                    ? Optional.empty()
                    : Optional.of(new Location(named, place));
        }
        long topicNumber = (position - HAS_TOPIC_FLAG) >>> TOPIC_SHIFT;
        if (topicNumber > OffsetIdTopicNumbers.TOPIC_NUMBER_MAX) {
            return Optional.empty();
        }
        String namespace = request.isolatedNamespace();
        int queueId = (int) (position >>> OFFSET_BITS) & ((1 << QUEUE_BITS) - 1);
        long offset = position & ((1L << OFFSET_BITS) - 1);
        return topics.topicOf((int) topicNumber)
                .filter(full ->
                        request.namespacedName(full).equals(full)) // Ignore a topic outside the client's namespace.
                // A permission error would reveal the name of a topic that the client has not named.
                .filter(full -> full.equals(request.namespacedName(named)) || mayRead.test(request.user, full))
                .map(full -> new Location(
                        Namespaces.stripPrefix(namespace, full),
                        new MessageQueuePosition(RemotingMessageCodec.isRetryTopic(full), queueId, offset)));
    }

    /**
     * Decodes a broker-generated message ID into topic, queue and offset. An ID that encodes no topic is ambiguous,
     * because a producer-generated ID can look the same. Such an ID is accepted only if its broker address is unset or
     * belongs to this broker group.
     */
    Optional<Location> locate(RemotingRequest request, Id id, String named) {
        boolean isOurs = isResolvableWithoutTopic(id.position)
                || id.host.equals(HostAddress.NONE)
                || id.host.equals(localHost(request.connection))
                || id.host.equals(host(request));
        return isOurs ? locate(request, id.position, named) : Optional.empty();
    }
}
