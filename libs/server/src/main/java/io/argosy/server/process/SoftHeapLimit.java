package io.argosy.server.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import io.argosy.wire.grpc.AlignedTasks;
import io.argosy.wire.grpc.DaemonThreads;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.function.LongConsumer;

/**
 * Keeps a lightly loaded process within half of its heap. Shenandoah collects only when the heap is nearly full, so garbage
 * would make the whole heap resident at any rate. The limit only starts collections earlier, and allocations can exceed it.
 * It is lifted while collections are frequent, because they would then cost CPU time (ADR 65).
 */
public final class SoftHeapLimit {

    private static final String OPTION = "SoftMaxHeapSize";
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** Two collections within this many checks lift the limit. */
    private static final int FREQUENT_CHECKS_MAX = 4;

    /** The limit returns after this many checks without a collection. */
    private static final int QUIET_CHECKS_MIN = 20;

    private final long heapBytes;
    private final LongConsumer setLimit;
    private long limitBytes;
    private long lastCollectionCount;
    private long checksSinceCollection = QUIET_CHECKS_MIN;
    private long survivingBytes;
    private boolean lifted;

    SoftHeapLimit(long heapBytes, long collectionCount, LongConsumer setLimit) {
        this.heapBytes = heapBytes;
        this.setLimit = setLimit;
        this.limitBytes = heapBytes;
        this.lastCollectionCount = collectionCount;
    }

    /** Manages this process's limit until it exits. Does nothing with another collector, or if the operator has set the limit. */
    public static void start() {
        ManagementFactory.getGarbageCollectorMXBeans().stream()
                .filter(collector -> collector.getName().equals("Shenandoah Cycles"))
                .findFirst()
                .ifPresent(SoftHeapLimit::start);
    }

    private static void start(GarbageCollectorMXBean collector) {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        VMOption.Origin origin = jvm.getVMOption(OPTION).getOrigin();
        if (origin != VMOption.Origin.DEFAULT && origin != VMOption.Origin.ERGONOMIC) {
            return;
        }
        Runtime runtime = Runtime.getRuntime();
        var limit = new SoftHeapLimit(
                Long.parseLong(jvm.getVMOption(OPTION).getValue()),
                collector.getCollectionCount(),
                bytes -> jvm.setVMOption(OPTION, Long.toString(bytes)));
        AlignedTasks.ofProcess()
                .schedule(
                        Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("heap-limit")),
                        CHECK_INTERVAL,
                        () -> limit.check(
                                collector.getCollectionCount(), runtime.totalMemory() - runtime.freeMemory()));
    }

    void check(long collectionCount, long usedBytes) {
        long collections = collectionCount - lastCollectionCount;
        lastCollectionCount = collectionCount;
        checksSinceCollection++;
        if (collections > 0) {
            lifted |= collections > 1 || checksSinceCollection <= FREQUENT_CHECKS_MAX;
            checksSinceCollection = 0;
            survivingBytes = usedBytes;
        } else if (checksSinceCollection >= QUIET_CHECKS_MIN) {
            lifted = false;
        }
        // Shenandoah would collect continuously if the surviving objects came close to the limit.
        long nextBytes = lifted ? heapBytes : Math.min(heapBytes, Math.max(heapBytes / 2, 2 * survivingBytes));
        if (nextBytes != limitBytes) {
            limitBytes = nextBytes;
            setLimit.accept(nextBytes);
        }
    }
}
