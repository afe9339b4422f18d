package io.argosy.broker.simulation.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.HistoryChecker;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.TestRecordBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * A Kafka producer in a {@link SpaceWorkload} whose transactions stay open while the storage fills. It has one request in flight. The
 * key of each record names its transaction.
 */
final class LongTransactionProducer {

    /** Longer than a history. */
    private static final int TIMEOUT_MILLIS = 900_000;

    /** Each transaction lasts for up to so long, and is aborted with the probability. */
    record Behavior(SpaceWorkload.Load load, long openMillisMax, double abortProbability) {}

    private final SpaceWorkload workload;
    private final BrokerSimulation simulation;
    private final List<Queue> queues;
    private final String topic;
    private final Behavior behavior;
    private final Map<Queue, Integer> sequences = new HashMap<>();
    private long producerId;
    private short epoch;
    private int transactionCount;
    private String transaction = "";
    private long endMillis;

    LongTransactionProducer(SpaceWorkload workload, List<Queue> queues, Behavior behavior) {
        this.workload = workload;
        this.simulation = workload.simulation();
        this.queues = queues;
        this.topic = queues.get(0).topic();
        this.behavior = behavior;
    }

    private HistoryChecker checker() {
        return simulation.checker();
    }

    void start() {
        checker().recordEvent(topic + " gets transactions with " + behavior);
        init();
    }

    private void init() {
        var request = new InitProducerIdRequestData().setTransactionalId(topic).setTransactionTimeoutMs(TIMEOUT_MILLIS);
        call(
                request,
                4,
                InitProducerIdResponseData::new,
                InitProducerIdResponseData::errorCode,
                response -> begin(response.producerId(), response.producerEpoch()),
                this::init);
    }

    private void begin(long newProducerId, short newEpoch) {
        long millis = simulation.time().millis();
        if (millis >= behavior.load.endMillis()) {
            checker().space().onSendEnded(topic);
            return;
        }
        producerId = newProducerId;
        epoch = newEpoch;
        sequences.clear();
        transaction = topic + "-t" + ++transactionCount;
        endMillis =
                Math.min(behavior.load.endMillis(), millis + workload.random().nextLong(behavior.openMillisMax));
        checker().needs().onTransactionBegun(transaction);
        checker().recordEvent(transaction + " begins");
        sendNext();
    }

    private void sendNext() {
        Queue queue = queues.get(workload.random().nextInt(queues.size()));
        ByteBuffer batch = new TestRecordBatch()
                .producer(producerId, epoch, sequences.getOrDefault(queue, 0))
                .add(simulation.timeOfDayMillis(), transaction.getBytes(UTF_8), workload.randomBody())
                .bytes();
        send(queue, TestRecordBatch.withChecksum(batch.putShort(RecordBatch.ATTRIBUTES_POSITION, (short)
                RecordBatch.TRANSACTIONAL_FLAG)));
    }

    /** Aborts the transaction if its time ends while the outcome of a batch is unknown, or while the topic is full. */
    private void send(Queue queue, ByteBuffer batch) {
        checker().space().onSent(topic);
        call(
                TransactionalTopics.produceRequest(queue, batch.duplicate()).setTransactionalId(topic),
                12,
                ProduceResponseData::new,
                response -> TransactionalTopics.resultOf(response).errorCode(),
                response -> {
                    checker().space().onSendEnded(topic);
                    sequences.merge(queue, 1, Integer::sum);
                    simulation.time().schedule(workload.pauseNanos(behavior.load, batch.remaining()), () -> {
                        if (isDue()) {
                            end(workload.random().nextDouble() >= behavior.abortProbability);
                        } else {
                            sendNext();
                        }
                    });
                },
                () -> {
                    if (isDue()) {
                        end(false);
                    } else {
                        send(queue, batch);
                    }
                });
    }

    private boolean isDue() {
        return simulation.time().millis() >= endMillis;
    }

    private void end(boolean commits) {
        if (commits) {
            checker().needs().onCommitRequested(transaction);
        }
        var request = new EndTxnRequestData()
                .setTransactionalId(topic)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commits);
        call(
                request,
                5,
                EndTxnResponseData::new,
                EndTxnResponseData::errorCode,
                response -> {
                    checker().recordEvent(transaction + (commits ? " is committed" : " is aborted"));
                    checker().count(commits ? "commits" : "aborts");
                    if (commits) {
                        checker().losses().onCommitted(transaction);
                    } else {
                        checker().losses().onAborted(transaction);
                    }
                    begin(response.producerId(), response.producerEpoch());
                },
                () -> end(commits));
    }

    /** Runs {@code retry} after a timeout or a retriable error. Any other error means that the broker has aborted the transaction. */
    private <R extends ApiMessage> void call(
            ApiMessage request,
            int version,
            Supplier<R> newResponse,
            Function<R, Short> errorOf,
            Consumer<R> onSuccess,
            Runnable retry) {
        boolean[] hasEnded = {false};
        workload.call(request, version, newResponse.get(), response -> {
            Errors error = Errors.forCode(errorOf.apply(response));
            if (error.exception() instanceof RetriableException) {
                return;
            }
            hasEnded[0] = true;
            if (error == Errors.NONE) {
                onSuccess.accept(response);
            } else {
                checker().recordEvent(transaction + " fails with " + error);
                checker().count("transactions aborted for space");
                checker().losses().onAbortedByBroker(transaction, topic);
                init();
            }
        });
        simulation.time().schedule(2 * KafkaSocket.TIMEOUT_NANOS, () -> {
            if (!hasEnded[0]) {
                retry.run();
            }
        });
    }
}
