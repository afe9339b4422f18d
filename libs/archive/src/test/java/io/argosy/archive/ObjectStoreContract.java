package io.argosy.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The behavior that every {@link ObjectStore} must have. A subclass runs it against one implementation. */
public abstract class ObjectStoreContract {

    /** Returns the empty store of the current test. */
    protected abstract ObjectStore store();

    @Test
    void secondCreateFailsAndChangesNothing() throws IOException {
        assertThat(store().create("g/a", new byte[] {1})).isTrue();

        assertThat(store().create("g/a", new byte[] {2, 2})).isFalse();

        assertThat(store().get("g/a", 0, 10).orElseThrow()).containsExactly(1);
    }

    @Test
    void concurrentCreatesHaveOneWinner() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            for (int round = 0; round < 5; round++) {
                String key = "g/race-" + round;
                CyclicBarrier start = new CyclicBarrier(4);
                List<Future<Boolean>> results = new ArrayList<>();
                for (byte writer = 0; writer < 4; writer++) {
                    byte[] content = {writer};
                    results.add(threads.submit(() -> {
                        start.await();
                        return store().create(key, content);
                    }));
                }
                List<Integer> winners = new ArrayList<>();
                for (int writer = 0; writer < 4; writer++) {
                    if (results.get(writer).get(60, TimeUnit.SECONDS)) {
                        winners.add(writer);
                    }
                }
                assertThat(winners).containsExactly((int) store().get(key, 0, 1).orElseThrow()[0]);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void getReturnsThePartOfTheRangeThatExists() throws IOException {
        store().create("g/a", new byte[] {0, 1, 2, 3, 4});
        store().create("g/empty", new byte[0]);

        assertThat(store().get("g/a", 1, 2).orElseThrow()).containsExactly(1, 2);
        assertThat(store().get("g/a", 3, 100).orElseThrow()).containsExactly(3, 4);
        assertThat(store().get("g/a", 5, 1).orElseThrow()).isEmpty();
        assertThat(store().get("g/empty", 0, 100).orElseThrow()).isEmpty();
        assertThat(store().get("g/absent", 0, 100)).isEmpty();
        assertThat(store().get("absent/a", 0, 100)).isEmpty();
    }

    @Test
    void largeObjectIsReturnedUnchanged() throws IOException {
        byte[] content = new byte[(1 << 20) + 3];
        new Random(1).nextBytes(content);

        store().create("g/large", content);

        assertThat(store().get("g/large", 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow())
                .isEqualTo(content);
    }

    @Test
    void listReturnsPagesOfTheObjectsDirectlyInADirectory() throws IOException {
        for (String key : List.of("g/d", "g/b", "g/c/nested", "g/a", "g/e", "g2/a", "g=20x/a")) {
            store().create(key, new byte[3]);
        }

        assertThat(store().list("g/", "", 3))
                .containsExactly(
                        new ObjectStore.ListedObject("g/a", 3),
                        new ObjectStore.ListedObject("g/b", 3),
                        new ObjectStore.ListedObject("g/d", 3));
        assertThat(store().list("g/", "g/d", 3)).containsExactly(new ObjectStore.ListedObject("g/e", 3));
        assertThat(store().list("absent/", "", 3)).isEmpty();
        assertThat(store().listDirectories("")).containsExactly("g", "g2", "g=20x");
        assertThat(store().listDirectories("g/")).containsExactly("c");
        assertThat(store().listDirectories("absent/")).isEmpty();
    }

    @Test
    void deleteIsIdempotentAndFreesTheKey() throws IOException {
        store().create("g/a", new byte[1]);

        store().delete("g/a");
        store().delete("g/a");

        assertThat(store().list("g/", "", 10)).isEmpty();
        assertThat(store().create("g/a", new byte[1])).isTrue();
    }

    @Test
    void encryptedArchiveCanBeWrittenRestoredAndVerified(@TempDir Path scratch) throws IOException {
        SampleArchive sample = new SampleArchive(store(), SampleArchive.keys(), "g1", scratch);
        sample.append(10)
                .commitCheckpoint(8, 1)
                .append(20)
                .commitCheckpoint(18, 12)
                .expire(19);

        RestorePlan plan = sample.timeline().planRestoreAt(SampleArchive.timeOf(19));

        assertThat(plan.end().index()).isEqualTo(19);
        assertThat(SampleArchive.read(sample.timeline(), 12, 19)).isEqualTo(SampleArchive.entries("a", 12, 19));
        assertThat(sample.archive.verify(false, VerificationProgress.NONE).problems())
                .isEmpty();
        assertThat(Archive.listBrokerGroups(store())).containsExactly("g1");
    }

    @Test
    void readStreamsAWholeObjectAndPassesOnTheExceptionOfItsReader() throws IOException {
        byte[] content = new byte[3 << 20];
        new SplittableRandom(1).nextBytes(content);
        store().create("g/large", content);

        assertThat(store().read("g/large", (in, sizeBytes) -> {
                    assertThat(sizeBytes).isEqualTo(content.length);
                    assertThat(in.readAllBytes()).isEqualTo(content);
                }))
                .isTrue();
        assertThat(store().read("g/absent", (in, sizeBytes) -> {
                    throw new AssertionError("there is no content");
                }))
                .isFalse();
        var failure = new IOException("the disk is full");
        assertThatThrownBy(() -> store().read("g/large", (in, sizeBytes) -> {
                    throw failure;
                }))
                .isSameAs(failure);
    }
}
