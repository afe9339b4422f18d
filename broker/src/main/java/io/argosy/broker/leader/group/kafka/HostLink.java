package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.cluster.ForwardedBatch.ForwardedCaller;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the coordinator's operations to one other broker group, in order and one batch at a time. A failed batch is not
 * retried, because clients retry. Event loop only.
 */
final class HostLink {

    private static final Logger log = LoggerFactory.getLogger(HostLink.class);

    /** Leaves room for the names of the caller within the admin port's limit of 1 MiB. */
    static final int BATCH_BYTES_MAX = 768 << 10;

    private static final int WAITING_BYTES_MAX = 32 << 20;

    /** Bounds the size of a response. */
    private static final int LOOKUPS_PER_BATCH_MAX = 4;

    private static final int UTF8_BYTES_PER_CHAR_MAX = 3;
    private static final int OVERHEAD_BYTES = 32;
    private static final int TOPIC_OVERHEAD_BYTES = 4;
    private static final int TOPIC_UUID_BYTES = 48;
    static final ForwardedCaller NO_CALLER = new ForwardedCaller("", "", "");

    private record Pending(Operation operation, long bytes, CompletableFuture<Result> result) {}

    private final UUID host;
    private final BrokerGroupCluster cluster;
    private final ProgressLog progress;
    private final Function<List<Operation>, CompletableFuture<?>> beforeBatch;
    private final Deque<Pending> waiting = new ArrayDeque<>();

    /** The members that the host may have, by consumer group. */
    private final Map<String, GroupGeneration> sentMembers = new HashMap<>();

    /** The term of the host's leader that has all of {@link #sentMembers}; 0 if there is none. */
    private long informedHostTerm;

    /** The term in the latest call of {@link #syncMembers}, even if that has failed. */
    private long addressedHostTerm;

    private Stamp stamp;
    private long waitingBytes;
    private boolean sending;

    /** The job of {@link #runExclusively} that follows the current batch. */
    private @Nullable Runnable nextJob;

    /** @param beforeBatch delays a batch until its future completes on the event loop, and can fail it */
    HostLink(
            UUID host,
            Stamp first,
            BrokerGroupCluster cluster,
            ProgressLog progress,
            Function<List<Operation>, CompletableFuture<?>> beforeBatch) {
        this.host = host;
        this.stamp = first;
        this.cluster = cluster;
        this.progress = progress;
        this.beforeBatch = beforeBatch;
    }

    static long termOf(Peer peer) {
        return peer.report().orElseThrow().confirmation().term();
    }

    static boolean isTemporary(BrokerError error) {
        return error.code() == ErrorCode.HA_NOT_AVAILABLE || error.code() == ErrorCode.TOO_MANY_REQUESTS;
    }

    /** Divides the offsets into parts that each fit in a batch. */
    static List<Map<PartitionName, CommittedOffset>> split(Map<PartitionName, CommittedOffset> offsets) {
        List<Map<PartitionName, CommittedOffset>> parts = new ArrayList<>();
        Map<PartitionName, CommittedOffset> part = new LinkedHashMap<>();
        long bytes = 0;
        for (var queue : offsets.entrySet()) {
            if (bytes > BATCH_BYTES_MAX / 2) {
                parts.add(part);
                part = new LinkedHashMap<>();
                bytes = 0;
            }
            part.put(queue.getKey(), queue.getValue());
            bytes += bytesOf(queue.getKey(), queue.getValue());
        }
        parts.add(part);
        return parts;
    }

    static long bytesOf(PartitionName queue, CommittedOffset offset) {
        return OVERHEAD_BYTES
                + queue.topic().length()
                + (long) UTF8_BYTES_PER_CHAR_MAX * offset.metadata().length();
    }

    static long bytesOf(Member member) {
        return bytesOf(List.of(
                        member.id(),
                        member.profile().user(),
                        member.profile().clientName(),
                        member.profile().address()))
                + member.profile().topics().stream()
                        .mapToLong(topic -> TOPIC_OVERHEAD_BYTES + topic.length())
                        .sum()
                + member.assignment().size();
    }

    private static long bytesOf(List<String> texts) {
        return OVERHEAD_BYTES
                + UTF8_BYTES_PER_CHAR_MAX
                        * texts.stream().mapToLong(String::length).sum();
    }

    private static long bytesOf(Operation operation) {
        ForwardedCaller caller = operation.caller();
        return bytesOf(List.of(
                        operation.group(),
                        operation
                                .join()
                                .map(join -> join.claim().transactionalId() + join.brokerGroup())
                                .orElse(""),
                        caller.user(),
                        caller.clientId(),
                        caller.address(),
                        operation.members().protocolType()))
                + operation.queues().entrySet().stream()
                        .mapToLong(queue -> bytesOf(queue.getKey(), queue.getValue()))
                        .sum()
                + operation.members().members().stream()
                        .mapToLong(HostLink::bytesOf)
                        .sum()
                + operation.settings().encode().length
                + operation.topicUuids().keySet().stream()
                        .mapToLong(topic -> TOPIC_UUID_BYTES + topic.length())
                        .sum();
    }

    /** The future never fails, and completes on the event loop. */
    CompletableFuture<Result> send(Operation operation) {
        long bytes = bytesOf(operation);
        if (waitingBytes + bytes > WAITING_BYTES_MAX) {
            return CompletableFuture.completedFuture(
                    Result.rejected(BrokerError.retryLater("too many requests are waiting for another broker group")));
        }
        Pending pending = new Pending(operation, bytes, new CompletableFuture<>());
        waiting.add(pending);
        waitingBytes += bytes;
        sendSoon();
        return pending.result;
    }

    /**
     * Runs a job between two batches, and sends no other until its future completes. The returned future completes on the event loop.
     * Only one job may be unfinished.
     */
    CompletableFuture<Void> runExclusively(Supplier<CompletableFuture<Void>> job) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        nextJob = () -> turn.complete(null);
        if (!sending) {
            continueSending();
        }
        return turn.thenCompose(started -> job.get())
                .whenCompleteAsync((done, failure) -> continueSending(), progress.loop()::execute);
    }

    /** Sends the operations of an exclusive job to the leader in the peer's report. The future completes on the event loop. */
    CompletableFuture<List<Result>> sendNow(Peer peer, List<Operation> operations) {
        if (operations.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        int count = 1;
        for (long bytes = bytesOf(operations.get(0)); count < operations.size(); count++) {
            bytes += bytesOf(operations.get(count));
            if (bytes > BATCH_BYTES_MAX) {
                break;
            }
        }
        List<Operation> rest = operations.subList(count, operations.size());
        return forward(peer, operations.subList(0, count))
                .whenCompleteAsync((results, failure) -> onResponse(failure), progress.loop()::execute)
                .thenCompose(results -> sendNow(peer, rest)
                        .thenApply(others ->
                                Stream.concat(results.stream(), others.stream()).toList()));
    }

    boolean isNewTerm(long hostTerm) {
        return hostTerm != addressedHostTerm;
    }

    /** Sends the members of all consumer groups that the host's leader may lack. */
    void syncMembers(long hostTerm, Set<String> groups, Function<String, GroupGeneration> members) {
        boolean all = informedHostTerm != hostTerm;
        informedHostTerm = hostTerm;
        addressedHostTerm = hostTerm;
        if (all) {
            // Even an empty batch makes the host discard the members of a former coordinator.
            sendSoon();
        }
        Set<String> names = new TreeSet<>(groups);
        names.addAll(sentMembers.keySet());
        names.forEach(group -> setMembers(group, members.apply(group), all));
    }

    void setMembers(String group, GroupGeneration members, boolean evenIfSent) {
        GroupGeneration sent = sentMembers.get(group);
        if (sent == null ? members.members().isEmpty() : sent.equals(members) && !evenIfSent) {
            return;
        }
        sentMembers.put(group, members);
        var _ = send(new Operation(Kind.SET_MEMBERS, NO_CALLER, group, Map.of(), members))
                .thenAccept(result -> {
                    if (!result.equals(Result.EMPTY)) {
                        informedHostTerm = 0;
                        sentMembers.putIfAbsent(group, members);
                    } else if (members.members().isEmpty()) {
                        sentMembers.remove(group, members);
                    }
                });
    }

    private void sendSoon() {
        if (!sending) {
            sending = true;
            progress.loop().execute(this::sendBatch);
        }
    }

    private void sendBatch() {
        List<Pending> batch = takeBatch();
        var _ = prepareAndForward(batch.stream().map(Pending::operation).toList())
                .whenComplete((results, failure) -> progress.loop().execute(() -> {
                    onResponse(failure);
                    for (int i = 0; i < batch.size(); i++) {
                        Pending pending = batch.get(i);
                        pending.result.complete(failure == null ? results.get(i) : unanswered(pending.operation));
                    }
                    continueSending();
                }));
    }

    private void onResponse(@Nullable Throwable failure) {
        if (failure != null) {
            log.debug("cannot forward to another broker group uuid={}", host, failure);
            informedHostTerm = 0;
            var _ = cluster.survey();
        }
    }

    private void continueSending() {
        Runnable job = nextJob;
        nextJob = null;
        sending = job != null;
        if (job != null) {
            progress.loop().execute(job);
        } else if (!waiting.isEmpty()) {
            sendSoon();
        }
    }

    /** An unavailable host must not reject a join, because members may also read the topics of other hosts. */
    private Result unanswered(Operation operation) {
        BrokerError error = unavailable();
        return operation.kind() == Kind.ADMIT ? operation.failedWith(error) : Result.rejected(error);
    }

    private List<Pending> takeBatch() {
        List<Pending> batch = new ArrayList<>();
        long bytes = 0;
        int lookups = 0;
        while (!waiting.isEmpty()
                && lookups < LOOKUPS_PER_BATCH_MAX
                && (batch.isEmpty() || bytes + waiting.getFirst().bytes <= BATCH_BYTES_MAX)) {
            Pending next = waiting.removeFirst();
            batch.add(next);
            bytes += next.bytes;
            lookups += next.operation.kind().isLookup() ? 1 : 0;
        }
        waitingBytes -= bytes;
        return batch;
    }

    private CompletableFuture<List<Result>> prepareAndForward(List<Operation> operations) {
        Peer peer = peer().filter(Peer::responsive).orElse(null);
        return peer == null
                ? CompletableFuture.failedFuture(unavailable())
                : beforeBatch.apply(operations).thenCompose(prepared -> forward(peer, operations));
    }

    /**
     * The host remembers stamps only during its term. A quorum therefore confirms this leader after that term has begun,
     * which proves that no successor has reached the host in an earlier term.
     */
    private CompletableFuture<List<Result>> forward(Peer peer, List<Operation> operations) {
        if (membersPredateRestore(peer)) {
            return CompletableFuture.failedFuture(unavailable());
        }
        stamp = new Stamp(stamp.coordinator(), stamp.epoch(), stamp.term(), stamp.sequence() + 1);
        var batch = new ForwardedBatch(stamp, host, termOf(peer), operations);
        return progress.context()
                .proposer()
                .confirmLeadership()
                .thenCompose(applied -> progress.context().leadership().view().term()
                                == batch.stamp().term()
                        ? cluster.network().forward(peer.address(), batch)
                        : CompletableFuture.failedFuture(unavailable()));
    }

    /** The coordinator stores a host's restore together with a new epoch, and this link serves the members of the old one. */
    private boolean membersPredateRestore(Peer peer) {
        return cluster.hasNewlyRestoredPeer(peer.report().orElseThrow().directory())
                || progress.context().groupTable().coordinatorEpoch() > stamp.epoch();
    }

    private Optional<Peer> peer() {
        return cluster.view().peers().stream()
                .filter(peer -> peer.listing().uuid().equals(host))
                .findFirst();
    }

    BrokerError unavailable() {
        return peer().filter(peer -> !peer.responsive())
                .map(Peer::unavailable)
                .orElseGet(() -> new BrokerError(
                        ErrorCode.HA_NOT_AVAILABLE,
                        "the broker group of a topic has not confirmed the request; try again"));
    }
}
