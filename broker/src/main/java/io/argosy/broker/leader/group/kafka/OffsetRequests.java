package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.GroupError.Reason;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.wire.access.AccessPermission.Action;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;

/** Admits the commits and lookups of consumer groups, and passes them to this broker group and to the other hosts. Thread-safe. */
record OffsetRequests(ActiveGroups active, LocalOffsetService local) {

    void commit(
            CallContext caller,
            Membership membership,
            Map<PartitionName, CommittedOffset> offsets,
            Map<String, UUID> topicUuids,
            GroupCompletion<Map<PartitionName, BrokerError>> completion) {
        String name = membership.group();
        active.serve(caller, name, completion, group -> {
            Optional<String> memberId =
                    admitCommitter(caller, membership, group, offsets.keySet(), /* transactional= */ false);
            local.progress().chargeCommit(caller, name, local.groupOffsets().byQueue(offsets));
            active.forwarder()
                    .ifPresentOrElse(
                            hosts -> hosts.commit(
                                    caller,
                                    new Operation(
                                            Kind.COMMIT,
                                            ForwardedCaller.of(caller),
                                            name,
                                            offsets,
                                            GroupGeneration.NONE,
                                            Optional.empty(),
                                            topicUuids),
                                    (own, part) -> local.commit(caller, name, memberId, own, topicUuids, part),
                                    () -> onHostConflict(membership, offsets.keySet()),
                                    completion),
                            () -> local.commit(caller, name, memberId, offsets, topicUuids, completion));
        });
    }

    /** A classic member needs no help, because it joins again after a rejected commit. */
    private void onHostConflict(Membership membership, Set<PartitionName> queues) {
        if (local.members().groups.get(membership.group()) instanceof ReconcilingGroup group) {
            group.onHostConflict(membership.member().memberId(), queues);
        }
    }

    void stage(
            Caller caller,
            Membership membership,
            Map<PartitionName, CommittedOffset> offsets,
            BranchCommand join,
            BiConsumer<GroupOffsets.CheckedCommit, Completion<Map<PartitionName, BrokerError>>> action,
            GroupCompletion<Map<PartitionName, BrokerError>> completion) {
        String name = membership.group();
        active.serve(caller, name, completion, group -> {
            Optional<String> memberId =
                    admitCommitter(caller, membership, group, offsets.keySet(), /* transactional= */ true);
            BiConsumer<Map<PartitionName, CommittedOffset>, Completion<Map<PartitionName, BrokerError>>> here =
                    (own, part) ->
                            local.stage(caller, name, memberId, own, part, commit -> action.accept(commit, part));
            active.forwarder()
                    .ifPresentOrElse(
                            hosts -> hosts.commit(
                                    caller,
                                    new Operation(
                                            Kind.STAGE,
                                            ForwardedCaller.of(caller),
                                            name,
                                            offsets,
                                            GroupGeneration.NONE,
                                            Optional.of(join),
                                            Map.of()),
                                    here,
                                    () -> onHostConflict(membership, offsets.keySet()),
                                    completion),
                            () -> here.accept(offsets, completion));
        });
    }

    /** Throws unless the caller may commit, and returns the name under which it is listed if it is a member. */
    private Optional<String> admitCommitter(
            Caller caller, Membership claimed, KafkaGroup<?> group, Set<PartitionName> queues, boolean transactional) {
        if (active.shareMembers.hasMembers(group.name)) {
            throw group.error(Reason.UNKNOWN_MEMBER, "has share consumers, which commit no offsets: stop them first");
        }
        active.checkUndoneMember(caller, claimed, group);
        KafkaGroup.Session session =
                group.admitCommit(claimed, queues, transactional).orElse(null);
        // Java repeats a commit of undone offsets once it has joined again, and these offsets have no leader epoch.
        if (session instanceof ReconcilingSession joined
                && !joined.hasStarted
                && active.undoneMembers.contains(
                        caller, claimed.group(), local.progress().loop().nanoTime())) {
            throw group.unknownMember();
        }
        return Optional.ofNullable(session).map(member -> KafkaMembership.listedIdOf(member.toMember()));
    }

    void lookUp(
            CallContext caller, String name, Optional<Set<PartitionName>> queues, GroupCompletion<Offsets> completion) {
        Action needed = local.groupOffsets().lookupAction(caller, name);
        BrokerGroupCluster others = active.cluster().orElse(null);
        if (others == null || others.isAlone()) {
            active.serve(caller, needed, name, completion, group -> local.lookUp(caller, name, queues, completion));
            return;
        }
        BiConsumer<Optional<Set<PartitionName>>, Completion<Offsets>> here =
                (own, part) -> local.lookUp(caller, name, own, part);
        var _ = others.survey()
                .thenAccept(view -> active.serve(
                        caller,
                        needed,
                        name,
                        completion,
                        group -> active.forwarder()
                                .ifPresentOrElse(
                                        hosts -> hosts.lookUp(view, caller, name, queues, here, completion),
                                        completion::notLeader)));
    }
}
