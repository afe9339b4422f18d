package io.argosy.broker.simulation.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker.Copy;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v2.Message;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** The topics that Kafka transactions write to, and the format of their records, whose value is their name. */
final class TransactionalTopics {

    /** Keeps its records forever. */
    static final Script.TopicPlan ORDERS = new Script.TopicPlan("orders", false, 2, true);

    static final CompactedTopicPlan BALANCES = new CompactedTopicPlan(
            "balances", false, 1, 48, CompactionPolicy.of(CleanupPolicy.COMPACT, 0, 0, 8_000, 0.5));

    static final List<Queue> QUEUES =
            List.of(new Queue(ORDERS.name(), 0), new Queue(ORDERS.name(), 1), new Queue(BALANCES.name(), 0));

    private TransactionalTopics() {}

    static Queue anyQueue(SplittableRandom random) {
        return QUEUES.get(random.nextInt(QUEUES.size()));
    }

    static String anyKey(SplittableRandom random) {
        return "k" + random.nextInt(BALANCES.keyCount());
    }

    static TestRecordBatch addRecord(BrokerSimulation simulation, TestRecordBatch batch, String key, String name) {
        return batch.add(simulation.timeOfDayMillis(), key.getBytes(UTF_8), name.getBytes(UTF_8));
    }

    static ProduceRequestData produceRequest(Queue queue, ByteBuffer batch) {
        var partition = new ProduceRequestData.PartitionProduceData()
                .setIndex(queue.id())
                .setRecords(MemoryRecords.readableRecords(batch));
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(queue.topic())
                        .setPartitionData(List.of(partition)));
        return request;
    }

    static ProduceResponseData.PartitionProduceResponse resultOf(ProduceResponseData response) {
        return response.responses().iterator().next().partitionResponses().get(0);
    }

    static Copy copyOf(Message message) {
        return new Copy(
                message.getSystemProperties().getQueueOffset(),
                message.getBody().toStringUtf8());
    }
}
