package io.argosy.broker.leader.group.kafka;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.GroupError.Reason;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Divides the coordinator's requests among the broker groups that host their partitions, and combines the results. It lasts for
 * one Raft term and coordinator epoch. Event loop only.
 */
final class OffsetForwarder {

    private static final CommittedOffset NO_OFFSET = new CommittedOffset(0, "");

    private final BrokerGroupCluster cluster;
    private final ProgressLog progress;
    private final GroupOffsets groupOffsets;
    private final OffsetCopies copies;

    OffsetForwarder(OffsetCopyContext context, GroupOffsets groupOffsets) {
        this.cluster = context.cluster();
        this.progress = context.progress();
        this.groupOffsets = groupOffsets;
        this.copies = new OffsetCopies(context);
    }

    OffsetCopies copies() {
        return copies;
    }

    /**
     * Returns a {@link GroupError} or a {@link BrokerError} if a host has or expects consumers of another protocol. Every join
     * must ask, because the host may have been unreachable when the members first subscribed.
     */
    CompletableFuture<Optional<RuntimeException>> checkAdmission(Caller caller, String group, List<String> topics) {
        return admission(caller, group, topics).forward().thenApply(OffsetForwarder::admissionError);
    }

    /** Like {@link #checkAdmission}, but also returns an error if all hosts of the topic are unavailable, because they are not asked again. */
    CompletableFuture<Optional<RuntimeException>> confirmAdmission(Caller caller, String group, String topic) {
        RequestDivision division = admission(caller, group, List.of(topic));
        return division.forward()
                .thenApply(result ->
                        admissionError(result).or(result::rejection).or(() -> division.errorOfAllHosts(result)));
    }

    private RequestDivision admission(Caller caller, String group, List<String> topics) {
        ClusterView view = cluster.view();
        var queues = withoutOffsets(
                topics.stream().flatMap(topic -> locate(view, topic).firstPartitions()));
        var request = new Operation(Kind.ADMIT, ForwardedCaller.of(caller), group, queues, GroupGeneration.NONE);
        return new RequestDivision(groupOffsets, copies, view, caller, request);
    }

    private static Optional<RuntimeException> admissionError(Result result) {
        return result.conflict()
                .<RuntimeException>map(conflict -> new GroupError(Reason.INCOMPATIBLE_PROTOCOL, conflict))
                .or(() -> result.rejection().filter(error -> error.code() == ErrorCode.HA_NOT_AVAILABLE));
    }

    /**
     * @param request a COMMIT or a STAGE, with all offsets
     * @param local commits or stages the offsets of this broker group. If it throws, nothing is forwarded
     * @param onConflict runs on the event loop if a host has consumers of another protocol
     */
    void commit(
            Caller caller,
            Operation request,
            BiConsumer<Map<PartitionName, CommittedOffset>, Completion<Map<PartitionName, BrokerError>>> local,
            Runnable onConflict,
            GroupCompletion<Map<PartitionName, BrokerError>> completion) {
        var division = new RequestDivision(groupOffsets, copies, cluster.view(), caller, request);
        var own = ResultCompletion.ofCommit();
        local.accept(division.local, own);
        division.add(own.result());
        CompletableFuture<Result> combined = division.forward();
        var _ = combined.thenAccept(result ->
                result.conflict().ifPresent(conflict -> progress.loop().execute(onConflict)));
        complete(combined, completion, Result::errors);
    }

    /** Returns a test for {@link OffsetCopies#isOffsetUnavailable} with the latest view. */
    Predicate<PartitionName> unavailableOffsets(String group) {
        ClusterView view = cluster.view();
        Map<String, TopicLocation> locations = new HashMap<>();
        return partition -> copies.isOffsetUnavailable(
                view,
                group,
                locations.computeIfAbsent(partition.topic(), topic -> locate(view, topic)),
                partition.index());
    }

    /** @param view must be fresh, because a client resets its position if it is told that there is no offset */
    void lookUp(
            ClusterView view,
            Caller caller,
            String group,
            Optional<Set<PartitionName>> queues,
            BiConsumer<Optional<Set<PartitionName>>, Completion<Offsets>> local,
            GroupCompletion<Offsets> completion) {
        var request = new Operation(
                Kind.LOOK_UP,
                ForwardedCaller.of(caller),
                group,
                withoutOffsets(queues.stream().flatMap(Set::stream)),
                GroupGeneration.NONE);
        var division = new RequestDivision(groupOffsets, copies, view, caller, request);

        var own = ResultCompletion.ofLookup();
        local.accept(queues.map(named -> division.local.keySet()), own);
        division.add(own.result().thenApply(result -> served(view, caller, Optional.empty(), result)));
        if (queues.isEmpty()) {
            view.peers().forEach(peer -> division.add(listAt(view, peer, caller, group)));
        }
        complete(division.forward(), completion, result -> {
            Offsets found = new Offsets(result.offsets(), new HashMap<>(), result.unstable());
            result.errors().forEach((queue, error) -> found.errorsByTopic().put(queue.topic(), error));
            return found;
        });
    }

    private CompletableFuture<Result> listAt(ClusterView view, Peer peer, Caller caller, String group) {
        UUID host = peer.listing().uuid();
        HostCopy copy = copies.of(host);
        if (copy.isServing(view) && !copy.statusOf(group).oversized()) {
            return copy.list(
                    group, (topic, uuid) -> groupOffsets.mayLookUp(caller, topic) && mayExist(view, topic, uuid));
        }
        Optional<BrokerError> unsettled = copies.unsettledError(view, peer, group);
        if (unsettled.isPresent()) {
            return CompletableFuture.completedFuture(Result.rejected(unsettled.get()));
        }
        var all = new Operation(Kind.LOOK_UP_ALL, ForwardedCaller.of(caller), group, Map.of(), GroupGeneration.NONE);
        return copy.link.send(all).thenApply(result -> served(view, caller, Optional.of(host), result));
    }

    /** A topic has no location if its only host has been down since this process started. Thread-safe. */
    private boolean mayExist(ClusterView view, String topic, UUID topicUuid) {
        TopicLocation location = locate(view, topic);
        return location.error().isPresent() || location.topicUuid().equals(Optional.of(topicUuid));
    }

    /** Drops forbidden offsets, and those in the copies of a topic that Kafka clients do not read. Thread-safe. */
    private Result served(ClusterView view, Caller caller, Optional<UUID> host, Result result) {
        Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>(result.offsets());
        offsets.keySet()
                .removeIf(
                        queue -> !isHost(view, host, queue.topic()) || !groupOffsets.mayLookUp(caller, queue.topic()));
        return new Result(offsets, result.errors(), result.rejection(), result.conflict(), result.unstable());
    }

    private boolean isHost(ClusterView view, Optional<UUID> host, String topic) {
        return locate(view, topic).hasPartIn(host);
    }

    private TopicLocation locate(ClusterView view, String topic) {
        return groupOffsets.locator(view).locate(topic);
    }

    private static Map<PartitionName, CommittedOffset> withoutOffsets(Stream<PartitionName> queues) {
        Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>();
        queues.forEach(queue -> offsets.put(queue, NO_OFFSET));
        return offsets;
    }

    private static <R> void complete(
            CompletableFuture<Result> combined, GroupCompletion<R> completion, Function<Result, R> convert) {
        var _ = combined.thenAccept(result -> {
            if (result.conflict().isPresent()) {
                completion.reject(
                        new GroupError(Reason.UNKNOWN_MEMBER, result.conflict().get()));
            } else {
                result.rejection()
                        .ifPresentOrElse(completion::reject, () -> completion.complete(convert.apply(result)));
            }
        });
    }

    /** Tells each host the stored members of a consumer group. */
    void sendMembers(String group) {
        ClusterView view = cluster.view();
        view.peers()
                .forEach(peer -> link(peer.listing().uuid()).setMembers(group, membersAt(view, peer, group), false));
    }

    /** Returns whether a host has a leader that {@link #syncMembers} has not addressed yet. */
    boolean hasNewHostLeader() {
        return cluster.view().peers().stream()
                .anyMatch(
                        peer -> peer.responsive() && link(peer.listing().uuid()).isNewTerm(HostLink.termOf(peer)));
    }

    /** Repairs the hosts' copies of the members after failovers, lost batches and new topics. */
    void syncMembers(Set<String> groups) {
        ClusterView view = cluster.view();
        view.peers().stream()
                .filter(Peer::responsive)
                .forEach(peer -> link(peer.listing().uuid())
                        .syncMembers(HostLink.termOf(peer), groups, group -> membersAt(view, peer, group)));
    }

    /** Returns the members that subscribe to the peer's topics. */
    private GroupGeneration membersAt(ClusterView view, Peer peer, String group) {
        GroupGeneration stored = progress.context().groupTable().generation(group);
        Set<String> hosted = stored.members().stream()
                .flatMap(member -> member.profile().topics().stream())
                .distinct()
                .filter(topic -> peer.topics().containsKey(topic)
                        && isHost(view, Optional.of(peer.listing().uuid()), topic))
                .collect(Collectors.toSet());
        List<Member> members = new ArrayList<>();
        for (Member member : stored.members()) {
            Profile profile = member.profile();
            List<String> topics =
                    profile.topics().stream().filter(hosted::contains).toList();
            String clientName = stored.isAssignedByBroker() ? profile.clientName() : "";
            Member copy = new Member(
                    member.id(),
                    "",
                    new Profile(profile.user(), clientName, profile.address(), 0, 0, List.of(), topics),
                    member.assignment());
            if (!topics.isEmpty()) {
                members.add(copy);
            }
        }
        return stored.copyWith(fitInBatch(members));
    }

    /** Of too many members, the host gets no assignments and each topic only once, which suffices to protect them. */
    private static List<Member> fitInBatch(List<Member> members) {
        if (members.stream().mapToLong(HostLink::bytesOf).sum() <= HostLink.BATCH_BYTES_MAX) {
            return members;
        }
        List<Member> fitting = new ArrayList<>();
        Set<String> listed = new HashSet<>();
        long bytes = 0;
        for (Member member : members) {
            Member copy = member.copyWith(topic -> !listed.contains(topic), ByteString.EMPTY);
            if (bytes + HostLink.bytesOf(copy) <= HostLink.BATCH_BYTES_MAX) {
                bytes += HostLink.bytesOf(copy);
                listed.addAll(copy.profile().topics());
                fitting.add(copy);
            }
        }
        return fitting;
    }

    HostLink link(UUID host) {
        return copies.of(host).link;
    }
}
