package io.argosy.cli.migrate.source;

import com.google.protobuf.ByteString;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Sends the requests of RocketMQ's clients and tools one by one, so that a test decides every step. */
public final class RocketMqRequests implements AutoCloseable {

    private static final String PRODUCER_GROUP = "producers";
    private static final int HALF_MESSAGE = 4;
    private static final int COMMIT = 8;
    private static final int ROLLBACK = 12;
    private static final int SENDS_IN_FLIGHT = 500;

    /** @param recallHandle empty unless the message is a timer */
    public record Sent(String topic, String id, long queueOffset, long commitLogOffset, String recallHandle) {}

    /** @param queue the queue that the message was taken from, which can be a retry queue */
    public record Popped(String group, SourceQueue queue, StoredRemotingMessage message, String receipt) {}

    private final BrokerChannel channel;
    private final AtomicLong bornMillis = new AtomicLong();

    RocketMqRequests(BrokerChannel channel) {
        this.channel = channel;
    }

    /** Returns the response, which may be an error. */
    public RemotingFrame request(int code, String body, Object... namesAndValues) {
        return channel.exchange("send a test request", List.of(toRequest(code, body, namesAndValues)))
                .get(0);
    }

    /** Retries until the request succeeds. */
    public RemotingFrame call(int code, String body, Object... namesAndValues) {
        return channel.call("send a test request", toRequest(code, body, namesAndValues));
    }

    private static SourceRequest toRequest(int code, String body, Object... namesAndValues) {
        return new SourceRequest(code, SourceRequest.of(code, namesAndValues).fields(), ByteString.copyFromUtf8(body));
    }

    private static Object[] fields(String text) {
        return text.split("[ =]", -1);
    }

    public void configureTopic(String topic, int readQueues, int writeQueues, int permission, String... attributes) {
        Map<String, String> fields = new TreeMap<>(SourceRequest.of(
                        0,
                        fields("defaultTopic=TBW102 topicFilterType=SINGLE_TAG order=false topic=" + topic
                                + " readQueueNums=" + readQueues + " writeQueueNums=" + writeQueues + " perm="
                                + permission))
                .fields());
        if (attributes.length > 0) {
            fields.put("attributes", Arrays.stream(attributes).collect(Collectors.joining(",+", "+", "")));
        }
        channel.call("create a topic", new SourceRequest(17, fields, ByteString.EMPTY));
    }

    /** @param jsonMembers further settings, such as {@code "retryMaxTimes":3} */
    public void createGroup(String group, String... jsonMembers) {
        call(
                200,
                "{\"groupName\":\"" + group + '"'
                        + Arrays.stream(jsonMembers).map(member -> ',' + member).collect(Collectors.joining()) + '}');
    }

    public void commitOffset(String group, SourceQueue queue, long offset) {
        call(15, "", "consumerGroup", group, "topic", queue.topic(), "queueId", queue.id(), "commitOffset", offset);
    }

    /**
     * Sends a message whose ID is {@code id-BODY}.
     *
     * @param properties such as {@code DELAY=3}, {@code TIMER_DELAY_MS=5000} or {@code TRAN_MSG=true}; {@code UNIQ_KEY=}
     *     removes the ID
     */
    public Sent send(SourceQueue queue, String body, String... properties) {
        return sendAll(1, index -> queue, index -> body, properties).get(0);
    }

    /** Sends many messages quickly, in no particular order. */
    public List<Sent> sendAll(
            int count, IntFunction<SourceQueue> queue, IntFunction<String> body, String... properties) {
        List<Sent> sent = new ArrayList<>();
        for (int first = 0; first < count; first += SENDS_IN_FLIGHT) {
            List<SourceRequest> requests = IntStream.range(first, Math.min(count, first + SENDS_IN_FLIGHT))
                    .mapToObj(index -> sendRequest(queue.apply(index), body.apply(index), properties))
                    .toList();
            for (RemotingFrame response : channel.exchange("send messages", requests)) {
                if (!SourceResponses.isSuccess(response)) {
                    throw new AssertionError("RocketMQ rejected a send: " + SourceResponses.errorOf(response));
                }
                String offsetId = response.fields().getOrDefault("msgId", "");
                sent.add(new Sent(
                        queue.apply(sent.size()).topic(),
                        "id-" + body.apply(sent.size()).strip(),
                        Long.parseLong(response.fields().getOrDefault("queueOffset", "")),
                        Long.parseLong(offsetId.substring(offsetId.length() - 16), 16),
                        response.fields().getOrDefault("recallHandle", "")));
            }
        }
        return sent;
    }

    private SourceRequest sendRequest(SourceQueue queue, String body, String... properties) {
        Map<String, String> all = new LinkedHashMap<>(
                Map.of(RemotingProperties.UNIQUE_MESSAGE_ID, "id-" + body.strip(), "PGROUP", PRODUCER_GROUP));
        for (String property : properties) {
            String[] pair = property.split("=", 2);
            all.put(pair[0], pair[1]);
        }
        all.values().removeIf(String::isEmpty);
        if (bornMillis.get() == 0) {
            bornMillis.set(new RocketMqBroker(RealRocketMq.CLUSTER, channel).clockMillis());
        }
        Map<String, String> fields = new TreeMap<>(SourceRequest.of(
                        0,
                        fields("defaultTopic=TBW102 defaultTopicQueueNums=4 flag=0 producerGroup=" + PRODUCER_GROUP
                                + " topic=" + queue.topic() + " queueId=" + queue.id() + " bornTimestamp=" + bornMillis
                                + " sysFlag=" + (all.containsKey(RemotingProperties.HALF_MESSAGE) ? HALF_MESSAGE : 0)))
                .fields());
        fields.put("properties", RemotingProperties.encode(all));
        return new SourceRequest(10, fields, ByteString.copyFromUtf8(body));
    }

    public void endTransaction(Sent half, boolean commit) {
        call(
                37,
                "",
                fields("producerGroup=" + PRODUCER_GROUP + " topic=" + half.topic() + " msgId=" + half.id()
                        + " tranStateTableOffset=" + half.queueOffset() + " commitLogOffset=" + half.commitLogOffset()
                        + " commitOrRollback=" + (commit ? COMMIT : ROLLBACK)));
    }

    public void recall(Sent timer) {
        call(370, "", "producerGroup", PRODUCER_GROUP, "topic", timer.topic(), "recallHandle", timer.recallHandle());
    }

    /** Reports a failed delivery. The delay level -1 makes the message a dead letter. */
    public void sendBack(String group, long commitLogOffset, int delayLevel) {
        call(
                36,
                "",
                fields("originTopic=any group=" + group + " offset=" + commitLogOffset + " delayLevel=" + delayLevel));
    }

    /** Receives messages as a POP consumer, which starts at the oldest one. The queue ID -1 includes retries. */
    public List<Popped> pop(String group, SourceQueue queue, int maxCount, long invisibleMillis) {
        long now = new RocketMqBroker(RealRocketMq.CLUSTER, channel).clockMillis();
        RemotingFrame response = request(
                200_050,
                "",
                fields("pollTime=0 initMode=0 consumerGroup=" + group + " topic=" + queue.topic() + " queueId="
                        + queue.id() + " maxMsgNums=" + maxCount + " invisibleTime=" + invisibleMillis + " bornTime="
                        + now));
        List<Popped> popped = new ArrayList<>();
        Map<SourceQueue, Long> starts = new TreeMap<>();
        for (ByteBuffer in = response.body().asReadOnlyByteBuffer(); in.hasRemaining(); ) {
            StoredRemotingMessage message = StoredRemotingMessage.decode(in);
            boolean retry = message.reconsumeTimes() > 0;
            SourceQueue from = new SourceQueue(
                    retry ? SystemTopics.popRetryTopics(group, queue.topic()).get(0) : queue.topic(),
                    message.queueId());
            long start = starts.computeIfAbsent(from, first -> message.queueOffset());
            String receipt = start + " " + response.fields().get("popTime") + ' ' + invisibleMillis + ' '
                    + response.fields().get("reviveQid") + ' ' + (retry ? 1 : 0) + ' ' + channel.name() + ' '
                    + from.id()
                    + ' ' + message.queueOffset();
            popped.add(new Popped(group, from, message, receipt));
        }
        return popped;
    }

    public void acknowledge(Popped popped) {
        call(200_051, "", receiptFields(popped));
    }

    public void changeInvisibleDuration(Popped popped, long millis) {
        call(200_053, "", receiptFields(popped, "invisibleTime", millis));
    }

    private static Object[] receiptFields(Popped popped, Object... more) {
        List<Object> fields = new ArrayList<>(List.of(fields("consumerGroup=" + popped.group() + " topic="
                + popped.queue().topic() + " queueId=" + popped.queue().id() + " offset="
                + popped.message().queueOffset())));
        fields.addAll(List.of("extraInfo", popped.receipt()));
        fields.addAll(List.of(more));
        return fields.toArray();
    }

    /**
     * Creates a user of ACL 2.0.
     *
     * @param entries such as {@code {"resource":"Topic:orders","actions":["Pub"],"decision":"Allow"}}
     */
    public void createUser(String name, String secret, String type, String... entries) {
        call(
                3001,
                "{\"username\":\"" + name + "\",\"password\":\"" + secret + "\",\"userType\":\"" + type + "\"}",
                "username",
                name);
        if (entries.length > 0) {
            call(
                    3006,
                    "{\"subject\":\"User:" + name + "\",\"policies\":[{\"entries\":[" + String.join(",", entries)
                            + "]}]}",
                    "subject",
                    "User:" + name);
        }
    }

    @Override
    public void close() {
        channel.close();
    }
}
