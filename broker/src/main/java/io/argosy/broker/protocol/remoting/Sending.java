package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.Status;
import io.argosy.server.listener.ExpansionLimit;
import io.argosy.server.remoting.Properties;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.RequestCode;
import io.argosy.server.remoting.Result;
import io.argosy.wire.route.RouteSource;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Messages that classic producers send. */
final class Sending {

    private static final Duration PATIENCE = Duration.ofSeconds(3);

    /** Above the hash of a producer group and a topic; no other sender has these bits. */
    private static final long HALVES = 0x7fff_ffffL << 32;

    private final RouteSource routes;
    private final InstantSource clock;

    private final OffsetIds ids;
    private final Senders senders;
    private final Retries retries;

    private final ProducerGate gate;
    private final ReplyAddresses replyAddresses;
    private final SendUnpacker unpacker;

    Sending(
            RouteSource routes,
            OffsetIds ids,
            Senders senders,
            Retries retries,
            ProducerGate gate,
            InstantSource clock) {
        this.gate = gate;
        this.replyAddresses = new ReplyAddresses(gate::replyKeys, gate::signsReplyAddresses);
        this.unpacker = new SendUnpacker(new ExpansionLimit(() -> TimeUnit.MILLISECONDS.toNanos(clock.millis())));
        this.ids = ids;
        this.senders = senders;
        this.retries = retries;
        this.routes = routes;

        this.clock = clock;
    }

    void send(Request request) {

        String topic = request.text("topic");
        String group = request.text("producerGroup");
        String fullTopic = request.full(topic);
        Optional<Status> rejection = gate.sendRejection(
                request.user,
                request.clientId(Sessions.producer(group)),
                request.connection.client().address(),
                fullTopic);
        if (rejection.isPresent()) {
            request.refuse(rejection.get());
            return;
        }
        boolean batch = RequestCode.SEND_BATCH.matches(request.frame)
                || request.textOr("batch", "").equals("true");
        int systemFlag = (int) request.numberOr("sysFlag", 0);
        long nowMillis = clock.millis();
        Map<String, String> properties = Properties.parse(request.textOr("properties", ""));
        replyAddresses.sign(request.user, properties);
        StoredForm.Sent sent = new StoredForm.Sent(
                topic,
                (int) Math.max(0, request.numberOr("queueId", 0)),
                systemFlag,
                request.numberOr("bornTimestamp", 0),
                request.connection.client().address(),
                (int) request.numberOr("flag", 0),
                (int) request.numberOr("reconsumeTimes", 0),
                properties,
                batch ? request.frame.body() : unpacker.body(request, systemFlag),
                batch || !properties.containsKey(Properties.ID)
                        ? UUID.randomUUID().toString()
                        : "");
        boolean ordered = routes.isFifo(fullTopic);
        SendRequestBuilder messages = new SendRequestBuilder();
        Consumer<StoredForm.Sent> convert = each -> {
            var message = StoredForm.store(each, ordered, nowMillis);
            messages.add(
                    gate.signsReplyAddresses() ? Replies.withBrokerGroup(message, each.properties(), routes) : message);
        };
        if (batch) {
            unpacker.split(request, sent, convert);
        } else {
            convert.accept(sent);
        }
        long retriesMax = request.numberOr("maxReconsumeTimes", Long.MAX_VALUE);
        if (!batch && retries.deadLetterIfExhausted(request, sent, retriesMax, messages.first())) {
            return;
        }
        SendMessageRequest call = messages.build(
                (systemFlag & StoredForm.HALF) == 0
                        ? senders.of(messages.ids())
                        : senderOfHalf(group, sent, messages.ids()));
        // The callback must not keep the messages in memory: only the call's request is charged.
        int count = messages.ids().size();
        int sentQueueId = sent.queueId();
        request.call(
                MessagingServiceGrpc.getSendMessageMethod(),
                request.clientId(Sessions.producer(group)),
                call,
                PATIENCE,
                response -> answer(request, topic, count, sentQueueId, response));
    }

    /**
     * The same for each attempt to send a half message: two of them would both be committed when producers are asked.
     * What the application sends once more has a property by which it differs.
     */
    private long senderOfHalf(String group, StoredForm.Sent half, List<String> ids) {
        return MessageIds.isYoung(half.properties().getOrDefault(Properties.ID, ""), half.bornMillis())
                        && !half.properties().containsKey(Properties.SENT_BEFORE)
                ? HALVES | Integer.toUnsignedLong((group + '\n' + half.topic()).hashCode())
                : senders.of(ids);
    }

    /** A leader of an older program does not tell. */
    private static int queueId(SendResultEntry entry, int sentQueueId) {
        List<Long> told =
                entry.getUnknownFields().getField(StoredForm.OWN_FIELD).getVarintList();
        return told.isEmpty() ? sentQueueId : told.get(0).intValue();
    }

    private void answer(Request request, String topic, int count, int sentQueueId, SendMessageResponse response) {
        for (SendResultEntry entry : response.getEntriesList()) {
            if (entry.getStatus().getCode() == Code.NOT_FOUND) {
                // The queue does not exist. A producer with an outdated route retries on another queue after this code.
                request.answer(Result.ERROR, entry.getStatus().getMessage());
                return;
            }
            if (entry.getStatus().getCode() != Code.OK) {
                request.refuse(entry.getStatus());
                return;
            }
        }
        if (response.getEntriesCount() != count) {
            request.refuse(response.getStatus());
            return;
        }
        SendResultEntry first = response.getEntries(0);
        int queueId = queueId(first, sentQueueId);

        Map<String, String> fields = new HashMap<>();
        fields.put(
                "msgId",
                response.getEntriesList().stream()
                        .map(entry -> ids.ofSent(request, topic, queueId, entry).text())
                        .collect(Collectors.joining(",")));
        fields.put("queueId", Integer.toString(queueId));
        fields.put("queueOffset", Long.toString(first.getOffset()));
        Transactions.halfMessage(first.getTransactionId()).ifPresent(half -> {
            // Both come back when the transaction ends.
            fields.put("msgId", ids.ofPending(request, half.ticket()).text());
            fields.put("queueOffset", Long.toString(half.topicId()));
        });
        fields.put("transactionId", first.getMessageId());
        if (!first.getRecallHandle().isEmpty()) {
            fields.put("recallHandle", first.getRecallHandle());
        }
        fields.put(Properties.REGION, "DefaultRegion");
        fields.put(Properties.TRACE, "false");
        request.done(fields);
    }
}
