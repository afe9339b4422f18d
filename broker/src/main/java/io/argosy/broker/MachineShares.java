package io.argosy.broker;

import static io.argosy.broker.BrokerConfigKeys.DATA_DIR;
import static io.argosy.broker.BrokerConfigKeys.RAFT_MAX_BYTES;
import static io.argosy.broker.BrokerConfigKeys.STATE_STORE_MEMORY;
import static io.argosy.server.doctor.LinuxSystemInfo.formatSize;

import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerArguments;
import io.argosy.server.doctor.DiskChecks;
import io.argosy.server.doctor.LinuxSystemInfo;
import io.argosy.server.doctor.SystemCheckResult;
import io.argosy.server.doctor.SystemChecks;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Divides a machine among the broker groups of one file, and checks that its replicas fit together (ADR 102). */
public final class MachineShares {

    /** The least memory of a replica. The same amount is left for the name server. */
    public static final long MEMORY_MIN = 512L << 20;

    private static final long DEFAULT_HEAP_MAX = 768L << 20;

    private static final int READ_THREADS_MIN = 2;

    /** A thread that reads from disk keeps about 2 MiB of direct buffers, whose limit is half of the heap. */
    private static final long HEAP_BYTES_PER_READ_THREAD = 48L << 20;

    private MachineShares() {}

    /** Prints the MiB from which {@code scripts/jvm.sh} derives the heap. Takes the broker's arguments. */
    public static void main(String[] args) {
        ResolvedConfig config = ServerArguments.parse(List.of(args)).load(BrokerConfigKeys.ALL, System.getenv());
        long memory = new SystemChecks(LinuxSystemInfo.withRoot(BrokerDoctor.ROOT), "").physicalMemoryBytes();
        System.out.println("share=" + (jvmBytes(config, memory, config.groups().size()) >> 20));
    }

    /** Every broker group counts, because a move can bring it here, and running replicas cannot shrink. */
    private static long jvmBytes(ResolvedConfig config, long machineBytes, int groups) {
        long configured = config.get(GroupKeys.REPLICA_MEMORY);
        long share = configured > 0 ? configured : (machineBytes - MEMORY_MIN) / groups;
        long extraCache = Math.max(0, config.get(STATE_STORE_MEMORY) - BrokerConfig.Memory.DEFAULT.stateBytes());
        return Math.max(MEMORY_MIN, share - extraCache);
    }

    /** Returns the size of a pool of read threads: the replica's share of the cores, as far as its memory allows. */
    static int readThreads(BrokerConfig config, int cores, long heapBytes) {
        int replicas =
                Math.max(config.placement().brokerGroupsInFile(), config.raft().replicasPerDisk());
        return (int) Math.max(READ_THREADS_MIN, Math.min(cores / replicas, heapBytes / HEAP_BYTES_PER_READ_THREAD));
    }

    /** Returns the sums for this machine's replicas, or nothing if it has only one. */
    static List<SystemCheckResult> check(
            ResolvedConfig own, BrokerConfig bound, Function<String, SystemChecks> systemOfGroup) {
        String host =
                bound.hosts().map(list -> list.ownAddresses().peer().host()).orElse("");
        Map<String, ResolvedConfig> local = new TreeMap<>(own.groups());
        local.values().removeIf(group -> !GroupKeys.usesHost(group, host));
        local.put(bound.group(), own);
        if (local.size() == 1) {
            return List.of();
        }
        SystemChecks system = systemOfGroup.apply(bound.group());
        long memory = system.physicalMemoryBytes();
        long needed = MEMORY_MIN;
        for (var group : local.entrySet()) {
            long defaultHeap = jvmBytes(group.getValue(), memory, own.groups().size()) * 2 / 5;
            long heap = systemOfGroup.apply(group.getKey()).heapBytes().orElse(Math.min(DEFAULT_HEAP_MAX, defaultHeap));
            needed += Math.max(MEMORY_MIN, 2 * heap + group.getValue().get(STATE_STORE_MEMORY));
        }
        var sum = SystemCheckResult.ok(
                "shared memory", formatSize(memory), formatSize(needed) + " for " + local.keySet());
        String fix = "lower -Xmx or the memory.* keys and restart the replicas, or use another machine";
        return List.of(
                sum.problemIf(needed > memory, "their heaps, buffers and caches do not fit beside a name server", fix),
                checkDisk(new DiskChecks(system.systemInfo(), bound.dataDir()), new TreeMap<>(local)));
    }

    private static SystemCheckResult checkDisk(DiskChecks disk, Map<String, ResolvedConfig> groups) {
        groups.values().removeIf(group -> !disk.isOnSameDisk(group.get(DATA_DIR)));
        long needed = groups.values().stream()
                .mapToLong(group -> DiskChecks.unusedBytes(group.get(DATA_DIR), group.get(RAFT_MAX_BYTES)))
                .sum();
        boolean unlimited = groups.values().stream()
                .anyMatch(group -> !group.isDefault(RAFT_MAX_BYTES) && group.get(RAFT_MAX_BYTES) == 0);
        String wanted = formatSize(needed) + " for " + groups.keySet();
        String fix = "divide the disk with raft.maxBytes, add space, or use another machine";
        return SystemCheckResult.ok("shared disk", formatSize(disk.freeBytes()) + " free", wanted)
                .problemIf(unlimited && groups.size() > 1, "raft.maxBytes 0 counts the space of the others", fix)
                .problemIf(needed > disk.freeBytes(), "they cannot all grow to their raft.maxBytes", fix);
    }
}
