package io.argosy.broker.simulation.leader;

import com.google.protobuf.ByteString;
import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker.Transaction;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Sends Kafka records and RocketMQ messages without transactions to the {@link TransactionalTopics}. It never retries. */
final class PlainProducer extends ClientProcess {

    private int sentCount;

    PlainProducer(BrokerSimulation simulation, SplittableRandom random) {
        super(simulation, "plain", random);
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    @Override
    void start() {
        if (simulation.time().millis() > simulation.script().durationMillis()) {
            return;
        }
        Queue queue = TransactionalTopics.anyQueue(random);
        String key = TransactionalTopics.anyKey(random);
        String record = name + "-" + ++sentCount;
        Transaction send = simulation.checker().transactions().onPlainSent(record, key, queue);
        LongConsumer onStored = offset -> {
            simulation.checker().transactions().onAcknowledged(record, offset);
            simulation.checker().transactions().onOutcomeReported(send, true);
        };
        if (queue.topic().equals(TransactionalTopics.ORDERS.name()) && random.nextBoolean()) {
            sendMessage(queue, record, onStored);
        } else {
            sendRecord(queue, key, record, onStored);
        }
        schedule(random.nextLong(3 * VirtualTime.SECOND), this::start);
    }

    private void sendMessage(Queue queue, String record, LongConsumer onStored) {
        var message = Message.newBuilder()
                .setTopic(resource(queue.topic()))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setMessageId(record)
                        .setQueueId(queue.id())
                        .setMessageType(MessageType.NORMAL))
                .setBody(ByteString.copyFromUtf8(record));
        call(
                "SendMessage",
                SendMessageRequest.newBuilder().addMessages(message).build(),
                SendMessageResponse.parser(),
                3 * VirtualTime.SECOND,
                responses -> {
                    if (responses.get(0).getStatus().getCode() == Code.OK) {
                        onStored.accept(responses.get(0).getEntries(0).getOffset());
                    }
                },
                () -> {});
    }

    private void sendRecord(Queue queue, String key, String record, LongConsumer onStored) {
        var request = TransactionalTopics.produceRequest(
                queue,
                TransactionalTopics.addRecord(simulation, new TestRecordBatch(), key, record)
                        .bytes());
        KafkaSocket.toPresumedLeader(simulation, 0, random)
                .ifPresent(socket -> socket.call(request, 9, new ProduceResponseData(), response -> {
                    var result = TransactionalTopics.resultOf(response);
                    if (result.errorCode() == Errors.NONE.code()) {
                        onStored.accept(result.baseOffset());
                    }
                }));
    }
}
