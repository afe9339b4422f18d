package io.argosy.server.remoting;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.proto.v2.Status;
import io.argosy.server.listener.ExpansionLimit;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientMethod;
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
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Messages that classic producers send. */
final class Sending {

    static final int SEND = 10;
    static final int SEND_SHORT = 310;
    static final int SEND_BATCH = 320;
    static final int REPLY = 324;
    static final int REPLY_SHORT = 325;

    private static final Duration PATIENCE = Duration.ofSeconds(3);

    /** The field names of the shorter form, {@code a} first. */
    private static final List<String> SHORT = List.of(
            "producerGroup",
            "topic",
            "defaultTopic",
            "defaultTopicQueueNums",
            "queueId",
            "sysFlag",
            "bornTimestamp",
            "flag",
            "properties",
            "reconsumeTimes",
            "unitMode",
            "maxReconsumeTimes",
            "batch",
            "bname");

    /** Above the hash of a producer group and a topic; no other sender has these bits. */
    private static final long HALVES = 0x7fff_ffffL << 32;

    private final RouteSource routes;
    private final Supplier<Namespaces> namespaces;
    private final InstantSource clock;

    private final Senders senders = new Senders(UUID.randomUUID().getMostSignificantBits());
    private final Tickets tickets;
    private final Retries retries;

    private final ProducerGate gate;
    private final ReplyAddresses replyAddresses;
    private final SendUnpacker unpacker;

    Sending(
            RouteSource routes,
            Supplier<Namespaces> namespaces,
            Tickets tickets,
            ProducerGate gate,
            InstantSource clock) {
        this.gate = gate;
        this.replyAddresses = new ReplyAddresses(gate::replyKeys, gate::signsReplyAddresses);
        this.unpacker = new SendUnpacker(new ExpansionLimit(() -> TimeUnit.MILLISECONDS.toNanos(clock.millis())));
        this.tickets = tickets;
        this.retries = new Retries(clock, senders::fresh);
        this.routes = routes;
        this.namespaces = namespaces;
        this.clock = clock;
    }

    /** Returns whether a request with this code carries messages of a producer. */
    static boolean isSend(int code) {
        return code == SEND || code == SEND_SHORT || code == SEND_BATCH || code == REPLY || code == REPLY_SHORT;
    }

    void send(Request request) {
        Map<String, String> fields = fields(request.frame);
        String topic = required(fields, "topic");
        String group = required(fields, "producerGroup");
        String fullTopic = namespaces.get().full(request.namespace(), topic);
        Optional<Status> rejection = gate.sendRejection(
                request.user,
                request.connection.sessions().clientId(Sessions.producer(group)),
                request.connection.client().address(),
                fullTopic);
        if (rejection.isPresent()) {
            request.refuse(rejection.get());
            return;
        }
        boolean batch = request.frame.code() == SEND_BATCH || "true".equals(fields.get("batch"));
        int systemFlag = (int) number(fields, "sysFlag");
        long nowMillis = clock.millis();
        Map<String, String> properties = Properties.parse(fields.getOrDefault("properties", ""));
        replyAddresses.sign(request.user, properties);
        StoredForm.Sent sent = new StoredForm.Sent(
                topic,
                (int) Math.max(0, number(fields, "queueId")),
                systemFlag,
                number(fields, "bornTimestamp"),
                request.connection.client().address(),
                (int) number(fields, "flag"),
                (int) number(fields, "reconsumeTimes"),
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
                    gate.signsReplyAddresses()
                            ? ReplyTopics.withBrokerGroup(message, each.properties(), routes)
                            : message);
        };
        if (batch) {
            unpacker.split(request, sent, convert);
        } else {
            convert.accept(sent);
        }
        long retriesMax = number(fields, "maxReconsumeTimes", Long.MAX_VALUE);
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
                ClientMethod.SEND_MESSAGE,
                Sessions.producer(group),
                call,
                PATIENCE,
                SendMessageResponse.parser(),
                answers -> answer(request, topic, count, sentQueueId, answers.get(0)));
    }

    Retries retries() {
        return retries;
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

    static Map<String, String> fields(Frame frame) {
        if (frame.code() == SEND || frame.code() == REPLY) {
            return frame.fields();
        }
        Map<String, String> fields = new HashMap<>();
        frame.fields().forEach((name, value) -> {
            int at = name.length() == 1 ? name.charAt(0) - 'a' : -1;
            fields.put(at >= 0 && at < SHORT.size() ? SHORT.get(at) : name, value);
        });
        return fields;
    }

    private static String required(Map<String, String> fields, String name) {
        return Optional.ofNullable(fields.get(name))
                .orElseThrow(() -> new Result.Refused(Result.ILLEGAL, "the field " + name + " is missing"));
    }

    private static long number(Map<String, String> fields, String name) {
        return number(fields, name, 0);
    }

    private static long number(Map<String, String> fields, String name, long other) {
        String text = fields.getOrDefault(name, "null");
        try {
            return text.equals("null") ? other : Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new Result.Refused(Result.ILLEGAL, "the field " + name + " is not a number: " + fields.get(name));
        }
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
        OffsetIds ids = request.connection.clients().offsetIds();
        Map<String, String> fields = new HashMap<>();
        fields.put(
                "msgId",
                response.getEntriesList().stream()
                        .map(entry -> ids.ofSent(request, topic, queueId, entry).text())
                        .collect(Collectors.joining(",")));
        fields.put("queueId", Integer.toString(queueId));
        fields.put("queueOffset", Long.toString(first.getOffset()));
        tickets.half(first.getTransactionId()).ifPresent(half -> {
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
