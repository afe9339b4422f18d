package io.argosy.broker;

import static io.argosy.broker.BrokerConfigKeys.DATA_DIR;
import static io.argosy.broker.BrokerConfigKeys.RAFT_MAX_BYTES;
import static io.argosy.broker.BrokerConfigKeys.STATE_STORE_MEMORY;
import static io.argosy.server.doctor.LinuxSystemInfo.formatSize;

import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerArguments;
import io.argosy.server.doctor.DiskChecks;
import io.argosy.server.doctor.LinuxSystemInfo;
import io.argosy.server.doctor.SystemCheckResult;
import io.argosy.server.doctor.SystemChecks;
import java.util.Collection;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Divides a machine among the broker groups of one file, and checks that its replicas fit together (ADRs 102 and 140). */
public final class MachineShares {

    /** The least memory of a process. The same amount is left for the name server. */
    public static final long MEMORY_MIN = 512L << 20;

    /** The least memory of a replica that shares its process. */
    public static final long REPLICA_MEMORY_MIN = 128L << 20;

    private static final long DEFAULT_HEAP_MAX = 768L << 20;

    /** The default heap of a shared process grows by this much per replica, as far as the memory allows. */
    private static final long SHARED_HEAP_PER_REPLICA = 256L << 20;

    private static final long SHARED_HEAP_PER_REPLICA_MIN = 48L << 20;

    /** A buffer of this size holds the largest request. */
    private static final long LOWERED_DEFAULT_MIN = 8L << 20;

    private static final int READ_THREADS_MIN = 2;

    /** A thread that reads from disk keeps about 2 MiB of direct buffers, whose limit is half of the heap. */
    private static final long HEAP_BYTES_PER_READ_THREAD = 48L << 20;

    private MachineShares() {}

    /**
     * Prints the MiB from which {@code scripts/jvm.sh} derives the heap, and the largest default heap. Takes the broker's
     * arguments.
     */
    public static void main(String[] args) {
        ServerArguments arguments = ServerArguments.parse(List.of(args));
        var files = new BrokerFiles(arguments.configFile(), System.getenv(), arguments.flags());
        long memory = new SystemChecks(LinuxSystemInfo.withRoot(BrokerDoctor.ROOT), "").physicalMemoryBytes();
        if (files.selectsMachine()) {
            Collection<ResolvedConfig> replicas =
                    MachineConfig.readRequiringReplicas(files).resolved().values();
            System.out.println("share=" + (sharedJvmBytes(replicas, memory) >> 20));
            System.out.println("heap=" + (sharedHeapMax(replicas.size()) >> 20));
            return;
        }
        ResolvedConfig config = files.loadSelected();
        if (!config.groups().isEmpty()) {
            System.out.println(
                    "share=" + (jvmBytes(config, memory, config.groups().size()) >> 20));
        }
    }

    /** Returns the memory of a process that runs these replicas. */
    private static long sharedJvmBytes(Collection<ResolvedConfig> replicas, long machineBytes) {
        long memory = allSetMemory(replicas)
                ? replicas.stream()
                        .mapToLong(replica -> replica.get(GroupKeys.REPLICA_MEMORY))
                        .sum()
                : machineBytes - MEMORY_MIN;
        return Math.max(
                MEMORY_MIN,
                memory
                        - replicas.stream()
                                .mapToLong(MachineShares::extraCacheBytes)
                                .sum());
    }

    private static long sharedHeapMax(int replicas) {
        return Math.max(DEFAULT_HEAP_MAX, replicas * SHARED_HEAP_PER_REPLICA);
    }

    private static boolean allSetMemory(Collection<ResolvedConfig> replicas) {
        return replicas.stream().allMatch(replica -> replica.get(GroupKeys.REPLICA_MEMORY) > 0);
    }

    private static long extraCacheBytes(ResolvedConfig config) {
        return Math.max(0, config.get(STATE_STORE_MEMORY) - BrokerConfig.Memory.DEFAULT.stateBytes());
    }

    /** Returns a replica's weight in the shared heap. Without {@code memory.replicaBytes}, it gets the others' average. */
    static long memoryWeight(ResolvedConfig own, Collection<ResolvedConfig> replicas) {
        if (own.get(GroupKeys.REPLICA_MEMORY) > 0) {
            return own.get(GroupKeys.REPLICA_MEMORY);
        }
        return (long) replicas.stream()
                .mapToLong(replica -> replica.get(GroupKeys.REPLICA_MEMORY))
                .filter(bytes -> bytes > 0)
                .average()
                .orElse(MEMORY_MIN);
    }

    /** Lowers the defaults of the buffers and caches that would not fit a replica's share of the heap. */
    static ResolvedConfig withDefaultsForHeap(ResolvedConfig config, long heapBytes) {
        ResolvedConfig fitted = lowerDefault(config, BrokerConfigKeys.TAIL_CACHE, heapBytes / 8);
        fitted = lowerDefault(fitted, BrokerConfigKeys.MEMORY_BUFFERED_REQUESTS, heapBytes / 8);
        fitted = lowerDefault(fitted, BrokerConfigKeys.UNCOMMITTED_BYTES, heapBytes / 3);
        return lowerDefault(fitted, STATE_STORE_MEMORY, heapBytes / 4);
    }

    private static ResolvedConfig lowerDefault(ResolvedConfig config, ConfigKey<Long> key, long bytes) {
        long wholeMebibytes = Math.max(LOWERED_DEFAULT_MIN, bytes) >> 20 << 20;
        return config.withDefault(key, Math.min(config.get(key), wholeMebibytes));
    }

    /** Returns the size of the state cache that these replicas share. */
    static long stateCacheBytes(Collection<ResolvedConfig> replicas, long heapBytes) {
        return replicas.stream()
                .mapToLong(replica -> withDefaultsForHeap(replica, heapBytes / replicas.size())
                        .get(STATE_STORE_MEMORY))
                .sum();
    }

    static void requireMemoryForOwnProcess(ResolvedConfig config) {
        long memory = config.get(GroupKeys.REPLICA_MEMORY);
        if (memory > 0 && memory < MEMORY_MIN) {
            throw new ConfigException(List.of(config.conflictMessage(
                    "must be at least 512MiB for a replica in a process of its own", GroupKeys.REPLICA_MEMORY)));
        }
    }

    /** Returns the memory of a replica's own process. Every broker group counts, because a move can bring it here, and running replicas cannot shrink. */
    private static long jvmBytes(ResolvedConfig config, long machineBytes, int groups) {
        long configured = config.get(GroupKeys.REPLICA_MEMORY);
        long share = configured > 0 ? configured : (machineBytes - MEMORY_MIN) / groups;
        return Math.max(MEMORY_MIN, share - extraCacheBytes(config));
    }

    /** Returns the size of a pool of read threads: the replica's share of the cores, as far as its memory allows. */
    static int readThreads(BrokerConfig config, int cores, long heapBytes) {
        int replicas =
                Math.max(config.placement().brokerGroupsInFile(), config.raft().replicasPerDisk());
        return (int) Math.max(READ_THREADS_MIN, Math.min(cores / replicas, heapBytes / HEAP_BYTES_PER_READ_THREAD));
    }

    /**
     * Returns the sums for this machine's replicas, or nothing if it has only one.
     *
     * @param inProcess all replicas of a shared process, whichever files define them; empty for a process with one replica
     */
    static List<SystemCheckResult> check(
            ResolvedConfig own,
            BrokerConfig bound,
            Map<String, ResolvedConfig> inProcess,
            Function<String, SystemChecks> systemOfGroup) {
        Map<String, ResolvedConfig> local =
                new TreeMap<>(inProcess.isEmpty() ? entriesOnHostOf(own, bound) : inProcess);
        local.put(bound.group(), own);
        if (local.size() == 1) {
            return List.of();
        }
        SystemChecks system = systemOfGroup.apply(bound.group());
        return List.of(
                inProcess.isEmpty()
                        ? checkSeparateProcesses(local, own.groups().size(), system, systemOfGroup)
                        : checkSharedProcess(local, system),
                checkDisk(new DiskChecks(system.systemInfo(), bound.dataDir()), new TreeMap<>(local)));
    }

    private static Map<String, ResolvedConfig> entriesOnHostOf(ResolvedConfig own, BrokerConfig bound) {
        String host =
                bound.hosts().map(list -> list.ownAddresses().peer().host()).orElse("");
        Map<String, ResolvedConfig> entries = new TreeMap<>(own.groups());
        entries.values().removeIf(group -> !GroupKeys.usesHost(group, host));
        return entries;
    }

    private static SystemCheckResult checkSharedProcess(Map<String, ResolvedConfig> local, SystemChecks system) {
        long memory = system.physicalMemoryBytes();
        long defaultHeap = Math.min(sharedHeapMax(local.size()), sharedJvmBytes(local.values(), memory) * 2 / 5);
        long heap = system.heapBytes().orElse(defaultHeap);
        long needed = MEMORY_MIN + Math.max(MEMORY_MIN, 2 * heap + stateCacheBytes(local.values(), heap));
        LongSummaryStatistics weights = local.values().stream()
                .mapToLong(replica -> memoryWeight(replica, local.values()))
                .summaryStatistics();
        double smallestShare = (double) heap * weights.getMin() / weights.getSum();
        return checkMemory(memory, needed, local)
                .problemIf(
                        smallestShare < SHARED_HEAP_PER_REPLICA_MIN,
                        "each replica needs " + formatSize(SHARED_HEAP_PER_REPLICA_MIN) + " of the heap",
                        "raise -Xmx or the memory and restart the process, make memory.replicaBytes more equal, or use another machine");
    }

    private static SystemCheckResult checkSeparateProcesses(
            Map<String, ResolvedConfig> local,
            int groupsInFile,
            SystemChecks system,
            Function<String, SystemChecks> systemOfGroup) {
        long memory = system.physicalMemoryBytes();
        long needed = MEMORY_MIN;
        for (var group : local.entrySet()) {
            long defaultHeap = jvmBytes(group.getValue(), memory, groupsInFile) * 2 / 5;
            long heap = systemOfGroup.apply(group.getKey()).heapBytes().orElse(Math.min(DEFAULT_HEAP_MAX, defaultHeap));
            needed += Math.max(MEMORY_MIN, 2 * heap + group.getValue().get(STATE_STORE_MEMORY));
        }
        return checkMemory(memory, needed, local);
    }

    private static SystemCheckResult checkMemory(long memory, long needed, Map<String, ResolvedConfig> local) {
        return SystemCheckResult.ok("shared memory", formatSize(memory), formatSize(needed) + " for " + local.keySet())
                .problemIf(
                        needed > memory,
                        "their heaps, buffers and caches do not fit beside a name server",
                        "lower -Xmx or the memory.* keys and restart the replicas, or use another machine");
    }

    private static SystemCheckResult checkDisk(DiskChecks disk, Map<String, ResolvedConfig> groups) {
        groups.values().removeIf(group -> !disk.isOnSameDisk(group.get(DATA_DIR)));
        long needed = groups.values().stream()
                .mapToLong(group -> DiskChecks.unusedBytes(group.get(DATA_DIR), group.get(RAFT_MAX_BYTES)))
                .sum();
        boolean unlimited = groups.values().stream().anyMatch(group -> group.get(RAFT_MAX_BYTES) == 0);
        String wanted = formatSize(needed) + " for " + groups.keySet();
        String fix =
                "move old data directories off this disk, divide it with raft.maxBytes, add space, or use another machine";
        return SystemCheckResult.ok("shared disk", formatSize(disk.freeBytes()) + " free", wanted)
                .problemIf(unlimited && groups.size() > 1, "raft.maxBytes 0 counts the space of the others", fix)
                .problemIf(needed > disk.freeBytes(), "they cannot all grow to their raft.maxBytes", fix);
    }
}
