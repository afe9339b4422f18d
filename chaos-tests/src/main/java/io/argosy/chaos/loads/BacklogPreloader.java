package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.IntFunction;

/** Sends the initial messages of a stress workload. */
final class BacklogPreloader {

    private static final byte[] SMALL_BODY = "x".repeat(100).getBytes(StandardCharsets.UTF_8);

    private BacklogPreloader() {}

    static ArgosyClient client(ProcessCluster cluster) {
        return ProcessCluster.client(cluster.endpoints()).build();
    }

    static byte[] smallBody() {
        return SMALL_BODY.clone();
    }

    /** @throws IllegalStateException if any send fails, because the workload would then be smaller than intended */
    static void send(ProcessCluster cluster, int count, IntFunction<Message> messages) throws InterruptedException {
        // Allow enough sends in flight to fill batches, but few enough to fit in this process's heap.
        runConcurrently(cluster, count, 100_000, (producer, i) -> producer.sendAsync(messages.apply(i)));
    }

    /** Sends {@code count} transactional messages without committing or rolling back any of them. */
    static void openTransactions(ProcessCluster cluster, int count, int atOnce, IntFunction<Message> messages)
            throws InterruptedException {
        runConcurrently(cluster, count, atOnce, (producer, i) -> producer.sendInTransactionAsync(messages.apply(i)));
    }

    private static void runConcurrently(
            ProcessCluster cluster, int count, int atOnce, BiFunction<Producer, Integer, CompletableFuture<?>> send)
            throws InterruptedException {
        Semaphore room = new Semaphore(atOnce);
        AtomicInteger failed = new AtomicInteger();
        try (ArgosyClient client = client(cluster);
                Producer producer = client.producer().build()) {
            for (int i = 0; i < count; i++) {
                room.acquire();
                var _ = send.apply(producer, i).whenComplete((receipt, failure) -> {
                    if (failure != null) {
                        failed.incrementAndGet();
                    }
                    room.release();
                });
            }
            room.acquire(atOnce);
        }
        if (failed.get() > 0) {
            throw new IllegalStateException(failed + " of " + count + " messages were not stored");
        }
    }
}
