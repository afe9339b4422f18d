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
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Profile;
import io.argosy.broker.state.transaction.BranchCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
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
    private final Stamp first;
    private final Map<UUID, HostLink> links = new HashMap<>();

    OffsetForwarder(BrokerGroupCluster cluster, ProgressLog progress, GroupOffsets groupOffsets, Stamp first) {
        this.cluster = cluster;
        this.progress = progress;
        this.groupOffsets = groupOffsets;
        this.first = first;
    }

    /**
     * Returns a {@link GroupError} or a {@link BrokerError} if a host has or expects consumers of another protocol. Every join
     * must ask, because the host may have been unreachable when the members first subscribed.
     */
    CompletableFuture<Optional<RuntimeException>> checkAdmission(Caller caller, String group, List<String> topics) {
        return askHosts(caller, group, topics).thenApply(OffsetForwarder::admissionError);
    }

    /** Like {@link #checkAdmission}, but also returns an error if the host is unavailable, because it is not asked again. */
    CompletableFuture<Optional<RuntimeException>> confirmAdmission(Caller caller, String group, String topic) {
        return askHosts(caller, group, List.of(topic))
                .thenApply(result -> admissionError(result)
                        .or(result::rejection)
                        .or(() -> result.errors().values().stream()
                                .filter(error -> error.code() == ErrorCode.HA_NOT_AVAILABLE)
                                .findFirst()));
    }

    private CompletableFuture<Result> askHosts(Caller caller, String group, List<String> topics) {
        ClusterView view = cluster.view();
        var queues = withoutOffsets(
                topics.stream().flatMap(topic -> locate(view, topic).firstPartitions()));
        return new Division(Kind.ADMIT, view, caller, group, queues).forward();
    }

    private static Optional<RuntimeException> admissionError(Result result) {
        return result.conflict()
                .<RuntimeException>map(conflict -> new GroupError(Reason.INCOMPATIBLE_PROTOCOL, conflict))
                .or(() -> result.rejection().filter(error -> error.code() == ErrorCode.HA_NOT_AVAILABLE));
    }

    /**
     * @param join present if the offsets belong to a transaction
     * @param local commits or stages the offsets of this broker group. If it throws, nothing is forwarded
     * @param onConflict runs on the event loop if a host has consumers of another protocol
     */
    void commit(
            Caller caller,
            String group,
            Map<PartitionName, CommittedOffset> offsets,
            Optional<BranchCommand> join,
            BiConsumer<Map<PartitionName, CommittedOffset>, Completion<Map<PartitionName, BrokerError>>> local,
            Runnable onConflict,
            GroupCompletion<Map<PartitionName, BrokerError>> completion) {
        Division division =
                new Division(join.isPresent() ? Kind.STAGE : Kind.COMMIT, cluster.view(), caller, group, offsets);
        division.join = join;
        var own = ResultCompletion.ofCommit();
        local.accept(division.local, own);
        division.parts.add(own.result());
        CompletableFuture<Result> combined = division.forward();
        var unused = combined.thenAccept(result ->
                result.conflict().ifPresent(conflict -> progress.loop().execute(onConflict)));
        complete(combined, completion, Result::errors);
    }

    /** @param view must be fresh, because a client resets its position if it is told that there is no offset */
    void lookUp(
            ClusterView view,
            Caller caller,
            String group,
            Optional<Set<PartitionName>> queues,
            BiConsumer<Optional<Set<PartitionName>>, Completion<Offsets>> local,
            GroupCompletion<Offsets> completion) {
        Division division = new Division(
                Kind.LOOK_UP,
                view,
                caller,
                group,
                withoutOffsets(queues.stream().flatMap(Set::stream)));

        var own = ResultCompletion.ofLookup();
        local.accept(queues.map(named -> division.local.keySet()), own);
        division.parts.add(own.result().thenApply(result -> served(view, caller, Optional.empty(), result)));
        if (queues.isEmpty()) {
            var all =
                    new Operation(Kind.LOOK_UP_ALL, ForwardedCaller.of(caller), group, Map.of(), GroupGeneration.NONE);
            for (Peer peer : view.peers()) {
                UUID host = peer.listing().uuid();
                division.parts.add(
                        link(host).send(all).thenApply(result -> served(view, caller, Optional.of(host), result)));
            }
        }
        complete(division.forward(), completion, result -> {
            Offsets found = new Offsets(result.offsets(), new HashMap<>(), result.unstable());
            result.errors().forEach((queue, error) -> found.errorsByTopic().put(queue.topic(), error));
            return found;
        });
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
        var unused = combined.thenAccept(result -> {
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
                        peer -> peer.responsive() && link(peer.listing().uuid()).isNewTerm(termOf(peer)));
    }

    private static long termOf(Peer peer) {
        return peer.report().orElseThrow().confirmation().term();
    }

    /** Repairs the hosts' copies of the members after failovers, lost batches and new topics. */
    void syncMembers(Set<String> groups) {
        ClusterView view = cluster.view();
        view.peers().stream()
                .filter(Peer::responsive)
                .forEach(peer -> link(peer.listing().uuid())
                        .syncMembers(termOf(peer), groups, group -> membersAt(view, peer, group)));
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

    private HostLink link(UUID host) {
        return links.computeIfAbsent(host, absent -> new HostLink(host, first, cluster, progress));
    }

    /** The queues of one request, by host. */
    private final class Division {

        private final ForwardedCaller caller;
        private final String group;
        private final Kind kind;
        private final Map<PartitionName, CommittedOffset> local = new LinkedHashMap<>();
        private final Map<UUID, Map<PartitionName, CommittedOffset>> remote = new TreeMap<>();
        private final Map<PartitionName, BrokerError> errors = new HashMap<>();
        private final List<CompletableFuture<Result>> parts = new ArrayList<>();
        private Optional<BranchCommand> join = Optional.empty();

        Division(Kind kind, ClusterView view, Caller caller, String group, Map<PartitionName, CommittedOffset> queues) {
            this.caller = ForwardedCaller.of(caller);
            this.group = group;
            this.kind = kind;
            Map<String, TopicLocation> locations = new HashMap<>();
            queues.forEach((queue, offset) -> {
                TopicLocation location = locations.computeIfAbsent(
                        queue.topic(),
                        topic -> groupOffsets
                                .rejection(caller, kind.isLookup() ? Use.LOOK_UP : Use.ACKNOWLEDGE, topic)
                                .map(error -> TopicLocation.failed(topic, error))
                                .orElseGet(() -> hostOf(view, topic)));
                Optional<UUID> host = location.partOf(queue.index()).flatMap(Part::peerUuid);
                location.errorOf(queue.index())
                        .or(() -> kind == Kind.STAGE
                                ? groupOffsets.foreignTopicError(location, queue.index())
                                : Optional.empty())
                        .or(() -> host.filter(peer -> offset.metadata().length() > GroupOffsets.METADATA_CHARS_MAX)
                                .map(peer -> GroupOffsets.metadataTooLarge()))
                        .ifPresentOrElse(
                                error -> errors.put(queue, error),
                                () -> host.map(peer -> remote.computeIfAbsent(peer, absent -> new LinkedHashMap<>()))
                                        .orElse(local)
                                        .put(queue, offset));
            });
        }

        /** A lookup in a topic without a location must be retried, because one of the copies may have an offset. */
        private TopicLocation hostOf(ClusterView view, String topic) {
            TopicLocation location = kind == Kind.COMMIT || kind == Kind.STAGE
                    ? locate(view, topic).forWrites()
                    : locate(view, topic);
            return location.error()
                    .filter(error -> kind.isLookup())
                    .map(error -> new BrokerError(ErrorCode.HA_NOT_AVAILABLE, error.text()))
                    .map(error -> TopicLocation.failed(topic, error))
                    .orElse(location);
        }

        CompletableFuture<Result> forward() {
            remote.forEach((host, queues) -> {
                Map<PartitionName, CommittedOffset> part = new LinkedHashMap<>();
                long bytes = 0;
                for (var queue : queues.entrySet()) {
                    if (bytes > HostLink.BATCH_BYTES_MAX / 2) {
                        send(host, part);
                        part = new LinkedHashMap<>();
                        bytes = 0;
                    }
                    part.put(queue.getKey(), queue.getValue());
                    bytes += HostLink.bytesOf(queue.getKey(), queue.getValue());
                }
                send(host, part);
            });
            return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
                    .thenApply(done -> combine());
        }

        /** A temporary fault of a host is an error of its queues only, so that clients keep their coordinator. */
        private void send(UUID host, Map<PartitionName, CommittedOffset> queues) {
            var operation = new Operation(kind, caller, group, queues, GroupGeneration.NONE, join);
            parts.add(link(host)
                    .send(operation)
                    .thenApply(result -> result.rejection()
                            .filter(error -> kind != Kind.ADMIT)
                            .filter(error -> error.code() == ErrorCode.HA_NOT_AVAILABLE
                                    || error.code() == ErrorCode.TOO_MANY_REQUESTS)
                            .map(error -> new BrokerError(ErrorCode.HA_NOT_AVAILABLE, error.text()))
                            .map(operation::failedWith)
                            .orElse(result)));
        }

        private Result combine() {
            List<Result> results = parts.stream().map(CompletableFuture::join).toList();
            Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>();
            for (Result result : results) {
                offsets.putAll(result.offsets());
                errors.putAll(result.errors());
            }
            return new Result(
                    offsets,
                    errors,
                    results.stream()
                            .flatMap(result -> result.rejection().stream())
                            .findFirst(),
                    results.stream()
                            .flatMap(result -> result.conflict().stream())
                            .findFirst(),
                    results.stream()
                            .flatMap(result -> result.unstable().stream())
                            .collect(Collectors.toSet()));
        }
    }
}
