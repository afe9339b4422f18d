package io.argosy.chaos.soak;

import io.argosy.chaos.PollingWaiter;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.PushConsumer;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The heap of a push consumer whose listener stalls in a backlog. The listener is fast at first, so that only the
 * configured cache size limits the prefetch.
 */
record StalledConsumerHeap(int cachedMessages, double heapMib) {

    private static final int CACHE_MIB = 16;

    /** The cache size counts the messages' bytes, but not the objects that hold them. */
    private static final int HEAP_MIB_MAX = CACHE_MIB * 3 / 2;

    private static final int MESSAGES_BEFORE_STALL = 200_000;
    private static final int OBSERVATION_MILLIS = 2000;

    /** Measures the growth of this process's live heap, so its other clients must be idle. */
    static StalledConsumerHeap measure(ArgosyClient client, String topic) {
        double beforeMib = liveHeapMib();
        AtomicInteger calls = new AtomicInteger();
        CompletableFuture<ConsumeResult> measured = new CompletableFuture<>();
        try (PushConsumer consumer = client.pushConsumer("stalled")
                .subscribe(topic)
                .cache(1 << 20, CACHE_MIB << 20)
                .listener(message ->
                        calls.incrementAndGet() <= MESSAGES_BEFORE_STALL ? ConsumeResult.SUCCESS : measured.join())
                .build()) {
            try {
                // A short run or a small log retains too few messages for a stall.
                PollingWaiter.waitUntil(Duration.ofSeconds(30), () -> calls.get() > MESSAGES_BEFORE_STALL);
                PollingWaiter.pause(OBSERVATION_MILLIS);
                return new StalledConsumerHeap(consumer.cachedMessages(), liveHeapMib() - beforeMib);
            } finally {
                measured.complete(ConsumeResult.SUCCESS);
            }
        }
    }

    private static double liveHeapMib() {
        var memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        return memory.getHeapMemoryUsage().getUsed() / (double) (1 << 20);
    }

    boolean isViolation() {
        return heapMib > HEAP_MIB_MAX;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "heap of a stalled push consumer with a cache of %d MiB: %.1f MiB for %d messages, limit %d",
                CACHE_MIB,
                heapMib,
                cachedMessages,
                HEAP_MIB_MAX);
    }
}
