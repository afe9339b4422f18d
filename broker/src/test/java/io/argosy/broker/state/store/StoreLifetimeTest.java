package io.argosy.broker.state.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.store.StateStore.Batch;
import io.argosy.broker.state.store.StateStore.Family;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No order of calls reaches freed native memory. Without the guard, these tests crash the JVM. */
final class StoreLifetimeTest {

    private static final long MEMORY_BYTES = 8 << 20;
    private static final byte[] FIRST_KEY = bytes("a");
    private static final byte[] END_KEY = bytes("z");

    @TempDir
    private Path directory = Path.of(".");

    private final AtomicLong appliedIndex = new AtomicLong();

    @FunctionalInterface
    private interface Call {
        void run() throws IOException;
    }

    @Test
    void everyCallAfterCloseIsRejected() throws IOException {
        Path snapshot = snapshotOf("new");
        RocksStateStore store = open("old", step -> {});
        try (Batch batch = store.newBatch()) {
            store.close();
            store.close();

            List<Call> calls = new ArrayList<>(readCalls(store));
            calls.addAll(List.of(
                    () -> batch.put(Family.TOPICS, FIRST_KEY, FIRST_KEY),
                    () -> batch.delete(Family.TOPICS, FIRST_KEY),
                    () -> batch.deleteRange(Family.TOPICS, FIRST_KEY, END_KEY),
                    () -> store.write(batch, 100),
                    store::newBatch,
                    () -> store.restore(snapshot)));
            calls.forEach(call -> assertThatThrownBy(call::run).isInstanceOf(StoreClosedException.class));
        }
    }

    @Test
    void closedBatchIsRejected() {
        try (RocksStateStore store = open("old", step -> {})) {
            Batch batch = store.newBatch();
            batch.close();

            assertThatThrownBy(() -> batch.put(Family.TOPICS, FIRST_KEY, FIRST_KEY))
                    .hasMessage("the batch is closed");
            assertThatThrownBy(() -> store.write(batch, 100)).hasMessage("the batch is closed");
        }
    }

    @RepeatedTest(3)
    void readersAndAWriterRacingWithCloseAreRejected() throws Exception {
        try (RocksStateStore store = open("old", step -> {})) {
            List<FutureTask<Void>> users = startReadersAndWriter(store);

            closeNow(store);

            users.forEach(StoreLifetimeTest::assertRejected);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void readersAndAWriterRacingWithAFailingRestoreAreRejected(int failingStep) throws Exception {
        Path snapshot = snapshotOf("new");
        AtomicInteger steps = new AtomicInteger();
        try (RocksStateStore store = open("old", step -> {
            if (steps.incrementAndGet() == failingStep) {
                throw new IOException("the disk failed");
            }
        })) {
            List<FutureTask<Void>> users = startReadersAndWriter(store);

            assertThatThrownBy(() -> store.restore(snapshot)).hasMessage("the disk failed");

            users.forEach(StoreLifetimeTest::assertRejected);
        }
    }

    @Test
    void closeEndsAScanAtItsNextRow() throws Exception {
        try (RocksStateStore store = open("old", step -> {})) {
            List<String> rows = new ArrayList<>();
            FutureTask<Void> closing = task(store::close);

            assertThatThrownBy(() -> store.scan(Family.TOPICS, FIRST_KEY, END_KEY, (key, value) -> {
                        rows.add(text(key));
                        startAndAwaitBlocked(closing);
                        return true;
                    }))
                    .isInstanceOf(StoreClosedException.class);

            closing.get();
            assertThat(rows).containsExactly("a");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void scanYieldsToARestoreAndContinuesInTheNewState(boolean ascending) throws Exception {
        Path snapshot = snapshotOf("new");
        try (RocksStateStore store = open("old", step -> {})) {
            List<String> rows = new ArrayList<>();
            List<String> nested = new ArrayList<>();
            FutureTask<Void> restoring = task(() -> store.restore(snapshot));
            BiPredicate<byte[], byte[]> visitor = (key, value) -> {
                if (rows.isEmpty()) {
                    startAndAwaitBlocked(restoring);
                    store.scan(
                            Family.TOPICS, FIRST_KEY, END_KEY, (innerKey, innerValue) -> nested.add(text(innerValue)));
                }
                return rows.add(text(key) + " " + text(value));
            };

            if (ascending) {
                store.scan(Family.TOPICS, FIRST_KEY, END_KEY, visitor);
            } else {
                store.scanBackwards(Family.TOPICS, FIRST_KEY, END_KEY, visitor);
            }

            restoring.get();
            assertThat(nested).containsExactly("old", "old", "old");
            assertThat(rows)
                    .isEqualTo(ascending ? List.of("a old", "b new", "c new") : List.of("c old", "b new", "a new"));
        }
    }

    @Test
    void closeFromAVisitorFailsInsteadOfDeadlocking() {
        try (RocksStateStore store = open("old", step -> {})) {
            assertThatThrownBy(() -> store.scan(Family.TOPICS, FIRST_KEY, END_KEY, (key, value) -> {
                        closeNow(store);
                        return true;
                    }))
                    .isInstanceOf(IllegalStateException.class);
        }
    }

    /** Hides the explicit close from the compiler's try-with-resources warning. */
    private static void closeNow(StateStore store) {
        store.close();
    }

    private List<Call> readCalls(RocksStateStore store) {
        AtomicInteger copies = new AtomicInteger();
        return List.of(
                () -> store.get(Family.TOPICS, FIRST_KEY),
                () -> store.scan(
                        Family.TOPICS,
                        FIRST_KEY,
                        END_KEY,
                        (key, value) -> store.get(Family.TOPICS, key).isPresent()),
                () -> store.scanBackwards(Family.TOPICS, FIRST_KEY, END_KEY, (key, value) -> true),
                store::durableAppliedIndex,
                store::durableBytes,
                store::rateLimitBytesPerSecond,
                store::flush,
                () -> store.verifyNextFileChecksums(""),
                () -> store.snapshot(directory.resolve("copy-" + copies.incrementAndGet())));
    }

    /** Repeats each kind of call on its own thread until it throws; returns once every call has succeeded. */
    private List<FutureTask<Void>> startReadersAndWriter(RocksStateStore store) throws InterruptedException {
        List<Call> calls = new ArrayList<>(readCalls(store));
        // The calls that wait for the disk start first, so that the others do not spin meanwhile.
        Collections.reverse(calls);
        calls.add(() -> write(store, "old"));
        List<FutureTask<Void>> tasks = new ArrayList<>();
        for (Call call : calls) {
            CountDownLatch running = new CountDownLatch(1);
            FutureTask<Void> task = task(() -> {
                try {
                    call.run();
                } finally {
                    running.countDown();
                }
                while (true) {
                    call.run();
                }
            });
            new Thread(task, "store-user").start();
            tasks.add(task);
            running.await();
        }
        return tasks;
    }

    private static void assertRejected(FutureTask<Void> user) {
        assertThatThrownBy(user::get)
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(StoreClosedException.class);
    }

    private static FutureTask<Void> task(Call call) {
        return new FutureTask<>(() -> {
            call.run();
            return null;
        });
    }

    private static void startAndAwaitBlocked(Runnable task) {
        Thread thread = new Thread(task, "store-owner");
        thread.start();
        await().until(() -> thread.getState() == Thread.State.WAITING);
    }

    private RocksStateStore open(String value, StateDirectory.StepListener steps) {
        RocksStateStore store = RocksStateStore.open(new StateDirectory(directory.resolve(value), steps), MEMORY_BYTES);
        write(store, value);
        store.flush();
        return store;
    }

    private Path snapshotOf(String value) throws IOException {
        try (RocksStateStore other = open(value, step -> {})) {
            other.snapshot(directory.resolve("snapshot"));
        }
        return directory.resolve("snapshot");
    }

    private void write(StateStore store, String value) {
        try (Batch batch = store.newBatch()) {
            List.of("a", "b", "c").forEach(key -> batch.put(Family.TOPICS, bytes(key), bytes(value)));
            store.write(batch, appliedIndex.incrementAndGet());
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }
}
