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
 *
 * @param listenerCalls the messages that the listener received; a short run or a small log retains too few for a stall
 */
record StalledConsumerHeap(int listenerCalls, int cachedMessages, double heapMib) {

    private static final int CACHE_MIB = 16;

    /** The cache size counts the messages' bytes, but not the objects that hold them. */
    private static final int HEAP_MIB_MAX = CACHE_MIB * 3 / 2;

    private static final int MESSAGES_BEFORE_STALL = 200_000;
    private static final int OBSERVATION_MILLIS = 2000;
    private static final Duration IDLE_TIME_MAX = Duration.ofSeconds(30);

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
                awaitStallOrEndOfBacklog(calls);
                PollingWaiter.pause(OBSERVATION_MILLIS);
                return new StalledConsumerHeap(calls.get(), consumer.cachedMessages(), liveHeapMib() - beforeMib);
            } finally {
                measured.complete(ConsumeResult.SUCCESS);
            }
        }
    }

    private static void awaitStallOrEndOfBacklog(AtomicInteger calls) {
        while (true) {
            int before = calls.get();
            if (before > MESSAGES_BEFORE_STALL || !PollingWaiter.waitUntil(IDLE_TIME_MAX, () -> calls.get() > before)) {
                return;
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
        if (listenerCalls <= MESSAGES_BEFORE_STALL) {
            return String.format(
                    Locale.ROOT,
                    "the push consumer did NOT STALL: it received %d messages and needs over %d; heap %.1f MiB, limit %d",
                    listenerCalls,
                    MESSAGES_BEFORE_STALL,
                    heapMib,
                    HEAP_MIB_MAX);
        }
        return String.format(
                Locale.ROOT,
                "heap of a stalled push consumer with a cache of %d MiB: %.1f MiB for %d messages, limit %d",
                CACHE_MIB,
                heapMib,
                cachedMessages,
                HEAP_MIB_MAX);
    }
}
