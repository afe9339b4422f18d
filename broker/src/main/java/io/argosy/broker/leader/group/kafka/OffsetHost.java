package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.session.ClientDescription.DepartureKind;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.wire.access.AccessPermission.Action;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Executes the batches of a coordinator in another broker group, and keeps a copy of the members that read this broker group's
 * topics. The coordinator's memory budget bounds that copy. Event loop only, unless noted.
 */
final class OffsetHost {

    private record Members(GroupGeneration generation, Set<String> topics) {}

    private static final Members NO_MEMBERS = new Members(GroupGeneration.NONE, Set.of());

    private final GroupCoordinator local;
    private final ClientRegistry clients;
    private final Map<String, Members> groups = new ConcurrentHashMap<>();
    private Stamp latest = new Stamp(new UUID(0, 0), BrokerGroupDirectory.NO_EPOCH, 0, 0);

    OffsetHost(GroupCoordinator local, ClientRegistry clients) {
        this.local = local;
        this.clients = clients;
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
        if (Stamp.BY_SENDER.compare(stamp, latest) != 0) {
            // Members that were admitted again would lose their topics to later consumers of another protocol.
            retainOnly(batch.operations().stream()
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
            return CompletableFuture.completedFuture(
                    new Result(Map.of(), Map.of(), Optional.empty(), Optional.of(error.text())));
        }
    }

    private CompletableFuture<Result> executeOperation(Operation operation) {
        Caller caller = operation.caller();
        String group = operation.group();
        Set<QueueName> queues = operation.queues().keySet();
        if (operation.kind() != Kind.SET_MEMBERS) {
            local.authorize(
                    caller, operation.kind().isLookup() ? local.lookupAction(caller, group) : Action.SUBSCRIBE, group);
        }
        switch (operation.kind()) {
            case ADMIT ->
                local.admitTopics(
                        caller, group, queues.stream().map(QueueName::topic).toList());
            case SET_MEMBERS -> setMembers(group, operation.members());
            case COMMIT -> {
                var completion = ResultCompletion.ofCommit();
                local.commitHere(caller, group, Optional.empty(), operation.queues(), completion);
                return completion.result();
            }
            case LOOK_UP, LOOK_UP_ALL -> {
                var completion = ResultCompletion.ofLookup(unstable -> {});
                local.lookUpHere(
                        caller,
                        group,
                        operation.kind() == Kind.LOOK_UP ? Optional.of(queues) : Optional.empty(),
                        completion);
                return completion.result();
            }
        }
        return CompletableFuture.completedFuture(Result.EMPTY);
    }

    private void setMembers(String group, GroupGeneration generation) {
        Set<String> topics = new TreeSet<>();
        for (Member member : generation.members()) {
            var caller = new ForwardedCaller(
                    member.profile().user(), member.id(), member.profile().address());
            local.admitTopics(
                    caller,
                    group,
                    member.profile().topics().stream().filter(topics::add).toList());
        }
        Set<String> staying =
                generation.members().stream().map(GroupCoordinator::keyOf).collect(Collectors.toSet());
        generation(group).members().stream()
                .map(GroupCoordinator::keyOf)
                .filter(key -> !staying.contains(key))
                .forEach(key -> clients.removeKafkaMember(key, DepartureKind.NONE));
        groups.compute(group, (same, before) -> staying.isEmpty() ? null : new Members(generation, topics));
        generation.members().forEach(member -> local.register(group, member));
        local.protectUnreadMessages(group);
    }

    void clear() {
        retainOnly(Set.of());
    }

    private void retainOnly(Set<String> kept) {
        groups.keySet().stream()
                .filter(group -> !kept.contains(group))
                .forEach(group -> setMembers(group, GroupGeneration.NONE));
    }

    Set<String> groups() {
        return groups.keySet();
    }

    /** Thread-safe. */
    GroupGeneration generation(String group) {
        return groups.getOrDefault(group, NO_MEMBERS).generation;
    }

    /** Thread-safe. */
    Set<String> topics(String group) {
        return groups.getOrDefault(group, NO_MEMBERS).topics;
    }
}
