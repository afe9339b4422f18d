package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.OutageCluster.HOSTS;
import static io.argosy.broker.simulation.cluster.OutageCluster.PARTITIONS;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.GroupCoordinatorApi.MemberName;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupCoordinatorApi.PartitionId;
import io.argosy.broker.api.GroupCoordinatorApi.ReconcileResult;
import io.argosy.broker.api.GroupCoordinatorApi.SyncResult;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * An application with its own consumer group. One instance at a time reads all partitions that it gets, and commits all of them together, as
 * {@code commitSync()} does. Without an offset, it starts at the end of a partition.
 */
final class OutageApplication {

    private static final int REQUEST_TIMEOUT_MILLIS = 5000;
    private static final long NO_OFFSET = -1;

    enum Kind {
        CLASSIC,
        CONSUMER_PROTOCOL,
        /** Uses {@code assign()}. */
        WITHOUT_MEMBERSHIP,
        TRANSACTIONAL,
        /** Is a member, but its producer does not name it. */
        TRANSACTIONAL_WITHOUT_GENERATION;

        /** Returns whether the application may get a wrong offset from the copy. The others must never repeat a committed record. */
        boolean isOrdinaryMember() {
            return this == CLASSIC || this == CONSUMER_PROTOCOL;
        }

        boolean isTransactional() {
            return this == TRANSACTIONAL || this == TRANSACTIONAL_WITHOUT_GENERATION;
        }
    }

    /** The progress of the application in one partition. */
    static final class Progress {

        final BitSet processed = new BitSet();

        /** The highest offset whose commit was acknowledged, and that nothing may undo. */
        long acknowledged = NO_OFFSET;

        /** The offset in the host's state. */
        long stored = NO_OFFSET;

        /** Whether a commit was ever acknowledged, or the offset was set from outside. */
        boolean hasPromisedOffset;

        /** Whether the application has started at the end, as it would have if its unacknowledged first commit had been lost. */
        boolean hasMissedFirstCommit;

        /** False from the replacement of the host until it has the partition. The copy of its predecessor can still accept commits. */
        boolean exists = true;

        /** Rises when a restore or a replacement reuses the partition's offsets. Commits have it as their metadata. */
        int history;

        boolean isOfThisHistory(CommittedOffset commit) {
            return commit.metadata().equals(Integer.toString(history));
        }

        boolean wouldSkip(CommittedOffset commit) {
            return stored != NO_OFFSET && processed.nextClearBit((int) stored) < commit.offset();
        }

        /** Records that the host's offset was changed from outside, so that the records after it must be read again. */
        void rewindTo(Optional<Long> offset) {
            stored = offset.orElse(NO_OFFSET);
            acknowledged = NO_OFFSET;
            hasPromisedOffset = offset.isPresent();
            hasMissedFirstCommit = false;
            processed.clear((int) Math.max(0, stored), Integer.MAX_VALUE);
        }
    }

    final Kind kind;
    final String group;
    final List<Progress> partitions =
            PARTITIONS.stream().map(any -> new Progress()).toList();

    long lastCommitMillis;

    /** The time of the last commit that covered all partitions. */
    long lastFullCommitMillis;

    /** Whether the operator keeps the application stopped. */
    boolean isSuspended;

    private final OutageSimulation simulation;
    private final SimulatedCluster world;
    private Optional<Instance> running = Optional.empty();

    OutageApplication(OutageSimulation simulation, Kind kind) {
        this.simulation = simulation;
        this.world = simulation.world;
        this.kind = kind;
        this.group = kind.name();
    }

    boolean isRunning() {
        return running.isPresent();
    }

    void stop() {
        running = Optional.empty();
    }

    /** Starts an instance, which replaces any other. */
    void start() {
        if (isSuspended) {
            return;
        }
        Instance instance = new Instance();
        running = Optional.of(instance);
        instance.join();
    }

    private final class Instance {

        private final SimulatedConsumer consumer =
                new SimulatedConsumer(group, OutageCluster.TOPIC, simulation.coordinator());
        private final SimulatedProducer producer = new SimulatedProducer(world, group, /* newProtocol= */ true);
        private final Map<PartitionName, CommittedOffset> positions = new LinkedHashMap<>();
        private List<PartitionName> assigned = PARTITIONS;

        void join() {
            consumer.forgetMembership();
            switch (kind) {
                case CLASSIC -> {
                    consumer.ownAssignment = SimulatedConsumer.encodeAssignment(PARTITIONS, ByteString.EMPTY);
                    call(SimulatedConsumer::joinAndSync, this::onSynced, this::join);
                }
                case CONSUMER_PROTOCOL -> awaitAssignment();
                case WITHOUT_MEMBERSHIP -> {
                    consumer.membership = nonMember();
                    lookUp();
                }
                case TRANSACTIONAL, TRANSACTIONAL_WITHOUT_GENERATION ->
                    callProducer(
                            producer::init, () -> call(SimulatedConsumer::joinAndSync, joined -> lookUp(), this::join));
            }
        }

        private void awaitAssignment() {
            call(
                    member -> member.heartbeat(false),
                    result -> {
                        adopt(result);
                        if (consumer.owned.isEmpty()) {
                            awaitAssignment();
                        } else {
                            heartbeatThen(this::lookUp);
                        }
                    },
                    this::awaitAssignment);
        }

        private void onSynced(SyncResult result) {
            assigned = SimulatedConsumer.partitionsOf(result);
            lookUp();
        }

        private void adopt(ReconcileResult result) {
            consumer.owned = result.assignment().orElseThrow().stream()
                    .map(partition -> new PartitionId(partition.topic().id(), partition.index()))
                    .collect(Collectors.toSet());
            assigned = consumer.owned.stream()
                    .map(PartitionId::index)
                    .sorted()
                    .map(PARTITIONS::get)
                    .toList();
        }

        private Membership nonMember() {
            return new Membership(group, new MemberName("", ""), -1);
        }

        private void lookUp() {
            List<Long> acknowledged =
                    partitions.stream().map(progress -> progress.acknowledged).toList();
            call(
                    member -> member.fetch(Optional.of(assigned)),
                    found -> {
                        if (!found.errorsByTopic().isEmpty()
                                || !found.unstable().isEmpty()) {
                            repeatLookup();
                            return;
                        }
                        for (PartitionName partition : assigned) {
                            Progress progress = partitions.get(partition.index());
                            long offset = found.offsets()
                                    .getOrDefault(partition, new CommittedOffset(NO_OFFSET, ""))
                                    .offset();
                            simulation.check(
                                    kind.isOrdinaryMember()
                                            || offset
                                                    >= Math.min(
                                                            progress.acknowledged, acknowledged.get(partition.index())),
                                    "committed records are repeated",
                                    group + " resumes " + partition + " at " + offset);
                            progress.hasMissedFirstCommit |= kind == Kind.WITHOUT_MEMBERSHIP
                                    && offset == NO_OFFSET
                                    && progress.stored != NO_OFFSET
                                    && !progress.hasPromisedOffset;
                            positions.put(
                                    partition,
                                    new CommittedOffset(
                                            offset == NO_OFFSET ? endOffset() : offset,
                                            Integer.toString(progress.history)));
                        }
                        process();
                    },
                    this::lookUp);
        }

        /** A classic lookup does not name its member, so only a heartbeat can tell a waiting member to join again. */
        private void repeatLookup() {
            if (kind == Kind.CLASSIC) {
                call(SimulatedConsumer::classicHeartbeat, result -> lookUp(), this::lookUp);
            } else {
                heartbeatThen(this::lookUp);
            }
        }

        private long endOffset() {
            return world.millis() / 100;
        }

        /** An isolated host still serves its clients. */
        private void process() {
            positions.replaceAll((partition, position) -> {
                if (!world.leaders.containsKey(HOSTS.get(partition.index()))) {
                    return position;
                }
                long next = Math.min(endOffset(), position.offset() + world.random.nextInt(10));
                partitions.get(partition.index()).processed.set((int) position.offset(), (int) next);
                return new CommittedOffset(next, position.metadata());
            });
            heartbeatThen(this::commit);
        }

        private void heartbeatThen(Runnable next) {
            if (kind == Kind.CONSUMER_PROTOCOL) {
                call(member -> member.heartbeat(false), result -> onHeartbeat(result, next), next);
            } else if (assigned.size() < PARTITIONS.size()) {
                call(SimulatedConsumer::classicHeartbeat, result -> next.run(), next);
            } else {
                next.run();
            }
        }

        private void onHeartbeat(ReconcileResult result, Runnable next) {
            if (result.assignment().orElseThrow().size() > assigned.size()) {
                adopt(result);
                lookUp();
            } else {
                next.run();
            }
        }

        private void commit() {
            Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>(positions);
            if (kind.isTransactional()) {
                Membership member = kind == Kind.TRANSACTIONAL ? consumer.membership : nonMember();
                callProducer(
                        leader -> producer.stage(leader, member, offsets),
                        () -> callProducer(leader -> producer.end(leader, true), () -> onCommitted(offsets)));
                return;
            }
            Runnable retry = () -> heartbeatThen(this::commit);
            call(
                    member -> member.commit(offsets),
                    errors -> {
                        if (errors.isEmpty()) {
                            onCommitted(offsets);
                        } else {
                            retry.run();
                        }
                    },
                    retry);
        }

        private void onCommitted(Map<PartitionName, CommittedOffset> offsets) {
            lastCommitMillis = world.millis();
            if (offsets.size() == PARTITIONS.size()) {
                lastFullCommitMillis = lastCommitMillis;
            }
            offsets.forEach((partition, offset) -> {
                Progress progress = partitions.get(partition.index());
                // A commit that follows a wrong offset from the copy must be dropped.
                if (progress.exists && progress.isOfThisHistory(offset) && !progress.wouldSkip(offset)) {
                    progress.acknowledged = Math.max(progress.acknowledged, offset.offset());
                    progress.hasPromisedOffset = true;
                }
            });
            process();
        }

        /** Repeats a step while it is pending, and restarts the application after an error. */
        private void callProducer(Function<SimulatedLeader, CompletableFuture<Status>> step, Runnable next) {
            Runnable retry = () -> callProducer(step, next);
            call(
                    member -> step.apply(member.coordinator),
                    status -> {
                        switch (status) {
                            case DONE -> next.run();
                            case PENDING -> retry.run();
                            default -> start();
                        }
                    },
                    retry);
        }

        private <R> void call(
                Function<SimulatedConsumer, CompletableFuture<R>> request, Consumer<R> onResponse, Runnable retry) {
            afterIfRunning(100 + world.random.nextInt(900), () -> {
                consumer.coordinator = simulation.coordinator();
                CompletableFuture<R> response = request.apply(consumer).copy();
                world.after(REQUEST_TIMEOUT_MILLIS, () -> response.cancel(false));
                var _ = response.whenComplete((result, failure) -> afterIfRunning(0, () -> {
                    if (failure == null) {
                        onResponse.accept(result);
                    } else if (response.isCancelled()) {
                        retry.run();
                    } else if (failure.getCause() instanceof GroupError error
                            && error.reason() != GroupError.Reason.STALE_EPOCH) {
                        start();
                    } else {
                        SimulatedCluster.requireExpected(failure);
                        retry.run();
                    }
                }));
            });
        }

        private void afterIfRunning(int millis, Runnable action) {
            world.after(millis, () -> {
                if (running.equals(Optional.of(this))) {
                    action.run();
                }
            });
        }
    }
}
