package io.argosy.broker.protocol.remoting;

import static io.argosy.wire.name.MessageAttributeRules.TTL_PROPERTY;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.UnsupportedFeatures;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v1.ClassicProperty;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingRouteHandler;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.name.RemotingAttributeRules;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.DelayLevels;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * Converts between remoting messages and the stored format. That format is the message of gRPC clients, so both kinds
 * of clients can read it. Data that has no field there is stored in a {@link ClassicPart}.
 *
 * <p>Remoting consumers read this layout: total size, magic, CRC of the body, queue ID, flag (4 each), queue offset,
 * physical offset (8 each), system flag (4), born time (8), born host (8), store time (8), store host (8, or 20 with
 * IPv6), reconsume times (4), prepared offset (8), body (4 + n), topic (1 + n), properties (2 + n).
 */
final class RemotingMessageCodec {

    static final int HALF_MESSAGE_FLAG = 4;
    static final String PRIORITY_PROPERTY = "_SYS_MSG_PRIORITY_";

    /** The bit in a message's system flags that marks the broker address in the message (the store host) as IPv6. */
    private static final int STORE_HOST_IPV6_FLAG = 1 << 5;

    private static final int COMPRESSED_FLAG = 1;

    /**
     * The zlib stream of no bytes, which is sent for an empty Kafka record. Java clients decode a body of length 0 as
     * null, on which the push consumer of version 4 fails.
     */
    private static final ByteString COMPRESSED_EMPTY_BODY = ByteString.fromHex("789c030000000001");

    private static final int MAGIC = 0xDAA320A7;
    private static final int CRC_POSITION = 8;
    private static final int FIXED_FIELDS_BYTES = 83;
    private static final int PROPERTIES_BYTES_MAX = Short.MAX_VALUE;

    /**
     * The properties of a remoting message that are not copied into the stored message's property map. Some are stored
     * in dedicated fields instead, and some are generated on delivery. The delay properties are dropped, because they
     * would delay the message again if an application republished it.
     */
    private static final Set<String> DROPPED_PROPERTIES = Set.of(
            RemotingProperties.TAGS,
            RemotingProperties.KEYS,
            RemotingProperties.UNIQUE_MESSAGE_ID,
            RemotingProperties.CLUSTER,
            RemotingProperties.TRACE_ENABLED,
            RemotingProperties.REGION,
            "MIN_OFFSET",
            "MAX_OFFSET",
            "CONSUME_START_TIME",
            RemotingProperties.DELAY_LEVEL,
            RemotingProperties.DELAY_SECONDS,
            RemotingProperties.DELAY_MILLIS,
            RemotingProperties.DELIVER_MILLIS);

    private static final Pattern IPV4_ADDRESS_PATTERN =
            Pattern.compile("(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3}):(\\d{1,5})");

    private RemotingMessageCodec() {}

    /**
     * A message as a remoting producer sent it.
     *
     * @param body the uncompressed body
     * @param id the message ID to use if the client sent none
     */
    record SentMessage(
            String topic,
            int queueId,
            int systemFlag,
            long bornMillis,
            String bornHost,
            int flag,
            int reconsumeTimes,
            Map<String, String> properties,
            ByteString body,
            String id) {}

    /**
     * Converts a message from a remoting producer to the stored format.
     *
     * @param ordered whether the topic is FIFO, so that each message needs a message group (an ordering key)
     * @throws RemotingResponseCode.RejectedException if the message is invalid
     */
    static Message toStoredMessage(SentMessage sent, boolean ordered, DelayLevels levels, long nowMillis) {
        Map<String, String> properties = sent.properties;
        throwIfViolated(RemotingAttributeRules.checkSize(sent.topic, RemotingProperties.encodedBytes(properties)));
        if (hasEffectiveProperty(sent, "__LITE_TOPIC")) {
            throw RemotingResponseCode.invalidRequestError(
                    "the message has the property __LITE_TOPIC, but " + UnsupportedFeatures.LITE_TOPICS);
        }
        if (hasEffectiveProperty(sent, TTL_PROPERTY)) {
            throwIfViolated(
                    MessageAttributeRules.checkProperty(TTL_PROPERTY, properties.getOrDefault(TTL_PROPERTY, "")));
        }
        SystemProperties.Builder system = SystemProperties.newBuilder()
                .setMessageId(properties.getOrDefault(RemotingProperties.UNIQUE_MESSAGE_ID, sent.id))
                .setBodyEncoding(Encoding.IDENTITY)
                .setBornTimestamp(timestamp(sent.bornMillis))
                .setBornHost(sent.bornHost)
                .setQueueId(sent.queueId);
        String tag = properties.getOrDefault(RemotingProperties.TAGS, "");
        if (!tag.isEmpty()) {
            throwIfViolated(RemotingAttributeRules.checkTag(tag));
            system.setTag(tag);
        }
        for (String key : properties.getOrDefault(RemotingProperties.KEYS, "").split(" ", -1)) {
            if (!key.isEmpty()) {
                throwIfViolated(RemotingAttributeRules.checkKey(key));
                system.addKeys(key);
            }
        }
        Optional<Long> delivery = deliveryMillis(properties, levels, nowMillis);
        if (delivery.isPresent() && properties.containsKey(RemotingProperties.DELAYED_MESSAGE_TO_CANCEL)) {
            // Reject RocketMQ's special message that cancels a delayed message. If it were stored as an ordinary
            // message, consumers would receive both the cancellation and the delayed message.
            throw RemotingResponseCode.invalidRequestError(
                    "the property " + RemotingProperties.DELAYED_MESSAGE_TO_CANCEL
                            + " is not supported; cancel a delayed message with recallMessage or 'argosy timer recall'");
        }
        if ((sent.systemFlag & HALF_MESSAGE_FLAG) != 0
                && delivery.filter(millis -> millis > nowMillis).isPresent()) {
            // Reject a delayed transactional message. RocketMQ 5.3.3 accepts one, but never delivers it.
            throw RemotingResponseCode.invalidRequestError(
                    "a transactional message cannot have a timer or a delay level; remove it, or send the delayed"
                            + " message from a consumer of the transactional message");
        }
        String group = ordered ? properties.getOrDefault(RemotingProperties.ORDER_KEY, "") : "";
        if (ordered && group.isEmpty()) {
            throw RemotingResponseCode.invalidRequestError(
                    "topic " + sent.topic + " is of type fifo and requires the property " + RemotingProperties.ORDER_KEY
                            + " in each message, which names its message group; topics of type normal do not");
        }
        if ((sent.systemFlag & HALF_MESSAGE_FLAG) != 0) {
            system.setMessageType(MessageType.TRANSACTION);
        } else if (delivery.isPresent()) {
            system.setMessageType(MessageType.DELAY).setDeliveryTimestamp(timestamp(delivery.get()));
        } else {
            system.setMessageType(ordered ? MessageType.FIFO : MessageType.NORMAL);
        }
        if (ordered) {
            system.setMessageGroup(group);
        }
        if (hasEffectiveProperty(sent, PRIORITY_PROPERTY)) {
            setPriority(system, properties);
        }
        ByteString body = sent.body;
        if (body.isEmpty() && !MessageAttributeRules.marksTombstone(properties)) {
            throw RemotingResponseCode.invalidRequestError("the body is empty");
        }
        Message.Builder message = Message.newBuilder()
                .setTopic(Resource.newBuilder().setName(sent.topic))
                .setBody(body);
        ClassicPart.Builder own = ClassicPart.newBuilder().setFlag(sent.flag).setReconsumeTimes(sent.reconsumeTimes);
        own.setOriginUnknown(isRetryTopic(sent.topic));
        if (system.getMessageType() == MessageType.DELAY) {
            delayMillis(properties, levels).filter(millis -> millis > 0).ifPresent(own::setRequestedDelayMillis);
        }
        for (Map.Entry<String, String> property : properties.entrySet()) {
            String name = property.getKey();
            String value = property.getValue();
            if (DROPPED_PROPERTIES.contains(name)
                    || (system.hasPriority() && name.equals(PRIORITY_PROPERTY))
                    || (name.equals(RemotingProperties.WAIT_FOR_STORE) && value.equals("true"))) {
                continue;
            }
            if (MessageAttributeRules.checkProperty(name, value).isEmpty()) {
                message.putUserProperties(name, value);
            } else {
                own.addProperties(ClassicProperty.newBuilder().setName(name).setValue(value));
            }
        }
        ClassicPart part = own.build();
        if (!part.equals(ClassicPart.getDefaultInstance())) {
            RemotingMessageProperties.set(message, part);
        }
        return message.setSystemProperties(system).build();
    }

    /** Returns whether a new message has the property. In a consumer's copy of a failed message, it has no effect. */
    private static boolean hasEffectiveProperty(SentMessage sent, String name) {
        return sent.properties.containsKey(name) && !isRetryTopic(sent.topic) && !ResourceNames.isDlqTopic(sent.topic);
    }

    private static void setPriority(SystemProperties.Builder system, Map<String, String> properties) {
        long priority = parseLongProperty(properties, PRIORITY_PROPERTY);
        if (priority < 0 || priority > Integer.MAX_VALUE) {
            throw RemotingResponseCode.invalidRequestError("the property " + PRIORITY_PROPERTY + " must be from 0 to "
                    + Integer.MAX_VALUE + ", not " + priority);
        }
        if (system.getMessageType() != MessageType.NORMAL || properties.containsKey(RemotingProperties.ORDER_KEY)) {
            throw RemotingResponseCode.invalidRequestError("a message with a priority (" + PRIORITY_PROPERTY
                    + ") cannot have a delay, a message group or a transaction");
        }
        system.setMessageType(MessageType.PRIORITY).setPriority((int) priority);
    }

    private static void throwIfViolated(Optional<MessageAttributeRules.Violation> rule) {
        rule.ifPresent(broken -> {
            throw RemotingResponseCode.invalidRequestError(broken.reason());
        });
    }

    static Timestamp timestamp(long millis) {
        return Timestamp.newBuilder()
                .setSeconds(Math.floorDiv(millis, 1000))
                .setNanos((int) Math.floorMod(millis, 1000L) * 1_000_000)
                .build();
    }

    static long millis(Timestamp timestamp) {
        return timestamp.getSeconds() * 1000 + timestamp.getNanos() / 1_000_000;
    }

    private static Optional<Long> deliveryMillis(Map<String, String> properties, DelayLevels levels, long nowMillis) {
        return delayMillis(properties, levels)
                .map(delay -> nowMillis + delay)
                .or(() -> properties.containsKey(RemotingProperties.DELIVER_MILLIS)
                        ? Optional.of(parseLongProperty(properties, RemotingProperties.DELIVER_MILLIS))
                        : Optional.empty());
    }

    private static Optional<Long> delayMillis(Map<String, String> properties, DelayLevels levels) {
        long level = parseLongProperty(properties, RemotingProperties.DELAY_LEVEL);
        if (level > 0) {
            return Optional.of(levels.millisOf(level));
        }
        if (properties.containsKey(RemotingProperties.DELAY_SECONDS)) {
            return Optional.of(parseLongProperty(properties, RemotingProperties.DELAY_SECONDS) * 1000);
        }
        return properties.containsKey(RemotingProperties.DELAY_MILLIS)
                ? Optional.of(parseLongProperty(properties, RemotingProperties.DELAY_MILLIS))
                : Optional.empty();
    }

    private static long parseLongProperty(Map<String, String> properties, String name) {
        String text = properties.getOrDefault(name, "0");
        try {
            return Long.parseLong(text.strip());
        } catch (NumberFormatException e) {
            throw RemotingResponseCode.invalidRequestError("the property " + name + " is not a number: " + text);
        }
    }

    /** Returns all properties that a remoting consumer receives. */
    static Map<String, String> properties(Message message, ClassicPart own, String cluster) {
        SystemProperties system = message.getSystemProperties();
        Map<String, String> properties = new LinkedHashMap<>();
        properties.put(RemotingProperties.UNIQUE_MESSAGE_ID, system.getMessageId());
        if (!system.getTag().isEmpty()) {
            properties.put(RemotingProperties.TAGS, system.getTag());
        }
        if (system.getKeysCount() > 0) {
            properties.put(RemotingProperties.KEYS, String.join(" ", system.getKeysList()));
        }
        if (!system.getMessageGroup().isEmpty()) {
            properties.put(RemotingProperties.ORDER_KEY, system.getMessageGroup());
        }
        properties.put(RemotingProperties.CLUSTER, cluster);
        properties.put(RemotingProperties.TRACE_ENABLED, "false");
        properties.putAll(message.getUserPropertiesMap());
        own.getPropertiesList().forEach(property -> properties.put(property.getName(), property.getValue()));
        if (system.hasPriority()) {
            properties.put(PRIORITY_PROPERTY, Integer.toString(system.getPriority()));
        }
        // Remove the property that marks a transactional message. Otherwise, if an application republished the received
        // message, its client would send it as transactional too.
        properties.remove(RemotingProperties.HALF_MESSAGE);
        return properties;
    }

    /**
     * Encodes a message for a remoting consumer.
     *
     * @param message the message, with a {@link ResponseDecompressor decompressed} body
     * @param topic the topic under the name that the consumer uses
     * @param systemFlag {@link #HALF_MESSAGE_FLAG} for a half message, and otherwise 0
     * @param own the part of the message that only remoting clients use
     */
    static ByteString encode(
            Message message,
            String topic,
            Map<String, String> properties,
            int systemFlag,
            ClassicPart own,
            OffsetMessageIds.Id id) {
        HostAddress host = id.host();
        SystemProperties system = message.getSystemProperties();
        boolean empty = message.getBody().isEmpty();
        ByteString body = empty ? COMPRESSED_EMPTY_BODY : message.getBody();
        byte[] name = topic.getBytes(UTF_8);
        byte[] text = RemotingProperties.encode(properties).getBytes(UTF_8);
        if (text.length > PROPERTIES_BYTES_MAX) {
            // A gRPC client can send more properties than the remoting format can hold. In that case, drop the user
            // properties and keep those that identify the message.
            Map<String, String> few = new LinkedHashMap<>(properties);
            few.keySet().removeAll(message.getUserPropertiesMap().keySet());
            text = RemotingProperties.encode(few).getBytes(UTF_8);
            text = text.length > PROPERTIES_BYTES_MAX ? Arrays.copyOf(text, 0) : text;
        }
        int total = FIXED_FIELDS_BYTES + host.bytes().size() + body.size() + name.length + text.length;
        ByteBuffer out = ByteBuffer.allocate(total);
        out.putInt(total).putInt(MAGIC).putInt(0);
        out.putInt(system.getQueueId()).putInt(own.getFlag());
        out.putLong(system.getQueueOffset()).putLong(id.position());
        out.putInt(systemFlag | (host.isIpv6() ? STORE_HOST_IPV6_FLAG : 0) | (empty ? COMPRESSED_FLAG : 0));
        out.putLong(millis(system.getBornTimestamp()));
        out.putLong(packIpv4AndPort(system.getBornHost()));
        out.putLong(millis(system.getStoreTimestamp()));
        host.bytes().copyTo(out);
        out.putInt(own.getReconsumeTimes()).putLong(0);
        out.putInt(body.size());
        body.copyTo(out);
        // The checksum of a read-only buffer, such as the original body, would need another copy.
        CRC32 crc = new CRC32();
        crc.update(out.slice(out.position() - body.size(), body.size()));
        out.putInt(CRC_POSITION, (int) crc.getValue() & Integer.MAX_VALUE);
        out.put((byte) name.length).put(name);
        out.putShort((short) text.length).put(text);
        return UnsafeByteOperations.unsafeWrap(out.flip());
    }

    /** Parses a delivered message, and adds its queue ID, offset and store time. A missing born time is the store time. */
    static Message parse(DeliveredMessage delivered) {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(delivered.bytes()).newCodedInput();
        // Let the parsed body share the input buffer (aliasing). Protobuf still copies a read-only heap buffer once, so
        // this only saves a second copy of the body.
        in.enableAliasing(true);
        try {
            Message.Builder message = Message.newBuilder().mergeFrom(in);
            Timestamp stored = timestamp(delivered.metadata().storeTimestampMillis());
            SystemProperties.Builder system = message.getSystemPropertiesBuilder()
                    .setQueueId(delivered.metadata().queueId())
                    .setQueueOffset(delivered.metadata().queueOffset())
                    .setStoreTimestamp(stored);
            if (!system.hasBornTimestamp()) {
                system.setBornTimestamp(stored);
            }
            return message.build();
        } catch (IOException e) {
            throw new IllegalStateException("a stored message cannot be parsed", e);
        }
    }

    /** Encodes a stored message, with all its properties, for delivery to a remoting consumer. */
    static ByteString encode(Message message, String topic, OffsetMessageIds.Id id) {
        ClassicPart own = RemotingMessageProperties.of(message);
        return encode(message, topic, properties(message, own, RemotingRouteHandler.CLUSTER_NAME), 0, own, id);
    }

    /** Packs "IPv4:port" into 4 bytes of address and 4 of port. Returns 0 for other text, such as a host name. */
    private static long packIpv4AndPort(String host) {
        Matcher address = IPV4_ADDRESS_PATTERN.matcher(host);
        if (!address.matches()) {
            return 0;
        }
        long bytes = 0;
        for (int part = 1; part <= 4; part++) {
            bytes = bytes << Byte.SIZE | (Integer.parseInt(address.group(part)) & 0xff);
        }
        return bytes << Integer.SIZE | Integer.parseInt(address.group(5));
    }

    static boolean isRetryTopic(String topic) {
        return topic.startsWith(ResourceNames.RETRY_PREFIX);
    }
}
