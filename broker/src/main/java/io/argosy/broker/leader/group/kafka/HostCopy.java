package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.ForwardedBatch.Kind;
import io.argosy.broker.leader.cluster.ForwardedBatch.Operation;
import io.argosy.broker.leader.cluster.ForwardedBatch.Result;
import io.argosy.broker.leader.cluster.NameServerView;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.offsetcopy.CopiedOffset;
import io.argosy.broker.state.offsetcopy.CopyStatus;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Announce;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Confirm;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Defer;
import io.argosy.broker.state.offsetcopy.OffsetCopyTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the offset copy of one host, and serves requests from it while the host is down. Event loop only. */
final class HostCopy {

    private static final Logger log = LoggerFactory.getLogger(HostCopy.class);

    /** Requests wait through an election or a short pause, after which the host's own offsets are available. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(10);

    final UUID host;
    final HostLink link;

    private final OffsetCopyContext context;
    private final OffsetCopyTable table;
    private final OffsetCopyWriter writer;
    private final OffsetCopyLoader loader;

    private OptionalLong downSinceNanos = OptionalLong.empty();

    /** The requests that may still mark a consumer group, store a commit, or read what they have marked. */
    private int requestCount;

    /** The new consumer groups whose first commit the copy may not have stored yet. */
    private final Set<String> admittedGroups = new HashSet<>();

    /** Keeps the requests of {@link #serveByTopicName} in order. */
    private CompletableFuture<?> lastKeySearch = CompletableFuture.completedFuture(null);

    HostCopy(UUID host, OffsetCopyContext context) {
        this.host = host;
        this.context = context;
        this.table = context.table();
        this.link = new HostLink(host, context.coordinator(), context.cluster(), context.progress(), this::announce);
        this.writer = new OffsetCopyWriter(
                host, context.coordinator(), context.progress().context());
        this.loader = new OffsetCopyLoader(host, context, link, writer);
    }

    /** Follows the host's state. Call it about once a second. */
    void poll(ClusterView view) {
        Optional<Peer> peer = peerIn(view);
        boolean responds = responds(view);
        if (responds) {
            downSinceNanos = OptionalLong.empty();
        } else if (downSinceNanos.isEmpty()) {
            downSinceNanos = OptionalLong.of(context.nanoTime());
        }
        if (loader.isRunning() || requestCount > 0) {
            return;
        }
        admittedGroups.clear();
        if (responds) {
            loader.update(peer.orElseThrow());
        } else if (isReplaced(view)) {
            loader.discard(/* replaced= */ true);
        } else if (isRemoved(view) && isObsolete()) {
            loader.discard(/* replaced= */ false);
        }
    }

    /** The copy of a removed host serves the consumers of its topics for as long as a partition map names it. */
    private boolean isObsolete() {
        Optional<String> name = name();
        return name.isPresent() && context.topicsMappedTo(name.get()).findAny().isEmpty();
    }

    /** Returns the host's name; empty if there is no stored copy. */
    Optional<String> name() {
        return table.host(host).map(stored -> stored.origin().hostName());
    }

    private Optional<Peer> peerIn(ClusterView view) {
        return view.peers().stream()
                .filter(peer -> peer.listing().uuid().equals(host))
                .findFirst();
    }

    private boolean responds(ClusterView view) {
        return peerIn(view).filter(Peer::responsive).isPresent();
    }

    /** Returns whether the host has left the cluster. A view without a directory is from before the first survey. */
    private boolean isRemoved(ClusterView view) {
        return peerIn(view).isEmpty() && !view.directory().listings().isEmpty();
    }

    /** Returns whether another broker group responds under the name of the stored copy, instead of the host. */
    boolean isReplaced(ClusterView view) {
        Optional<String> name = name();
        return !responds(view)
                && view.peers().stream()
                        .anyMatch(peer -> peer.responsive()
                                && name.equals(Optional.of(peer.listing().name())));
    }

    /** Returns whether the copy stands in for the host. */
    boolean isServing(ClusterView view) {
        return downSinceNanos.isPresent()
                && context.nanoTime() - downSinceNanos.getAsLong() >= OUTAGE_NANOS
                && !responds(view)
                && !loader.isRunning()
                && isValid(view)
                && !mayBeReplacedCoordinator(view);
    }

    /**
     * An isolated coordinator cannot tell the host's outage from its own replacement, after which the host accepts commits that the copy
     * lacks. A name server can.
     */
    private boolean mayBeReplacedCoordinator(ClusterView view) {
        NameServerView nameServers = context.cluster().members().nameServers();
        return view.isIsolated() && !nameServers.confirmsOutageOf(name().orElseThrow());
    }

    /** Returns whether the copy can stand in for the host, once that has been down for long enough. */
    boolean isValid(ClusterView view) {
        return !isReplaced(view)
                && table.host(host)
                        .filter(stored -> stored.loaded() && context.isCurrent(stored.origin()))
                        .isPresent();
    }

    /** Returns whether the host has the consumer group, or may have got it since its last report. */
    boolean lists(String group) {
        return table.status(host, group).isPresent();
    }

    CopyStatus statusOf(String group) {
        return table.status(host, group).orElse(CopyStatus.NEW);
    }

    /** Returns whether the consumer group has used the copy, or is about to, and has not been compared with the host since. */
    boolean isUnsettled(String group) {
        return requestCount > 0 || statusOf(group).isUnsettled();
    }

    /** Lists the consumer groups of a batch before it is sent, because its response can be lost. */
    private CompletableFuture<?> announce(List<Operation> operations) {
        Set<Announce> missing = new LinkedHashSet<>();
        if (table.host(host).isPresent()) {
            for (Operation operation : operations) {
                String group = operation.group();
                boolean mayCreateGroup = operation.kind() == Kind.COMMIT
                        || !operation.members().members().isEmpty();
                if (operation.kind() == Kind.STAGE && !statusOf(group).unstable()) {
                    missing.add(new Announce(group, /* unstable= */ true));
                } else if (mayCreateGroup && !lists(group)) {
                    missing.add(new Announce(group, /* unstable= */ false));
                }
            }
        }
        return missing.isEmpty() ? CompletableFuture.completedFuture(null) : writer.write(List.copyOf(missing));
    }

    /**
     * Stops the use of a consumer group's copy until the host reports it as stable again. The future fails unless that is stored, and
     * has a rejection while pending commits could still override the host's change.
     */
    CompletableFuture<Result> suspend(String group) {
        return loader.finishAndRefreshSoon().thenCompose(finished -> {
            // A later load gets the consumer group as unstable. The write still proves that this replica leads.
            boolean hasCopy = table.host(host).isPresent();
            return writer.tryWrite(List.of(new Announce(group, /* unstable= */ true)))
                    .thenApply(rejected -> {
                        if (hasCopy && !rejected.isEmpty()) {
                            return Result.rejected(OffsetCopyWriter.notStored());
                        }
                        return statusOf(group).isUnsettled() ? Result.rejected(notSettled(group)) : Result.EMPTY;
                    });
        });
    }

    private static BrokerError notSettled(String group) {
        return BrokerError.retryLater("the coordinator has yet to send the commits that consumer group " + group
                + " made during an outage; try again in a few seconds");
    }

    /**
     * Copies the offsets that the host has just accepted, and returns the result for the client. The future never fails. It waits for the
     * copy unless the consumer group has members, because only these can be made to give up a wrong offset.
     */
    CompletableFuture<Result> confirm(Operation commit, Result result, Function<PartitionName, CopiedOffset.Key> keys) {
        String group = commit.group();
        Map<PartitionName, CommittedOffset> accepted = result.acceptedOf(commit);
        if (table.host(host).isEmpty() || statusOf(group).oversized() || accepted.isEmpty()) {
            return CompletableFuture.completedFuture(result);
        }
        List<Confirm> changes = new ArrayList<>();
        accepted.forEach((partition, offset) ->
                changes.add(new Confirm(group, keys.apply(partition), partition.topic(), offset)));
        if (context.members().hasMembers(group)) {
            writer.writeSoon(changes);
            return CompletableFuture.completedFuture(result);
        }
        return writer.write(changes)
                .handle((stored, failure) -> failure == null ? result : commit.failedWith(notServed(failure)));
    }

    /** Returns why the host would reject a pending commit that creates the consumer group there. */
    Optional<BrokerError> admitGroup(Caller caller, String group, ResourceAuthorizer authorizer) {
        if (lists(group) || admittedGroups.contains(group)) {
            return Optional.empty();
        }
        Optional<BrokerError> error = authorizer.groupQuotaError(caller, group, () -> {
            Set<String> existing = new HashSet<>(table.groups(host, /* after= */ "", Optional.empty()));
            existing.addAll(admittedGroups);
            return existing;
        });
        if (error.isEmpty()) {
            admittedGroups.add(group);
        }
        return error;
    }

    /** Executes a lookup or commit instead of the host. The future never fails. */
    CompletableFuture<Result> serve(Operation operation, Function<PartitionName, CopiedOffset.Key> keys) {
        return countAsRequest(operation, execute(operation, keys));
    }

    /** Like {@link #serve}, for topics whose UUIDs only the copy knows. A partition without a copied offset waits for the host. */
    @SuppressWarnings("FutureReturnValueIgnored") // The inner future is composed into the result.
    CompletableFuture<Result> serveByTopicName(Operation operation) {
        CompletableFuture<CompletableFuture<Result>> started = lastKeySearch
                .handleAsync((done, failure) -> findKeys(operation), context.workers())
                .thenApplyAsync(keys -> executeWhereFound(operation, keys), context.loop());
        lastKeySearch = started;
        return countAsRequest(operation, started.thenCompose(result -> result));
    }

    /** Omits a topic if the copy also has a deleted one of its name, or if the client means another one. Runs on a worker. */
    private Map<PartitionName, CopiedOffset.Key> findKeys(Operation operation) {
        Map<PartitionName, CopiedOffset.Key> keys = new HashMap<>();
        Map<String, UUID> topicUuids = new HashMap<>(operation.topicUuids());
        Set<String> ambiguous = new HashSet<>();
        table.offsets(host, operation.group()).forEach((key, copied) -> {
            keys.put(new PartitionName(copied.topic(), key.partition()), key);
            UUID other = topicUuids.putIfAbsent(copied.topic(), key.topicUuid());
            if (other != null && !other.equals(key.topicUuid())) {
                ambiguous.add(copied.topic());
            }
        });
        keys.keySet().removeIf(partition -> ambiguous.contains(partition.topic()));
        return keys;
    }

    private CompletableFuture<Result> executeWhereFound(
            Operation operation, Map<PartitionName, CopiedOffset.Key> keys) {
        Map<PartitionName, CommittedOffset> found = new LinkedHashMap<>();
        Map<PartitionName, BrokerError> errors = new HashMap<>();
        BrokerError unavailable = link.unavailable();
        operation.queues().forEach((partition, offset) -> {
            if (keys.containsKey(partition)) {
                found.put(partition, offset);
            } else {
                errors.put(partition, unavailable);
            }
        });
        if (found.isEmpty()) {
            return CompletableFuture.completedFuture(Result.of(Map.of(), errors));
        }
        return execute(operation.withQueues(found), partition -> Objects.requireNonNull(keys.get(partition)))
                .thenApply(result -> {
                    errors.putAll(result.errors());
                    return Result.of(result.offsets(), errors);
                });
    }

    private CompletableFuture<Result> execute(Operation operation, Function<PartitionName, CopiedOffset.Key> keys) {
        return operation.kind() == Kind.COMMIT ? defer(operation, keys) : lookUp(operation, keys);
    }

    private CompletableFuture<Result> countAsRequest(Operation operation, CompletableFuture<Result> result) {
        requestCount++;
        return result.handleAsync(
                (served, failure) -> {
                    requestCount--;
                    return failure == null ? served : operation.failedWith(notServed(failure));
                },
                context.loop());
    }

    private CompletableFuture<Result> defer(Operation commit, Function<PartitionName, CopiedOffset.Key> keys) {
        Map<OffsetCopyChange, PartitionName> partitions = new LinkedHashMap<>();
        commit.queues().forEach((partition, offset) -> {
            var pending = new CopiedOffset.Pending(
                    offset, commit.caller().user(), commit.caller().address());
            partitions.put(new Defer(commit.group(), keys.apply(partition), partition.topic(), pending), partition);
        });
        return writer.tryWrite(List.copyOf(partitions.keySet())).thenApply(rejected -> {
            Map<PartitionName, BrokerError> errors = new HashMap<>();
            BrokerError error = link.unavailable();
            rejected.forEach(change -> errors.put(partitions.get(change), error));
            return Result.of(Map.of(), errors);
        });
    }

    /** Only members need a mark. Every lookup waits for the writer, so that it sees the commits that were accepted before. */
    private CompletableFuture<Result> lookUp(Operation lookup, Function<PartitionName, CopiedOffset.Key> keys) {
        String group = lookup.group();
        boolean needsMark =
                context.members().hasMembers(group) && !statusOf(group).marked();
        return writer.write(needsMark ? List.of(new OffsetCopyChange.Mark(group)) : List.of())
                .thenApplyAsync(
                        marked -> {
                            Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>();
                            for (PartitionName partition : lookup.queues().keySet()) {
                                table.offset(host, group, keys.apply(partition))
                                        .flatMap(CopiedOffset::latest)
                                        .ifPresent(offset -> offsets.put(partition, offset));
                            }
                            return Result.of(offsets, Map.of());
                        },
                        context.workers());
    }

    /**
     * Lists the offsets of a consumer group. The future never fails.
     *
     * @param isVisible tests the name and the UUID of a topic, on a worker
     */
    CompletableFuture<Result> list(String group, BiPredicate<String, UUID> isVisible) {
        boolean isUnstable = statusOf(group).unstable();
        return CompletableFuture.supplyAsync(
                        () -> {
                            Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>();
                            table.offsets(host, group).forEach((key, copied) -> {
                                if (isVisible.test(copied.topic(), key.topicUuid())) {
                                    offsets.put(
                                            new PartitionName(copied.topic(), key.partition()),
                                            copied.latest().orElseThrow());
                                }
                            });
                            Set<PartitionName> unstable = isUnstable ? offsets.keySet() : Set.of();
                            return new Result(offsets, Map.of(), Optional.empty(), Optional.empty(), unstable);
                        },
                        context.workers())
                .exceptionally(failure -> Result.rejected(notServed(failure)));
    }

    private BrokerError notServed(Throwable failure) {
        if (failure.getCause() instanceof BrokerError error) {
            return error;
        }
        log.warn("cannot read the offset copy uuid={}", host, failure);
        return new BrokerError(ErrorCode.HA_NOT_AVAILABLE, "the coordinator cannot read its offset copy; try again");
    }
}
