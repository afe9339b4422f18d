package io.argosy.broker.leader.group.kafka;

import static io.argosy.broker.state.directory.BrokerGroupDirectory.NO_EPOCH;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.GroupError.Reason;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import io.argosy.wire.access.AccessPermission.Action;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The consumer groups that this leader coordinates in its current term and epoch. Event loop only, unless noted. */
final class ActiveGroups {
    private static final long COPY_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    final UndoneMemberTracker undoneMembers = new UndoneMemberTracker();

    final ShareMembers shareMembers;
    private final LocalOffsetService local;
    private final ProgressLog progress;
    private final LeaseContext context;
    private final GroupOffsets groupOffsets;
    private final KafkaMembership members;
    private final Map<String, KafkaGroup<?>> groups;
    private final OffsetCopyTable copyTable;

    /** The coordinator epoch whose members are loaded. */
    private long epoch = NO_EPOCH;

    private @Nullable OffsetForwarder forwarder;
    private long memberCount;

    ActiveGroups(LocalOffsetService local, OffsetCopyTable copyTable) {
        this.local = local;
        this.progress = local.progress();
        this.context = progress.context();
        this.groupOffsets = local.groupOffsets();
        this.members = local.members();
        this.groups = members.groups;
        this.copyTable = copyTable;
        this.shareMembers = new ShareMembers(memory());
    }

    long epoch() {
        return epoch;
    }

    /** Returns a number that no leader has returned before. */
    long nextMemberNumber() {
        return (members.term << 32) + ++memberCount;
    }

    /** Loads or discards the members if the leadership has changed. */
    void syncLeadership() {
        LeadershipView.View view = context.leadership().view();
        long current = view.isLeader() ? view.term() : KafkaMembership.NOT_LEADING;
        long currentEpoch = view.isLeader() ? coordinatorEpoch() : NO_EPOCH;
        if (current == members.term && currentEpoch == epoch) {
            return;
        }
        members.clear();
        shareMembers.clear();
        forwarder = null;
        epoch = currentEpoch;
        if (view.isLeader() && current != members.term) {
            local.registry().onElected();
        }
        if (epoch != NO_EPOCH) {
            members.reservations.onCoordinating(current);
            // Sessions must expire even if no member ever contacts this leader.
            context.groupTable().groups().stream()
                    .filter(name ->
                            !context.groupTable().generation(name).members().isEmpty())
                    .forEach(name -> groups.put(name, load(name)));
        }
        members.term = current;
    }

    /** The epoch of a restored directory is about to end, and its members with it. Thread-safe. */
    long coordinatorEpoch() {
        return cluster().filter(BrokerGroupCluster::hasRestoredDirectory).isPresent()
                ? NO_EPOCH
                : context.groupTable().coordinatorEpoch();
    }

    Optional<BrokerGroupCluster> cluster() {
        return groupOffsets.cluster().get();
    }

    /** Returns empty if there is no other broker group. */
    Optional<OffsetForwarder> forwarder() {
        BrokerGroupCluster others = cluster().orElse(null);
        if (forwarder == null && others != null && epoch != NO_EPOCH && !others.isAlone()) {
            forwarder =
                    others.ownUuid().map(uuid -> startForwarder(others, uuid)).orElse(null);
        }
        if (forwarder != null && forwarder.hasNewHostLeader()) {
            // A host keeps only the members that the first batch confirms.
            forwarder.syncMembers(groups.keySet());
        }
        return Optional.ofNullable(forwarder);
    }

    private OffsetForwarder startForwarder(BrokerGroupCluster others, UUID ownUuid) {
        var stamp = new ForwardedBatch.Stamp(ownUuid, epoch, members.term, 0);
        var remover = new MemberRemover(groups, undoneMembers, progress.loop()::nanoTime);
        var started =
                new OffsetForwarder(new OffsetCopyContext(stamp, others, progress, copyTable, remover), groupOffsets);
        progress.loop().execute(() -> pollCopies(started));
        return started;
    }

    /** Repeats itself until the term or the epoch of the forwarder ends. */
    private void pollCopies(OffsetForwarder polled) {
        syncLeadership();
        if (forwarder().equals(Optional.of(polled))) {
            progress.loop().scheduleAt(progress.loop().nanoTime() + COPY_POLL_NANOS, () -> pollCopies(polled));
            polled.copies().poll();
        }
    }

    /** Runs the action on the event loop if this leader coordinates, and the caller may use the consumer group. Thread-safe. */
    void serve(Caller caller, String name, GroupCompletion<?> completion, Consumer<KafkaGroup<?>> action) {
        serve(caller, Action.SUBSCRIBE, name, completion, action);
    }

    void serve(
            Caller caller, Action needed, String name, GroupCompletion<?> completion, Consumer<KafkaGroup<?>> action) {
        progress.runAsLeader(completion, () -> {
            syncLeadership();
            if (epoch == NO_EPOCH) {
                completion.notLeader();
                return;
            }
            try {
                groupOffsets.authorize(caller, needed, name);
                action.accept(groups.computeIfAbsent(name, this::load));
            } catch (BrokerError error) {
                completion.reject(error);
            } catch (GroupError error) {
                // A deposed leader must not make a valid member give up its queues.
                progress.runAfterLeadershipConfirmed(completion, () -> completion.reject(error));
            }
            discardIfIdle(name);
        });
    }

    /** Records a member that a restore or the offset copy has removed, and rejects its later requests without a generation. */
    void checkUndoneMember(Caller caller, Membership claimed, KafkaGroup<?> group) {
        // The restore of another broker group raises the coordinator epoch.
        boolean mayBeRestored = epoch != BrokerGroupDirectory.FIRST_EPOCH
                || groupOffsets.restorePoints().firstIndexAfter(0).isPresent();
        if (!mayBeRestored && forwarder == null) {
            return;
        }
        long nowNanos = progress.loop().nanoTime();
        boolean isUnknown = !group.members.containsKey(claimed.member().memberId());
        if ((mayBeRestored && group.mayBeUndone(claimed))
                || (isUnknown && undoneMembers.wasRemoved(caller, claimed, nowNanos))) {
            undoneMembers.add(caller, claimed.group(), nowNanos);
        } else if (claimed.generation() < 0 && undoneMembers.contains(caller, claimed.group(), nowNanos)) {
            throw group.unknownMember();
        }
    }

    private KafkaGroup<?> load(String name) {
        GroupGeneration stored = context.groupTable().generation(name);
        return stored.isAssignedByBroker() ? newReconcilingGroup(name, stored) : newRebalancingGroup(name, stored);
    }

    RebalancingGroup newRebalancingGroup(String name, GroupGeneration stored) {
        return new RebalancingGroup(name, stored, progress.loop(), memory(), environmentOf(name));
    }

    ReconcilingGroup newReconcilingGroup(String name, GroupGeneration stored) {
        var topics = new ClusterTopics(name, context, local, this::forwarder);
        return new ReconcilingGroup(name, stored, progress.loop(), memory(), environmentOf(name), topics);
    }

    private GroupEnvironment environmentOf(String name) {
        return new GroupEnvironment(name, this, members, progress);
    }

    private LeaderMemoryBudget.Account memory() {
        return context.memory().accountFor(LeaderMemoryBudget.Category.SUBSCRIPTIONS);
    }

    void discardIfIdle(String name) {
        KafkaGroup<?> group = groups.get(name);
        if (group != null && group.isIdle()) {
            groups.remove(name);
            group.close();
        }
    }

    /** Changes the protocol of a consumer group for a member that joins, unless the other protocol has members. */
    <G extends KafkaGroup<?>> G switchTo(
            Class<G> protocol, KafkaGroup<?> current, BiFunction<String, GroupGeneration, G> factory) {
        if (protocol.isInstance(current)) {
            return protocol.cast(current);
        }
        if (!current.isIdle()) {
            throw current.error(
                    Reason.OTHER_PROTOCOL,
                    "has members with another group.protocol: this consumer waits until they have left");
        }
        current.close();
        G next = factory.apply(current.name, current.description().emptied());
        groups.put(current.name, next);
        return next;
    }
}
