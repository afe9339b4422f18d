package io.argosy.broker.simulation.leader;

import static io.argosy.broker.TestProtos.resource;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.broker.simulation.checker.CompactionChecker.Write;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.MessageGroupPartitioner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Sends values and tombstones to a compacted topic as Kafka, Argosy and RocketMQ clients do. It never retries. */
final class KeyedProducer extends ClientProcess {

    private static final long RPC_TIMEOUT_NANOS = 3 * VirtualTime.SECOND;

    /** One queue with so many keys overflows the key map of a pass, and with their values the size of a job. */
    private static final int LOADED_KEYS = 450;

    private static final List<String> TAGS = List.of("a", "b", "c");

    private final CompactedTopicPlan topic;
    private int sentCount;

    KeyedProducer(BrokerSimulation simulation, String name, CompactedTopicPlan topic, SplittableRandom random) {
        super(simulation, name, random);
        this.topic = topic;
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    /** Writes the topic's keys, in bursts and with pauses in which tombstones expire. */
    void updateUntil(long endMillis) {
        if (simulation.time().millis() < endMillis) {
            send(random.ints(1L + random.nextInt(8), 0, topic.keyCount()), 4);
            long pauseMillisMax = random.nextInt(12) == 0 ? 25_000 : 2_500;
            schedule(random.nextLong(pauseMillisMax * VirtualTime.MILLI), () -> updateUntil(endMillis));
        }
    }

    /** Writes or deletes many keys once each. */
    void load() {
        int writesPerTombstone = random.nextInt(3) == 0 ? 1 : 100;
        for (int first = 0; first < LOADED_KEYS; first += 150) {
            send(IntStream.range(first, first + 150), writesPerTombstone);
        }
    }

    private void send(IntStream keys, int writesPerTombstone) {
        Map<Integer, List<Write>> byQueue = new TreeMap<>();
        keys.forEach(key -> {
            // Some values are long enough for a part of a batch to be compressed again.
            String value = "v".repeat(1 + (random.nextInt(16) == 0 && key < topic.keyCount() ? 600 : key % 7));
            byQueue.computeIfAbsent(
                            MessageGroupPartitioner.queueOf(BytesHash.ofTag("k" + key), topic.queueCount()),
                            any -> new ArrayList<>())
                    .add(new Write(
                            name + "." + ++sentCount,
                            "k" + key,
                            random.nextInt(writesPerTombstone) == 0 ? null : value));
        });
        int count = byQueue.values().stream().mapToInt(List::size).sum();
        int client = random.nextInt(count > 8 ? 2 : 3);
        if (client == 2) {
            sendMessages(byQueue);
        } else if (client == 1 && !topic.fifo()) {
            sendRecords(byQueue);
        } else if (topic.fifo() || (count <= 8 && random.nextInt(4) == 0)) {
            byQueue.forEach(this::sendFifoOrDelayedBatch);
        } else {
            sendBatches(byQueue);
        }
    }

    /** Returns the tag of the message. */
    private String recordSend(Write write) {
        String tag = TAGS.get(random.nextInt(TAGS.size()));
        simulation.checker().compaction().onSent(write, tag);
        return tag;
    }

    private void acknowledge(boolean isStored, List<Write> writes) {
        if (isStored) {
            writes.forEach(simulation.checker().compaction()::onAcknowledged);
        }
    }

    private static byte[] bodyOf(Write write) {
        return Objects.requireNonNullElse(write.value(), "").getBytes(UTF_8);
    }

    private void sendMessages(Map<Integer, List<Write>> byQueue) {
        var request = SendMessageRequest.newBuilder();
        List<Write> sent = new ArrayList<>();
        byQueue.forEach((queueId, writes) -> writes.forEach(write -> {
            var system = SystemProperties.newBuilder()
                    .setMessageId(write.name())
                    .setQueueId(queueId)
                    .setTag(recordSend(write));
            request.addMessages(Message.newBuilder()
                    .setTopic(resource(topic.name()))
                    .putAllUserProperties(KeyedMessages.propertiesOf(write))
                    .setBody(ByteString.copyFrom(bodyOf(write)))
                    .setSystemProperties(
                            topic.fifo()
                                    ? system.setMessageType(MessageType.FIFO).setMessageGroup(write.key())
                                    : system.setMessageType(MessageType.NORMAL).addKeys(write.key())));
            sent.add(write);
        }));
        call(
                "SendMessage",
                request.build(),
                SendMessageResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> acknowledge(isAccepted(responses.get(0).getStatus().getCodeValue()), sent),
                () -> {});
    }

    /** A workload that is rejected as invalid would check nothing. */
    private static boolean isAccepted(int code) {
        if (code >= Code.BAD_REQUEST_VALUE && code < Code.UNAUTHORIZED_VALUE) {
            throw new IllegalStateException("a valid send is rejected with " + Code.forNumber(code));
        }
        return code == Code.OK_VALUE;
    }

    private ByteString batchOf(int queueId, List<Write> writes, boolean delayed) {
        var builder = new CompactBatchBuilder(new byte[64], "");
        for (Write write : writes) {
            builder.add(
                    ByteBuffer.wrap(bodyOf(write)),
                    Optional.of(recordSend(write)),
                    topic.fifo() ? List.of() : List.of(write.key()),
                    KeyedMessages.propertiesOf(write),
                    Optional.of(write.key()).filter(any -> topic.fifo()));
            if (delayed) {
                builder.setDueTime(simulation.timeOfDayMillis() + 1_000 + random.nextInt(500));
            }
        }
        var header = new CompactBatchBuilder.HeaderFields(queueId, random.nextLong(1, Long.MAX_VALUE), 1, 7, 8, 9);
        BodyCompressionCodec[] codecs = BodyCompressionCodec.values();
        return ByteString.copyFrom(
                builder.seal(header, codecs[random.nextInt(codecs.length)]).toByteBuffer());
    }

    private void sendFifoOrDelayedBatch(int queueId, List<Write> writes) {
        call(
                PendingBatchSend.METHOD,
                ProduceRequest.newBuilder()
                        .setTopic(topic.name())
                        .addBatches(batchOf(queueId, writes, !topic.fifo()))
                        .build(),
                ProduceOutcome.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> acknowledge(isAccepted(responses.get(0).getCode()) && topic.fifo(), writes),
                () -> {});
    }

    private void sendBatches(Map<Integer, List<Write>> byQueue) {
        var request = ProduceRequest.newBuilder().setTopic(topic.name()).setCorrelation(random.nextInt(2));
        byQueue.forEach((queueId, writes) -> request.addBatches(batchOf(queueId, writes, false)));
        call(
                MultiQueueSend.METHOD,
                request.build(),
                ProduceResponse.parser(),
                RPC_TIMEOUT_NANOS,
                responses -> {
                    var outcomes = responses.get(0).getOutcomesList().iterator();
                    byQueue.values()
                            .forEach(writes ->
                                    acknowledge(isAccepted(outcomes.next().getCode()), writes));
                },
                () -> {});
    }

    private void sendRecords(Map<Integer, List<Write>> byQueue) {
        var data = new ProduceRequestData.TopicProduceData().setName(topic.name());
        byQueue.forEach((queueId, writes) -> {
            List<RecordCodec> codecs = List.of(RecordCodec.values());
            var batch = new TestRecordBatch().codec(codecs.get(random.nextInt(codecs.size())));
            for (Write write : writes) {
                simulation.checker().compaction().onSent(write, "");
                batch.add(
                        simulation.timeOfDayMillis() - random.nextInt(60_000),
                        write.key().getBytes(UTF_8),
                        write.value() == null ? null : bodyOf(write),
                        KeyedMessages.NAME_PROPERTY.getBytes(UTF_8),
                        write.name().getBytes(UTF_8));
            }
            if (random.nextBoolean()) {
                batch.producer(random.nextLong(Long.MAX_VALUE), 0, 0);
            }
            data.partitionData()
                    .add(new ProduceRequestData.PartitionProduceData()
                            .setIndex(queueId)
                            .setRecords(MemoryRecords.readableRecords(batch.bytes())));
        });
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData().add(data);
        simulation
                .leader()
                .map(KafkaSocket::new)
                .ifPresent(socket -> socket.call(
                        request,
                        9,
                        new ProduceResponseData(),
                        response -> response.responses()
                                .forEach(results -> results.partitionResponses()
                                        .forEach(result -> acknowledge(
                                                result.errorCode() == Errors.NONE.code(),
                                                byQueue.getOrDefault(result.index(), List.of()))))));
    }
}
