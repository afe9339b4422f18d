package io.argosy.broker.state.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.store.StateStore.Batch;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compactions are paced. A flush is not: when the buffers are full, every write waits for it. */
class CompactionRateLimitTest {

    private static final long SLOW_BYTES_PER_SECOND = 16 << 20;

    private final Random random = new Random(1);
    private long appliedIndex;

    @Test
    void flushCausedByFullBuffersIsNotThrottled(@TempDir Path directory) {
        try (RocksStateStore store = RocksStateStore.open(directory.resolve("state"), 16 << 20)) {
            write(store);
            store.flush();
            await().until(() -> store.rateLimitBytesPerSecond() < SLOW_BYTES_PER_SECOND);
            List<Long> paces = new CopyOnWriteArrayList<>();
            store.beforeFlush(() -> paces.add(store.rateLimitBytesPerSecond()));

            while (paces.isEmpty()) {
                write(store);
                assertThat(appliedIndex)
                        .as("writes until a flush comes by itself")
                        .isLessThan(10_000);
            }

            // Closing waits for a running flush, so a later flush must not call into the store.
            store.beforeFlush(() -> {});

            assertThat(paces).allMatch(pace -> pace > 10 * SLOW_BYTES_PER_SECOND);
            await().until(() -> store.rateLimitBytesPerSecond() < SLOW_BYTES_PER_SECOND);
        }
    }

    private void write(RocksStateStore store) {
        byte[] value = new byte[16 << 10];
        random.nextBytes(value);
        appliedIndex++;
        try (Batch batch = store.newBatch()) {
            batch.put(Family.META, Long.toString(appliedIndex).getBytes(StandardCharsets.US_ASCII), value);
            store.write(batch, appliedIndex);
        }
    }
}
