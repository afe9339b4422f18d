package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.OffsetPage;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.broker.state.transaction.TransactionOutcome;
import io.argosy.wire.access.AccessPermission.Action;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Executes the batches of a coordinator in another broker group. Event loop only. */
final class OffsetHost {

    private final LocalOffsetService local;
    private final KafkaMembership members;
    private final ShareHost shareHost;
    private Stamp latest = new Stamp(new UUID(0, 0), BrokerGroupDirectory.NO_EPOCH, 0, 0);

    /** Completes when all offsets that were received for branches are applied. */
    private CompletableFuture<?> staged = CompletableFuture.completedFuture(null);

    volatile Function<BranchCommand, CompletableFuture<?>> joiner = CompletableFuture::completedFuture;

    OffsetHost(LocalOffsetService local, KafkaMembership members, ShareHost shareHost) {
        this.shareHost = shareHost;
        this.local = local;
        this.members = members;
    }

    /** Fails if a later batch may have been executed: a delayed commit must not follow a successor's lookup or commit. */
    CompletableFuture<List<Result>> execute(ForwardedBatch batch, long term, BrokerGroupCluster cluster) {
        Stamp stamp = batch.stamp();
        if (!cluster.ownUuid().equals(Optional.of(batch.host()))
                || batch.hostTerm() != term
                || cluster.stored().coordinatorEpochOf(stamp.coordinator()) != stamp.epoch()
                || !stamp.isAfter(latest)) {
            return CompletableFuture.failedFuture(BrokerError.retryLater("the batch is outdated"));
        }
        boolean isNewCoordinator = Stamp.BY_SENDER.compare(stamp, latest) != 0;
        members.reservations.onContact(isNewCoordinator);
        if (isNewCoordinator) {
            members.retainHosted(batch.operations().stream()
                    .filter(operation -> operation.kind() == Kind.SET_MEMBERS)
                    .map(Operation::group)
                    .collect(Collectors.toSet()));
        }
        latest = stamp;
        List<CompletableFuture<Result>> results =
                batch.operations().stream().map(this::tryExecute).toList();
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
    }

    private CompletableFuture<Result> tryExecute(Operation operation) {
        try {
            return executeOperation(operation);
        } catch (BrokerError error) {
            return CompletableFuture.completedFuture(Result.rejected(error));
        } catch (GroupError error) {
            return CompletableFuture.completedFuture(Result.ofConflict(error.text()));
        }
    }

    private CompletableFuture<Result> executeOperation(Operation operation) {
        Caller caller = operation.caller();
        String group = operation.group();
        Set<PartitionName> queues = operation.queues().keySet();
        if (operation.kind() != Kind.SET_MEMBERS && operation.kind() != Kind.COPY) {
            GroupOffsets offsets = local.groupOffsets();
            offsets.authorize(
                    caller,
                    operation.kind().isLookup() ? offsets.lookupAction(caller, group) : Action.SUBSCRIBE,
                    group);
        }
        switch (operation.kind()) {
            case ADMIT ->
                local.admitTopics(
                        caller, group, queues.stream().map(PartitionName::topic).toList());
            case SET_MEMBERS -> setMembers(group, operation.members());
            case COMMIT -> {
                var completion = ResultCompletion.ofCommit();
                local.commit(caller, group, Optional.empty(), operation.queues(), operation.topicUuids(), completion);
                return completion.result();
            }
            case STAGE -> {
                return stage(operation, operation.join().orElseThrow());
            }
            case LOOK_UP, LOOK_UP_ALL -> {
                var completion = ResultCompletion.ofLookup();
                Runnable lookUp = () -> local.lookUp(
                        caller,
                        group,
                        operation.kind() == Kind.LOOK_UP ? Optional.of(queues) : Optional.empty(),
                        completion);
                afterStaging(completion, lookUp);
                return completion.result();
            }
            case SHARE_CHECK, SHARE_START -> {
                return shareHost.execute(operation);
            }
            case SHARE_END -> local.registry().setShareGroup(caller, group, false);
            case CHANGE_NOTICE -> throw BrokerError.retryLater("this broker group is not the coordinator");
            case COPY -> {
                var completion = new ResultCompletion<OffsetPage>(new CompletableFuture<>(), Result::of);
                afterStaging(completion, () -> local.readPage(group, completion));
                return completion.result();
            }
        }
        return CompletableFuture.completedFuture(Result.EMPTY);
    }

    /** The next owner of a partition must see the offset that its former owner has staged. */
    private void afterStaging(PendingRequest request, Runnable read) {
        if (staged.isDone()) {
            read.run();
        } else {
            var _ = staged.thenRun(() -> local.progress().runAsLeader(request, read));
        }
    }

    /** After a join, the coordinator must check the member again, because a lookup may have come between. */
    private CompletableFuture<Result> stage(Operation operation, BranchCommand join) {
        if (!local.groupOffsets().transactions().branches().isWritable(join)) {
            return joiner.apply(join).thenApply(status -> Result.rejected(notStaged()));
        }
        var completion = ResultCompletion.ofCommit();
        LeaseContext context = local.progress().context();
        local.stage(
                operation.caller(),
                operation.group(),
                Optional.empty(),
                operation.queues(),
                completion,
                commit -> context.proposer()
                        .propose(
                                join.toStage(context.clock().millis(), commit.offsets()),
                                BranchOutcome.class,
                                outcome -> {
                                    if (outcome instanceof CommandProposer.Outcome.Done<BranchOutcome> done
                                            && done.result().status() == TransactionOutcome.Status.DONE) {
                                        completion.complete(commit.errors());
                                    } else {
                                        completion.reject(notStaged());
                                    }
                                }));
        staged = CompletableFuture.allOf(staged, completion.result());
        return completion.result();
    }

    private static BrokerError notStaged() {
        return BrokerError.retryLater("the broker group of a partition cannot add offsets to the transaction now");
    }

    /** Stores the members with their admitted topics. Then throws if there are others, so that the coordinator repeats them. */
    private void setMembers(String group, GroupGeneration generation) {
        Map<String, Set<String>> checkedByUser = new HashMap<>();
        Set<String> admitted = new HashSet<>(members.topicsOf(group));
        Optional<String> conflict = Optional.empty();
        for (Member member : generation.members()) {
            Set<String> checked = checkedByUser.computeIfAbsent(member.profile().user(), user -> new HashSet<>());
            List<String> topics =
                    member.profile().topics().stream().filter(checked::add).toList();
            Map<String, String> rejected =
                    local.admitTopicsWherePossible(SubscriptionResolver.callerOf(member), group, topics);
            topics.stream().filter(topic -> !rejected.containsKey(topic)).forEach(admitted::add);
            conflict = conflict.or(() -> rejected.values().stream().findFirst());
        }
        List<Member> kept = admitted.isEmpty()
                ? List.of()
                : generation.members().stream()
                        .map(member -> member.copyWith(admitted::contains, member.assignment()))
                        .toList();
        members.setHosted(group, generation.copyWith(kept));
        if (conflict.isPresent()) {
            throw new GroupError(GroupError.Reason.INCOMPATIBLE_PROTOCOL, conflict.get());
        }
    }
}
