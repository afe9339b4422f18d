package io.argosy.broker.protocol.remoting;

import static io.argosy.broker.protocol.remoting.RemotingApiCall.responseCode;
import static io.argosy.broker.protocol.remoting.RequestReplyForwarder.withBrokerGroup;
import static io.argosy.server.remoting.RemotingResponseCode.ERROR;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.Publisher.MessageResult;
import io.argosy.broker.api.Publisher.SendRequest;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.protocol.remoting.SendAdmission.CombiningLimits;
import io.argosy.server.listener.DecompressionRateLimiter;
import io.argosy.server.listener.LoadSheddingCounters;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.route.RouteSource;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.function.Consumer;

/** Handles the single and batch sends of remoting producers. */
final class RemotingSendHandler {

    static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** No client waits for a one-way send or learns of its rejection, so storing it late is better than dropping it. */
    private static final Duration ONE_WAY_TIMEOUT = Duration.ofSeconds(30);

    /** The upper bits of the sender ID of half messages. The lower bits hash the producer group and the topic. */
    private static final long HALF_MESSAGE_SENDER_ID_PREFIX = 0x7fff_ffffL << 32;

    private final RouteSource routes;
    private final InstantSource clock;

    private final RemotingClientRegistry clients;
    private final OffsetMessageIds offsetMessageIds;
    private final DedupSenderIdAllocator senderIdAllocator;
    private final ConsumerSendBackHandler sendBackHandler;

    private final SendAdmission admission;
    private final MessageTraces traces;
    private final ReplyAddressSigner replySigner;
    private final SendUnpacker unpacker;

    RemotingSendHandler(
            RouteSource routes,
            RemotingClientRegistry clients,
            OffsetMessageIds offsetMessageIds,
            DedupSenderIdAllocator senderIdAllocator,
            ConsumerSendBackHandler sendBackHandler,
            SendAdmission admission,
            MessageTraces traces,
            InstantSource clock) {
        this.admission = admission;
        this.traces = traces;
        this.replySigner = new ReplyAddressSigner(admission::replySigningKeys, admission::signsReplyAddresses);
        this.unpacker = new SendUnpacker(new DecompressionRateLimiter(() -> MILLISECONDS.toNanos(clock.millis())));
        this.clients = clients;
        this.offsetMessageIds = offsetMessageIds;
        this.senderIdAllocator = senderIdAllocator;
        this.sendBackHandler = sendBackHandler;
        this.routes = routes;

        this.clock = clock;
    }

    void send(RemotingRequest request) {
        long nowMillis = clock.millis();
        long bornMillis = request.longFieldOr("bornTimestamp", 0);
        long delayMillis = request.connection.sendDelays().recordSend(bornMillis, nowMillis);
        if (request.frame.isOneWay()) {
            send(request, bornMillis, nowMillis, ONE_WAY_TIMEOUT);
        } else if (request.connection.client().overloadGuard().tryAdmit(delayMillis, TIMEOUT.toMillis())) {
            send(request, bornMillis, nowMillis, TIMEOUT.minusMillis(delayMillis));
        } else {
            request.respondWith(LoadSheddingCounters.OVERLOADED);
        }
    }

    private void send(RemotingRequest request, long bornMillis, long nowMillis, Duration timeout) {

        String topic = traces.resolve(request, request.stringField("topic"));
        String group = request.stringField("producerGroup");
        String fullTopic = request.namespacedName(topic);
        String clientId = request.clientId(RemotingClientSessions.producerSessionKey(group));
        Optional<BrokerError> rejection =
                admission.sendRejection(request.user, clientId, request.clientAddress(), fullTopic);
        if (rejection.isPresent()) {
            RemotingApiCall.rejectLocally(request, rejection.get());
            return;
        }
        clients.recordSend(RemotingClientSessions.of(request));
        boolean batch = RequestCode.SEND_BATCH.matches(request.frame)
                || request.stringFieldOr("batch", "").equals("true");
        int systemFlag = (int) request.longFieldOr("sysFlag", 0);
        Map<String, String> properties = RemotingProperties.parse(request.stringFieldOr("properties", ""));
        replySigner.sign(request.user, properties);
        RemotingMessageCodec.SentMessage sent = new RemotingMessageCodec.SentMessage(
                topic,
                (int) Math.max(0, request.longFieldOr("queueId", 0)),
                systemFlag,
                bornMillis,
                request.clientAddress(),
                (int) request.longFieldOr("flag", 0),
                (int) request.longFieldOr("reconsumeTimes", 0),
                properties,
                batch ? request.frame.body() : unpacker.uncompressedBody(request, systemFlag),
                batch || !properties.containsKey(RemotingProperties.UNIQUE_MESSAGE_ID)
                        ? UUID.randomUUID().toString()
                        : "");
        boolean ordered = routes.isFifo(fullTopic);
        var levels = sendBackHandler.delayLevels().get();
        SendRequestBuilder messages = new SendRequestBuilder();
        Consumer<RemotingMessageCodec.SentMessage> convert = sentMessage -> {
            var message = RemotingMessageCodec.toStoredMessage(sentMessage, ordered, levels, nowMillis);
            messages.add(
                    admission.signsReplyAddresses()
                            ? withBrokerGroup(message, sentMessage.properties(), routes)
                            : message);
        };
        if (batch) {
            unpacker.splitBatch(request, sent, convert);
        } else {
            convert.accept(sent);
        }
        long retriesMax = request.longFieldOr("maxReconsumeTimes", Long.MAX_VALUE);
        if (!batch && sendBackHandler.deadLetterIfExhausted(request, sent, retriesMax, messages.firstMessage())) {
            return;
        }
        SendRequest send = messages.build(
                (systemFlag & RemotingMessageCodec.HALF_MESSAGE_FLAG) == 0
                        ? senderIdAllocator.senderIdOf(messages.messageIds())
                        : halfMessageSenderId(group, sent, messages.messageIds()));
        // Copy the queue ID, so that the callback holds no reference to the parsed messages. They would otherwise stay
        // in memory without counting toward the memory limit, which covers only the serialized request.
        int sentQueueId = sent.queueId();
        Consumer<List<MessageResult>> onResults = results -> respond(request, topic, sentQueueId, results);
        RemotingClientSessions.of(request)
                .sendCombiner
                .add(
                        new SendCombiner.Send(request, group, topic, fullTopic, timeout, send, onResults),
                        batch ? CombiningLimits.NONE : admission.combiningLimits(request.user));
    }

    /**
     * Returns the sender ID for a transactional message. The leader drops a message as a duplicate if both its message
     * ID and its sender ID repeat. All automatic retries of one send therefore get the same sender ID. Otherwise two
     * copies would be stored, and both would later be committed. A message that the application deliberately sends
     * again is recognized by a property, and is not deduplicated.
     */
    private long halfMessageSenderId(String group, RemotingMessageCodec.SentMessage half, List<String> ids) {
        return RemotingMessageIdDecoder.isRecent(
                                half.properties().getOrDefault(RemotingProperties.UNIQUE_MESSAGE_ID, ""),
                                half.bornMillis())
                        && !half.properties().containsKey(RemotingProperties.RESENT_TRANSACTION_MARKER)
                ? HALF_MESSAGE_SENDER_ID_PREFIX | Integer.toUnsignedLong((group + '\n' + half.topic()).hashCode())
                : senderIdAllocator.senderIdOf(ids);
    }

    private void respond(RemotingRequest request, String topic, int sentQueueId, List<MessageResult> results) {
        for (MessageResult result : results) {
            if (result.error().isPresent()) {
                BrokerError error = result.error().get();
                // NOT_FOUND means that the queue does not exist. Report it as ERROR, which makes the producer retry on
                // another queue.
                int code = error.code() == ErrorCode.NOT_FOUND ? ERROR : responseCode(error);
                request.respond(code, error.reason(), error.text());
                return;
            }
        }
        MessageResult first = results.get(0);
        int queueId = first.queueId() == BrokerApi.UNKNOWN_QUEUE ? sentQueueId : first.queueId();
        Map<String, String> fields = new HashMap<>();
        StringJoiner offsetIds = new StringJoiner(",");
        for (MessageResult result : results) {
            offsetIds.add(offsetMessageIds
                    .ofSentMessage(request, topic, queueId, result)
                    .text());
        }
        fields.put("msgId", offsetIds.toString());
        fields.put("queueId", Integer.toString(queueId));
        fields.put("queueOffset", Long.toString(first.offset()));
        first.transactionId()
                .flatMap(TransactionCheckSender::decodeTransactionId)
                .ifPresent(half -> {
                    // For a transactional message, put its internal ID into msgId and its topic ID into queueOffset.
                    // The client
                    // sends both fields back when it commits or rolls back.
                    fields.put(
                            "msgId",
                            offsetMessageIds
                                    .ofPendingMessage(request, half.delayedMessageTicket())
                                    .text());
                    fields.put("queueOffset", Long.toString(half.topicId()));
                });
        fields.put(
                "transactionId", ByteString.copyFrom(first.messageId().slice()).toStringUtf8());
        var recall = first.recallHandle().flatMap(RecallHandle::decode);
        recall.ifPresent(handle -> fields.put("recallHandle", handle.encodeWithTopic(request.namespacedName(topic))));
        fields.put(RemotingProperties.REGION, "DefaultRegion");
        fields.put(RemotingProperties.TRACE_ENABLED, "false");
        traces.addSwitchTo(fields);
        request.respondOk(fields);
    }
}
