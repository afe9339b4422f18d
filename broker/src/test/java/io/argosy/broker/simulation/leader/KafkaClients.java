package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.KafkaChecker;
import io.argosy.broker.state.records.TestRecordBatch;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Kafka producers and consumers of one partition. Their metadata can be stale, so they also reach deposed leaders. */
final class KafkaClients {
    static final String TOPIC = "clicks";

    private static final String GROUP = "analytics";
    private static final int IN_FLIGHT_MAX = 5;

    private final BrokerSimulation simulation;
    private final KafkaChecker checker;
    private final SplittableRandom random;
    private int producerCount;

    /** The highest acknowledged commit. */
    private long committedOffset = -1;

    KafkaClients(BrokerSimulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.checker = simulation.checker().kafka();
        this.random = random;
    }

    /** Sends requests until the script ends. */
    void run() {
        if (simulation.time().millis() > simulation.script().durationMillis()) {
            return;
        }
        if (random.nextInt(16) == 0) {
            startIdempotentProducer();
        }
        for (Machine machine : simulation.group().machines()) {
            machine.process()
                    .filter(process -> process.leadershipView().isLeader() || random.nextInt(20) == 0)
                    .ifPresent(process -> {
                        switch (random.nextInt(6)) {
                            case 0, 1 -> sendOnce(process);
                            case 2 -> fetch(process);
                            case 3 -> listEndOffset(process);
                            case 4 -> commit(process);
                            default -> fetchCommitted(process);
                        }
                    });
        }
        simulation.time().schedule(random.nextLong(250 * VirtualTime.MILLI), this::run);
    }

    private void startIdempotentProducer() {
        int id = ++producerCount;
        NavigableSet<Integer> sequences = new TreeSet<>();
        for (int sequence = random.nextInt(8); sequence >= 0; sequence--) {
            sequences.add(sequence);
            checker.expectAcknowledgement(recordName(id, sequence));
        }
        if (random.nextInt(4) == 0) {
            // The leader rejects the first batches, and accepts those that are in flight behind them.
            simulation.leaderMachine().ifPresent(machine -> machine.simulateFullLogFor(3 * VirtualTime.MILLI));
        }
        sendUntilAcknowledged(id, sequences);
    }

    private void sendUntilAcknowledged(int id, NavigableSet<Integer> sequences) {
        if (sequences.isEmpty()) {
            return;
        }
        boolean losesResponses = random.nextInt(4) == 0;
        simulation.leader().map(KafkaSocket::new).ifPresent(socket -> {
            for (int sequence : sequences.headSet(sequences.first() + IN_FLIGHT_MAX)) {
                String record = recordName(id, sequence);
                simulation
                        .time()
                        .schedule(
                                sequence * VirtualTime.MILLI,
                                () -> produce(
                                        socket, TestRecordBatch.of(record).producer(id, 0, sequence), response -> {
                                            if (response.errorCode() == Errors.NONE.code() && !losesResponses) {
                                                checker.onAcknowledged(record, response.baseOffset());
                                                sequences.remove(sequence);
                                            }
                                        }));
            }
        });
        simulation.time().schedule(KafkaSocket.TIMEOUT_NANOS, () -> sendUntilAcknowledged(id, sequences));
    }

    private void sendOnce(BrokerProcess process) {
        String record = recordName(++producerCount, 0);
        produce(new KafkaSocket(process), TestRecordBatch.of(record), response -> {
            if (response.errorCode() == Errors.NONE.code()) {
                checker.onAcknowledged(record, response.baseOffset());
            } else if (response.errorCode() != Errors.REQUEST_TIMED_OUT.code()) {
                checker.onRejected(record);
            }
        });
    }

    private static String recordName(int producerId, int number) {
        return "K" + producerId + "/" + number;
    }

    static ProduceRequestData produceRequest(TestRecordBatch batch) {
        var partition =
                new ProduceRequestData.PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch.bytes()));
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData().setName(TOPIC).setPartitionData(List.of(partition)));
        return request;
    }

    private static void produce(
            KafkaSocket socket,
            TestRecordBatch batch,
            Consumer<ProduceResponseData.PartitionProduceResponse> listener) {
        socket.call(
                produceRequest(batch),
                9,
                new ProduceResponseData(),
                response -> listener.accept(response.responses()
                        .iterator()
                        .next()
                        .partitionResponses()
                        .get(0)));
    }

    private void fetch(BrokerProcess process) {
        long offset = random.nextBoolean() ? checker.acknowledgedEnd() : random.nextLong(checker.acknowledgedEnd() + 1);
        var partition =
                new FetchRequestData.FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1024);
        var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(500);
        request.topics().add(new FetchRequestData.FetchTopic().setTopic(TOPIC).setPartitions(List.of(partition)));
        new KafkaSocket(process).call(request, 12, new FetchResponseData(), response -> {
            var result = response.responses().get(0).partitions().get(0);
            if (result.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code() && offset >= minOffset(process)) {
                checker.onOffsetReported("the highest offset in range", offset - 1, offset);
            }
            long expectedOffset = offset;
            for (var record : ((MemoryRecords) result.records()).records()) {
                String name = StandardCharsets.UTF_8.decode(record.value()).toString();
                checker.onFetched(name, record.offset());
                // After a cut for space, a fetch begins with the oldest remaining record.
                if (expectedOffset == offset) {
                    expectedOffset = Math.max(offset, Math.min(record.offset(), minOffset(process)));
                }
                checker.onFetched(name, expectedOffset++);
            }
        });
    }

    private static long minOffset(BrokerProcess process) {
        return process.state()
                .queues()
                .minOffset(process.state().topics().topic(TOPIC).orElseThrow().topicId(), 0);
    }

    private void listEndOffset(BrokerProcess process) {
        long acknowledged = checker.acknowledgedEnd();
        var latest = new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(-1);
        var request = new ListOffsetsRequestData().setReplicaId(-1);
        request.topics()
                .add(new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(latest)));
        new KafkaSocket(process).call(request, 7, new ListOffsetsResponseData(), response -> {
            var result = response.topics().get(0).partitions().get(0);
            if (result.errorCode() == Errors.NONE.code()) {
                checker.onOffsetReported("the end offset", result.offset(), acknowledged);
            }
        });
    }

    /** Commits for a new consumer group each time, because concurrent commits of one may be applied in any order. */
    private void commit(BrokerProcess process) {
        long offset = checker.acknowledgedEnd();
        var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition().setCommittedOffset(offset);
        var request = new OffsetCommitRequestData().setGroupId(GROUP + offset);
        request.topics()
                .add(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(partition)));
        new KafkaSocket(process).call(request, 8, new OffsetCommitResponseData(), response -> {
            if (response.topics().get(0).partitions().get(0).errorCode() == Errors.NONE.code()) {
                committedOffset = Math.max(committedOffset, offset);
            }
        });
    }

    private void fetchCommitted(BrokerProcess process) {
        long acknowledged = committedOffset;
        var request = new OffsetFetchRequestData().setGroupId(GROUP + acknowledged);
        request.topics()
                .add(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(TOPIC)
                        .setPartitionIndexes(List.of(0)));
        new KafkaSocket(process).call(request, 7, new OffsetFetchResponseData(), response -> {
            var result = response.topics().get(0).partitions().get(0);
            if (result.errorCode() == Errors.NONE.code()) {
                checker.onOffsetReported("the committed offset", result.committedOffset(), acknowledged);
            }
        });
    }
}
