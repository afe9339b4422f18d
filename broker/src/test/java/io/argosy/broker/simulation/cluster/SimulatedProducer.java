package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.ProducerTransactionApi.Staged;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RecordBatchPublisher;
import io.argosy.broker.simulation.cluster.SimulatedConsumer.Reply;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchOutcome;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Sends single requests of a transactional producer, as the Kafka handlers do. A retriable error or a timeout is PENDING. */
final class SimulatedProducer {
    static final int TRANSACTION_TIMEOUT_MILLIS = 8000;
    static final int REQUEST_TIMEOUT_MILLIS = 4000;

    final boolean newProtocol;
    Claim claim;
    int timeoutMillis = TRANSACTION_TIMEOUT_MILLIS;
    int lostResponsePercent;
    boolean requiresStable = true;

    private final SimulatedCluster world;
    private final Map<String, Integer> sequencesByTopic = new HashMap<>();

    /** @param newProtocol whether the producer follows KIP-890 */
    SimulatedProducer(SimulatedCluster world, String id, boolean newProtocol) {
        this.world = world;
        this.newProtocol = newProtocol;
        claim = new Claim(id, TransactionCommand.NO_PRODUCER, (short) -1);
    }

    CompletableFuture<Status> init(SimulatedLeader to) {
        return request(reply -> to.transactions.coordinator().init(CALLER, claim, timeoutMillis, reply), this::adopt);
    }

    CompletableFuture<Status> begin(SimulatedLeader to) {
        return request(
                reply -> to.transactions.coordinator().begin(CALLER, claim, Optional.empty(), reply), this::adopt);
    }

    CompletableFuture<Status> end(SimulatedLeader to, boolean commits) {
        return request(
                reply -> to.transactions.coordinator().end(CALLER, claim, commits, newProtocol, reply), this::adopt);
    }

    private Status adopt(TransactionOutcome outcome) {
        var next = new Claim(claim.transactionalId(), outcome.producerId(), outcome.epoch());
        if (outcome.status() == Status.DONE && !next.equals(claim)) {
            claim = next;
            sequencesByTopic.clear();
        }
        return outcome.status();
    }

    /** Sends a record to the leader's topic. Its timestamp is the given number. */
    CompletableFuture<Status> send(SimulatedLeader to, int number) {
        ByteBuffer batch = TestRecordBatch.withChecksum(TestRecordBatch.of()
                .producer(claim.producerId(), claim.epoch(), sequencesByTopic.getOrDefault(to.name, 0))
                .add(number, new byte[1], new byte[1])
                .bytes()
                .putShort(RecordBatch.ATTRIBUTES_POSITION, (short) RecordBatch.TRANSACTIONAL_FLAG));
        return this.<RecordBatchPublisher.Result>request(
                reply -> {
                    var _ = to.publisher
                            .joinTransaction(CALLER, claim, newProtocol)
                            .thenAccept(joined -> to.loop.execute(() -> {
                                if (joined == Status.DONE) {
                                    var writer = to.publisher.openWriter(CALLER, claim.transactionalId(), newProtocol);
                                    writer.publish(new QueueName(to.name, 0), batch, false, reply);
                                    writer.flush();
                                } else {
                                    reply.complete(new RecordBatchPublisher.Result(
                                            RecordBatchOutcome.rejected(RecordBatchOutcome.Status.NO_TRANSACTION),
                                            -1,
                                            joined,
                                            -1));
                                }
                            }));
                },
                result -> switch (result.outcome().status()) {
                    case STORED, DUPLICATE -> {
                        sequencesByTopic.merge(to.name, 1, Integer::sum);
                        yield Status.DONE;
                    }
                    case NO_TRANSACTION ->
                        result.cause() == Status.NOT_OPEN && newProtocol ? Status.PENDING : result.cause();
                    case STALE_EPOCH -> Status.FENCED;
                    default -> Status.UNKNOWN_PRODUCER;
                });
    }

    CompletableFuture<Status> stage(
            SimulatedLeader to, Membership member, Map<PartitionName, CommittedOffset> offsets) {
        return this.<Staged>request(
                reply -> to.transactions.coordinator().stageOffsets(CALLER, claim, newProtocol, member, offsets, reply),
                staged -> {
                    // Producers retry UNKNOWN_TOPIC_OR_PARTITION.
                    staged.errors().values().stream()
                            .filter(error -> error.code() != ErrorCode.TOPIC_NOT_FOUND)
                            .forEach(SimulatedProducer::requireRetriable);
                    Status status = staged.outcome().status();
                    return status == Status.DONE && !staged.errors().isEmpty() ? Status.PENDING : status;
                });
    }

    /** Replaces the values of the map by the committed offsets, if all are stable. */
    CompletableFuture<Status> lookUpStable(SimulatedLeader to, String group, Map<PartitionName, Long> offsets) {
        return this.<Offsets>request(
                reply -> to.coordinator.fetchCommitted(CALLER, group, Optional.of(offsets.keySet()), reply), found -> {
                    // A consumer resets its position if the topic is not found.
                    found.errorsByTopic().values().stream()
                            .filter(error ->
                                    error.code() != ErrorCode.TOPIC_NOT_FOUND || !world.hasForgottenBrokerGroup)
                            .forEach(SimulatedProducer::requireRetriable);
                    if ((requiresStable && !found.unstable().isEmpty())
                            || !found.errorsByTopic().isEmpty()) {
                        return Status.PENDING;
                    }
                    offsets.replaceAll((partition, old) -> found.offsets()
                            .getOrDefault(partition, new CommittedOffset(0, ""))
                            .offset());
                    return Status.DONE;
                });
    }

    private static void requireRetriable(BrokerError error) {
        if (error.code() != ErrorCode.HA_NOT_AVAILABLE && error.code() != ErrorCode.TOO_MANY_REQUESTS) {
            throw new AssertionError("a fatal error without a cause", error);
        }
    }

    /** The future fails with a {@link GroupError} if the consumer group rejects the member. */
    <R> CompletableFuture<Status> request(Consumer<Reply<R>> send, Function<R, Status> onResponse) {
        var reply = new Reply<R>();
        var status = new CompletableFuture<Status>();
        world.after(REQUEST_TIMEOUT_MILLIS, () -> {
            if (!reply.future.isDone()) {
                reply.notLeader();
            }
        });
        var _ = reply.future.whenComplete((result, failure) -> world.after(0, () -> {
            if (failure instanceof GroupError) {
                status.completeExceptionally(failure);
            } else if (failure instanceof BrokerError error) {
                requireRetriable(error);
                status.complete(Status.PENDING);
            } else {
                status.complete(
                        world.random.nextInt(100) < lostResponsePercent ? Status.PENDING : onResponse.apply(result));
            }
        }));
        send.accept(reply);
        return status;
    }
}
