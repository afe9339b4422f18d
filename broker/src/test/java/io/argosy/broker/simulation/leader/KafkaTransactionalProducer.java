package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker.Transaction;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.TestRecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * One process of a {@link TransactionalApplication}. It runs transactions until the script ends, and handles errors as the Java client
 * does. Each attempt of a request has its own connection. Some responses are lost, and some requests arrive long after their retry.
 */
final class KafkaTransactionalProducer extends ClientProcess {

    private static final int OLD_VERSION = 3;
    private static final int NEW_VERSION = 5;
    private static final long BACKOFF_NANOS_MAX = 200 * VirtualTime.MILLI;
    private static final long NETWORK_DELAY_NANOS_MAX = 1_500 * VirtualTime.MILLI;

    private final TransactionalApplication application;
    private final Runnable onStopped;
    private final int timeoutMillis;
    private final Map<Queue, Integer> sequences = new HashMap<>();
    private final Set<Queue> addedQueues = new HashSet<>();

    /** By broker process, the newest connection on which it has added to a transaction of this epoch. */
    private final Map<BrokerProcess, Integer> addingConnections = new HashMap<>();

    private long producerId = -1;
    private short epoch = -1;
    private int connectionCount;
    private int transactionCount;
    private int recordCount;

    /** The current or last transaction, or an empty one before the first. */
    private Transaction transaction;

    private boolean inTransaction;

    /** While the application has no more fencing requests than this, the producer's own is the last one. */
    private int ownFencingRequestCount;

    KafkaTransactionalProducer(
            BrokerSimulation simulation,
            TransactionalApplication application,
            String name,
            Runnable onStopped,
            SplittableRandom random) {
        super(simulation, name, random);
        this.application = application;
        this.onStopped = onStopped;
        this.timeoutMillis = 2_000 + random.nextInt(3_000);
        this.transaction = simulation.checker().transactions().begin(application.name, name + "-start");
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    private KafkaTransactionChecker checker() {
        return simulation.checker().transactions();
    }

    @Override
    void start() {
        checker().onProducerStarted(application.name, name);
        init();
    }

    void stop(String reason) {
        if (isAlive()) {
            checker().onProducerStopped(application.name, name, reason);
            crash();
            onStopped.run();
        }
    }

    /** With a producer ID, the request aborts the open transaction and raises the epoch. */
    private void init() {
        var request = new InitProducerIdRequestData()
                .setTransactionalId(application.name)
                .setTransactionTimeoutMs(timeoutMillis)
                .setProducerId(producerId)
                .setProducerEpoch(epoch);
        new Call<>(request, 4, InitProducerIdResponseData::new, InitProducerIdResponseData::errorCode, response -> {
                    continueAs(response.producerId(), response.producerEpoch());
                    endTransaction(false);
                })
                .send();
    }

    private void continueAs(long newProducerId, short newEpoch) {
        if (newProducerId != producerId || newEpoch != epoch) {
            producerId = newProducerId;
            epoch = newEpoch;
            sequences.clear();
            addingConnections.clear();
        }
    }

    private void endTransaction(boolean committed) {
        if (inTransaction) {
            inTransaction = false;
            checker().onOutcomeReported(transaction, committed);
            checker().count(committed ? "commits" : "aborts");
        }
        schedule(random.nextLong(500 * VirtualTime.MILLI), this::beginTransaction);
    }

    private void beginTransaction() {
        if (simulation.time().millis() > simulation.script().durationMillis()) {
            stop("ends");
            return;
        }
        transaction = checker().begin(application.name, name + "-t" + ++transactionCount);
        inTransaction = true;
        addedQueues.clear();
        sendBatches(1 + random.nextInt(3));
    }

    /** Now and then, the pause outlasts the transaction's timeout. */
    private void afterPause(Runnable next) {
        long millis = random.nextInt(50) == 0 ? timeoutMillis + random.nextLong(1_500) : random.nextLong(400);
        schedule(millis * VirtualTime.MILLI, next);
    }

    private void sendBatches(int count) {
        Runnable end = () -> end(random.nextInt(10) > 0);
        if (count > 0) {
            Queue queue = TransactionalTopics.anyQueue(random);
            addPartition(queue, () -> produce(queue, () -> afterPause(() -> sendBatches(count - 1))));
        } else if (random.nextBoolean()) {
            addOffsets(() -> stageOffset(() -> afterPause(end)));
        } else {
            end.run();
        }
    }

    private void addPartition(Queue queue, Runnable next) {
        if (application.usesNewProtocol || !addedQueues.add(queue)) {
            next.run();
            return;
        }
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(application.name)
                .setV3AndBelowProducerId(producerId)
                .setV3AndBelowProducerEpoch(epoch);
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                        .setName(queue.topic())
                        .setPartitions(List.of(queue.id())));
        Function<AddPartitionsToTxnResponseData, Short> errorOf = response -> response.resultsByTopicV3AndBelow()
                .find(queue.topic())
                .resultsByPartition()
                .find(queue.id())
                .partitionErrorCode();
        new Call<>(request, OLD_VERSION, AddPartitionsToTxnResponseData::new, errorOf, response -> next.run()).send();
    }

    private void produce(Queue queue, Runnable next) {
        int sequence = sequences.getOrDefault(queue, 0);
        var batch = new TestRecordBatch().producer(producerId, epoch, sequence);
        List<String> names = new ArrayList<>();
        for (int i = random.nextInt(3); i >= 0; i--) {
            String record = transaction + "-r" + ++recordCount;
            String key = TransactionalTopics.anyKey(random);
            names.add(record);
            checker().onSent(transaction, record, key, queue);
            TransactionalTopics.addRecord(simulation, batch, key, record);
        }
        ByteBuffer bytes = TestRecordBatch.withChecksum(
                batch.bytes().putShort(RecordBatch.ATTRIBUTES_POSITION, (short) RecordBatch.TRANSACTIONAL_FLAG));
        new Call<>(
                        TransactionalTopics.produceRequest(queue, bytes).setTransactionalId(application.name),
                        application.usesNewProtocol ? 12 : 9,
                        ProduceResponseData::new,
                        response -> TransactionalTopics.resultOf(response).errorCode(),
                        response -> {
                            long offset = TransactionalTopics.resultOf(response).baseOffset();
                            for (String record : names) {
                                checker().onAcknowledged(record, offset++);
                            }
                            sequences.put(queue, sequence + names.size());
                            next.run();
                        })
                .send();
    }

    private void addOffsets(Runnable next) {
        if (application.usesNewProtocol) {
            next.run();
            return;
        }
        var request = new AddOffsetsToTxnRequestData()
                .setTransactionalId(application.name)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(application.name);
        new Call<>(
                        request,
                        OLD_VERSION,
                        AddOffsetsToTxnResponseData::new,
                        AddOffsetsToTxnResponseData::errorCode,
                        response -> next.run())
                .send();
    }

    private void stageOffset(Runnable next) {
        Queue input = TransactionalTopics.QUEUES.get(0);
        var partition = new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()
                .setCommittedOffset(checker().stableOffsetMin(input))
                .setCommittedMetadata(transaction.toString());
        var request = new TxnOffsetCommitRequestData()
                .setTransactionalId(application.name)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(application.name);
        request.topics()
                .add(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
                        .setName(input.topic())
                        .setPartitions(List.of(partition)));
        new Call<>(
                        request,
                        application.usesNewProtocol ? NEW_VERSION : OLD_VERSION,
                        TxnOffsetCommitResponseData::new,
                        response -> response.topics().get(0).partitions().get(0).errorCode(),
                        response -> {
                            checker().onOffsetStaged(transaction);
                            checker().count("staged offsets");
                            next.run();
                        })
                .send();
    }

    private void end(boolean commits) {
        if (commits) {
            checker().onCommitRequested(transaction);
        }
        var request = new EndTxnRequestData()
                .setTransactionalId(application.name)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commits);
        endCall(request, application.usesNewProtocol ? NEW_VERSION : OLD_VERSION, response -> {
                    if (application.usesNewProtocol) {
                        continueAs(response.producerId(), response.producerEpoch());
                    }
                    if (commits && random.nextInt(10) == 0) {
                        repeatCommit(request);
                    } else {
                        endTransaction(commits);
                    }
                })
                .send();
    }

    /** After a restart, Flink repeats a successful commit, possibly in an older version. */
    private void repeatCommit(EndTxnRequestData request) {
        checker().onOutcomeReported(transaction, true);
        Call<EndTxnResponseData> call = endCall(request, OLD_VERSION, response -> endTransaction(true));
        call.attemptCount = 1;
        call.send();
    }

    private Call<EndTxnResponseData> endCall(
            EndTxnRequestData request, int version, Consumer<EndTxnResponseData> onSuccess) {
        return new Call<>(request, version, EndTxnResponseData::new, EndTxnResponseData::errorCode, onSuccess);
    }

    /** Aborts with a new epoch, so that a batch with an unknown outcome cannot join the next transaction. */
    private void abandonTransaction() {
        if (application.usesNewProtocol) {
            end(false);
        } else {
            init();
        }
    }

    /** A request, which is retried until it succeeds or gets an error that is not retriable. */
    private final class Call<R extends ApiMessage> {
        private final ApiMessage request;
        private final int version;
        private final Supplier<R> newResponse;
        private final Function<R, Short> errorOf;
        private final Consumer<R> onSuccess;
        private final Transaction owner = transaction;
        private final boolean isEnd;
        private final boolean isFencing;
        private final boolean isAdding;

        /** Only the response to the last attempt counts. */
        private int attemptCount;

        private boolean isWaiting;

        Call(
                ApiMessage request,
                int version,
                Supplier<R> newResponse,
                Function<R, Short> errorOf,
                Consumer<R> onSuccess) {
            this.request = request;
            this.version = version;
            this.newResponse = newResponse;
            this.errorOf = errorOf;
            this.onSuccess = onSuccess;
            this.isEnd = request instanceof EndTxnRequestData;
            this.isFencing = request instanceof InitProducerIdRequestData init && init.producerId() < 0;
            this.isAdding =
                    request instanceof AddPartitionsToTxnRequestData || request instanceof AddOffsetsToTxnRequestData;
        }

        void send() {
            int attempt = ++attemptCount;
            isWaiting = true;
            if (isEnd && attempt > 1) {
                checker().count("repeated EndTxn");
            }
            if (isFencing) {
                ownFencingRequestCount = application.fencingRequestCount + 1;
            }
            int fate = random.nextInt(isEnd ? 8 : 30);
            // In the old protocol, a delayed request that begins or stages would join the next transaction, as in
            // Kafka.
            boolean mayBeDelayed =
                    application.usesNewProtocol || !(isAdding || request instanceof TxnOffsetCommitRequestData);
            boolean awaitsResponse = false;
            if (fate == 0 && mayBeDelayed) {
                sendDelayed();
            } else if (fate == 1) {
                connect(0).ifPresent(socket -> socket.call(request, version, newResponse.get(), lost -> {}));
            } else {
                awaitsResponse = sendAndAwait(attempt);
            }
            schedule(awaitsResponse ? KafkaSocket.TIMEOUT_NANOS : backoffNanos(), () -> {
                if (takeTurn(attempt)) {
                    retry();
                }
            });
        }

        private long backoffNanos() {
            return 20 * VirtualTime.MILLI + random.nextLong(BACKOFF_NANOS_MAX);
        }

        private boolean sendAndAwait(int attempt) {
            Optional<KafkaSocket> socket = connect(0);
            int connection = connectionCount;
            socket.ifPresent(open -> open.call(
                    request,
                    version,
                    newResponse.get(),
                    response -> schedule(0, () -> {
                        if (takeTurn(attempt)) {
                            onResponse(response, open.process(), connection);
                        }
                    })));
            return socket.isPresent();
        }

        /** The request is delayed on its connection, or in a proxy that connects later. */
        private void sendDelayed() {
            checker().count(isEnd ? "delayed EndTxn" : "other delayed requests");
            long delayNanos = random.nextLong(NETWORK_DELAY_NANOS_MAX);
            Consumer<KafkaSocket> write = socket -> socket.call(request, version, newResponse.get(), late -> {});
            if (random.nextInt(4) == 0) {
                simulation.time().schedule(delayNanos, () -> connect(0).ifPresent(write));
            } else {
                connect(delayNanos).ifPresent(write);
            }
        }

        private Optional<KafkaSocket> connect(long delayNanos) {
            int connection = ++connectionCount;
            Optional<KafkaSocket> socket = KafkaSocket.toPresumedLeader(simulation, delayNanos, random);
            socket.ifPresent(open -> open.onArrival(() -> onArrival(open.process(), connection)));
            return socket;
        }

        /** A broker recognizes a delayed EndTxn of the old protocol only by a newer connection that it has seen itself. */
        private void onArrival(BrokerProcess process, int connection) {
            if (isFencing) {
                application.fencingRequestCount++;
            }
            if (request instanceof EndTxnRequestData end
                    && !application.usesNewProtocol
                    && inTransaction
                    && !owner.equals(transaction)
                    && end.producerEpoch() == epoch
                    && addingConnections.getOrDefault(process, 0) < connection) {
                checker().onExposedToDelayedEnd(transaction);
            }
        }

        /** Returns true for the first of an attempt's response and timeout. */
        private boolean takeTurn(int attempt) {
            boolean isFirst = isWaiting && attempt == attemptCount;
            isWaiting &= !isFirst;
            return isFirst;
        }

        private void retry() {
            if (request instanceof ProduceRequestData && random.nextInt(8) == 0) {
                abandonTransaction();
            } else {
                send();
            }
        }

        private void onResponse(R response, BrokerProcess process, int connection) {
            Errors error = Errors.forCode(errorOf.apply(response));
            boolean isCommit = request instanceof EndTxnRequestData end && end.committed();
            if (error == Errors.NONE) {
                if (isAdding) {
                    addingConnections.put(process, connection);
                }
                onSuccess.accept(response);
            } else if (error.exception() instanceof RetriableException) {
                schedule(backoffNanos(), this::retry);
            } else if (error == Errors.INVALID_PRODUCER_EPOCH) {
                // Only EndTxn has another error for a fenced producer.
                if (isEnd) {
                    checker().onOutcomeReported(transaction, false);
                }
                abandonTransaction();
            } else if (error == Errors.PRODUCER_FENCED && application.fencingRequestCount > ownFencingRequestCount) {
                // An earlier attempt may have committed before the producer was fenced.
                if (inTransaction && !(isCommit && attemptCount > 1)) {
                    checker().onOutcomeReported(transaction, false);
                }
                checker().count("fenced producers");
                stop("is fenced");
            } else {
                checker().onFatalError(transaction, error.name());
                stop("fails with " + error);
            }
        }
    }
}
