package io.argosy.broker.machine;

import io.argosy.broker.machine.LocalReplica.Condition;
import io.argosy.broker.machine.LocalReplica.State;
import io.argosy.broker.state.store.SharedStateCache;
import io.argosy.raft.storage.Disk;
import io.argosy.server.config.ConfigException;
import io.argosy.server.ops.ServerStatus;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ProcessShare;
import io.argosy.server.process.ServerStartException;
import io.argosy.server.process.SharedWorkerThreads;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas of this process, and the resources that they share. A replica keeps its share of the heap while it is
 * stopped, and gives it up when it is stopped and the configuration no longer has it. Thread-safe.
 */
final class MachineReplicas implements LocalReplica.Host, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MachineReplicas.class);

    private final Supplier<List<ReplicaDefinition>> configuration;
    private final Supplier<Disk> disks;
    private final SharedWorkerThreads workers = new SharedWorkerThreads();
    private final SharedStateCache stateCache;

    /** Changed only under this object's monitor. */
    private final Map<String, LocalReplica> replicas = new ConcurrentSkipListMap<>();

    /** The weights of one reading of the configuration, which only make sense together. Guarded by this object's monitor. */
    private final Map<String, Long> configuredWeights = new TreeMap<>();

    /** @param configuration reads the configuration again, and throws {@link ConfigException} if it is invalid */
    MachineReplicas(
            List<ReplicaDefinition> definitions,
            Supplier<List<ReplicaDefinition>> configuration,
            Supplier<Disk> disks,
            long stateCacheBytes) {
        this.configuration = configuration;
        this.disks = disks;
        this.stateCache = new SharedStateCache(stateCacheBytes);
        adoptWeights(definitions);
        add(definitions);
        all().forEach(LocalReplica::markStartingUnlessStopped);
    }

    Collection<LocalReplica> all() {
        return replicas.values();
    }

    /**
     * Starts the replicas in parallel, and returns as soon as one of them runs.
     *
     * @throws ServerStartException if every replica has failed
     */
    void startAll() {
        CompletableFuture<Void> oneRuns = new CompletableFuture<>();
        var attempts = all().stream()
                .map(replica -> replica.startIfMarked().thenRun(() -> {
                    if (replica.condition().failure().isEmpty()) {
                        oneRuns.complete(null);
                    }
                }))
                .toList();
        CompletableFuture.anyOf(oneRuns, allOf(attempts)).join();
        if (oneRuns.isDone()) {
            return;
        }
        // The service manager restarts the process only after a failure that is retried.
        throwFirstFailure(ReplicaFailure::isRetried);
        throwFirstFailure(any -> true);
    }

    private void throwFirstFailure(Predicate<ReplicaFailure> selected) {
        for (LocalReplica replica : all()) {
            Optional<ReplicaFailure> failure = replica.condition().failure().filter(selected);
            if (failure.isPresent()) {
                throw new ServerStartException(
                        failure.get().processExitCode(),
                        "no replica has started. " + replica.brokerGroup() + ": "
                                + failure.get().reason());
            }
        }
    }

    /** Returns the named replicas, or all if no name is given. */
    List<LocalReplica> select(List<String> names) {
        return all().stream()
                .filter(replica -> isSelected(replica.brokerGroup(), names))
                .toList();
    }

    private static boolean isSelected(String brokerGroup, List<String> names) {
        return names.isEmpty() || names.contains(brokerGroup);
    }

    /**
     * Reads and checks the current definitions of the selected replicas that a start or restart would launch.
     *
     * @throws ReplicaControlException if one of them cannot start
     */
    List<ReplicaDefinition> checkedDefinitions(List<String> names, boolean restart) {
        Map<String, ReplicaDefinition> defined = new TreeMap<>();
        try {
            defined.putAll(refresh());
        } catch (ConfigException e) {
            throw new ReplicaControlException(
                    "nothing was changed, because the configuration is invalid: " + String.join("; ", e.problems()), e);
        }
        defined.keySet().removeIf(name -> !isSelected(name, names));
        if (restart) {
            // This process has forgotten a stopped replica if the configuration lacked it for a while.
            defined.values()
                    .removeIf(definition -> StopMarker.of(definition.dataDir()).exists()
                            && !replicas.containsKey(definition.brokerGroup()));
        }
        for (LocalReplica replica : select(names)) {
            Condition condition = replica.condition();
            boolean staysUnchanged = restart
                    ? condition.state() == State.STOPPED
                    : condition.isActive() || (names.isEmpty() && replica.runsSeparately());
            if (staysUnchanged) {
                defined.remove(replica.brokerGroup());
            } else if (!defined.containsKey(replica.brokerGroup())) {
                throw new ReplicaControlException("nothing was changed, because " + notConfigured(replica.brokerGroup())
                        + ". Run 'argosy replica stop " + replica.brokerGroup() + "'");
            }
        }
        defined.values().forEach(MachineReplicas::check);
        return List.copyOf(defined.values());
    }

    private static void check(ReplicaDefinition definition) {
        try {
            var _ = definition.check();
        } catch (ConfigException | ServerStartException e) {
            throw new ReplicaControlException(
                    "nothing was changed, because " + definition.brokerGroup() + " cannot start: "
                            + ReplicaFailure.ofStart(e).reason(),
                    e);
        }
    }

    private static String notConfigured(String brokerGroup) {
        return "the configuration no longer has a replica of " + brokerGroup + " on this machine";
    }

    /** Starts or restarts the replicas, and adds those that are new. Completes after their first attempts. */
    synchronized CompletableFuture<Void> start(List<ReplicaDefinition> definitions, boolean restart) {
        add(definitions);
        return allOf(definitions.stream()
                .map(definition -> {
                    LocalReplica replica = Objects.requireNonNull(replicas.get(definition.brokerGroup()));
                    return restart ? replica.restart(definition) : replica.start(definition);
                })
                .toList());
    }

    CompletableFuture<Void> stop(List<String> names) {
        return allOf(select(names).stream().map(LocalReplica::stop).toList());
    }

    /**
     * Forgets the stopped replicas that the configuration no longer has. A failed one stays, because a DNS outage or a partly copied
     * file can also omit it.
     */
    void forgetRetired() {
        if (all().stream().noneMatch(replica -> replica.condition().state() == State.STOPPED)) {
            return;
        }
        try {
            var _ = refresh();
        } catch (ConfigException e) {
            log.debug("the configuration is invalid, so all replicas are kept", e);
        }
    }

    private Map<String, ReplicaDefinition> refresh() {
        Map<String, ReplicaDefinition> defined = new TreeMap<>();
        configuration.get().forEach(definition -> defined.put(definition.brokerGroup(), definition));
        synchronized (this) {
            adoptWeights(defined.values());
            for (LocalReplica replica : all()) {
                if (!defined.containsKey(replica.brokerGroup())
                        && replica.condition().state() == State.STOPPED) {
                    log.info("forgot a replica, because {}", notConfigured(replica.brokerGroup()));
                    replicas.remove(replica.brokerGroup());
                    var _ = replica.close();
                    divideHeap();
                }
            }
        }
        return defined;
    }

    private synchronized void add(List<ReplicaDefinition> definitions) {
        for (ReplicaDefinition definition : definitions) {
            replicas.computeIfAbsent(definition.brokerGroup(), name -> new LocalReplica(definition, this));
        }
        divideHeap();
    }

    private synchronized void adoptWeights(Collection<ReplicaDefinition> definitions) {
        configuredWeights.clear();
        definitions.forEach(definition -> configuredWeights.put(definition.brokerGroup(), definition.memoryWeight()));
    }

    /** A replica that the configuration no longer has counts as an average one. */
    private void divideHeap() {
        long average = (long) configuredWeights.values().stream()
                .mapToLong(Long::longValue)
                .average()
                .orElse(1);
        Map<String, Long> weights = new TreeMap<>();
        replicas.keySet().forEach(name -> weights.put(name, configuredWeights.getOrDefault(name, average)));
        double total = weights.values().stream().mapToLong(Long::longValue).sum();
        all().forEach(replica -> replica.setShare(weights.getOrDefault(replica.brokerGroup(), 0L) / total));
    }

    @Override
    public Disk newDisk() {
        return disks.get();
    }

    @Override
    public ReplicaResources newResources(
            String brokerGroup, ProcessShare share, Function<ServerStatus, AutoCloseable> statusPublisher) {
        return new ReplicaResources(share, workers.poolsOf(brokerGroup), Optional.of(stateCache), statusPublisher);
    }

    @Override
    public ReplicaDefinition currentDefinition(ReplicaDefinition latest) {
        String brokerGroup = latest.brokerGroup();
        List<ReplicaDefinition> definitions;
        try {
            definitions = configuration.get();
        } catch (ConfigException e) {
            // The mistake can be in another broker group's file, or last only while a file is copied.
            log.warn(
                    "the configuration is invalid, so the retry uses the previous one: {}",
                    String.join("; ", e.problems()));
            return latest;
        }
        return definitions.stream()
                .filter(definition -> definition.brokerGroup().equals(brokerGroup))
                .findFirst()
                .orElseThrow(() -> new ServerStartException(
                        ExitCode.START_FAILED,
                        notConfigured(brokerGroup) + ". If it has moved, run 'argosy replica stop " + brokerGroup
                                + "'"));
    }

    /** Stops all replicas in parallel. */
    @Override
    public void close() {
        allOf(all().stream().map(LocalReplica::close).toList()).join();
        workers.close();
        stateCache.close();
    }

    private static CompletableFuture<Void> allOf(List<CompletableFuture<Void>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }
}
