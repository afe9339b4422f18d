package io.argosy.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ArchiveScrubberTest {

    private static final long NOW = SampleArchive.timeOf(100);

    /** Has the entries of the child timeline only, so those of the parent's chunks differ. */
    private static final ArchiveScrubber.RepairSource ORIGINALS = new ArchiveScrubber.RepairSource() {
        @Override
        public Optional<List<ByteBuffer>> historyFile(String name) {
            return Optional.empty();
        }

        @Override
        public Optional<ChunkBuilder> entries(ChunkRef chunk) {
            return Optional.of(SampleArchive.chunk(
                    "b", chunk.previousPosition(), chunk.lastPosition().index()));
        }

        @Override
        public Optional<ByteBuffer> userTable() {
            return Optional.of(StandardCharsets.UTF_8.encode("alice"));
        }
    };

    private final InMemoryStore store = new InMemoryStore();
    private SampleArchive sample;

    @BeforeEach
    void populateArchive(@TempDir Path scratch) throws IOException {
        sample = new SampleArchive(store, SampleArchive.keys(), "g1", scratch).populate();
    }

    private ArchiveScrubber scrubber() throws IOException {
        return new ArchiveScrubber(sample.writer, ORIGINALS);
    }

    private static List<String> finishScrubPass(ArchiveScrubber scrubber) throws IOException {
        List<String> found = new ArrayList<>();
        while (scrubber.isDue(NOW)) {
            ArchiveScrubber.ScrubStepResult step = scrubber.scrubNext(NOW);
            step.corruption().ifPresent(damage -> found.add((step.repaired() ? "repaired " : "") + damage.key()));
        }
        return found;
    }

    private List<String> keysMatching(String pattern) {
        return store.keys().stream()
                .filter(Pattern.compile(pattern).asPredicate())
                .toList();
    }

    private byte[] objectBytes(String key) throws IOException {
        return store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
    }

    @Test
    void everyDamagedObjectIsRepairedOrReportedOnce() throws IOException {
        Random random = new Random(Long.getLong("argosy.firstSeed", 1));
        List<String> repairable = keysMatching(SampleArchive.CHILD_TIMELINE + "/(log|users)/");
        for (String key :
                keysMatching("/(log|state|manifest)/|" + SampleArchive.CHILD_TIMELINE + "/(users|journal)/")) {
            byte[] intact = objectBytes(key);
            byte[] damaged = intact.clone();
            damaged[random.nextInt(damaged.length)] ^= 1;
            store.overwrite(key, damaged);

            assertThat(finishScrubPass(scrubber())).containsExactly(repairable.contains(key) ? "repaired " + key : key);

            assertThat(objectBytes(key)).isEqualTo(repairable.contains(key) ? intact : damaged);
            store.overwrite(key, intact);
        }
    }

    @Test
    void objectsThatExpireDuringAScrubAreNotReportedAsCorrupt() throws IOException {
        ArchiveScrubber scrubber = scrubber();
        for (int step = 0; step < 5; step++) {
            scrubber.scrubNext(NOW);
        }
        sample.append(80).commitCheckpoint(80, 78).expire(80);
        List<String> kept = store.keys();

        assertThat(finishScrubPass(scrubber)).isEmpty();
        assertThat(store.keys()).isEqualTo(kept);
    }

    @Test
    void scrubContinuesIfTheStoreDeniesTheRepair() throws IOException {
        List<String> chunks = keysMatching(SampleArchive.CHILD_TIMELINE + "/log/");
        chunks.forEach(key -> store.overwrite(key, new byte[1]));
        store.setFaults((operation, key) -> operation == InMemoryStore.Operation.DELETE
                ? InMemoryStore.Fault.DROP_REQUEST
                : InMemoryStore.Fault.NONE);

        assertThat(finishScrubPass(scrubber())).containsExactlyInAnyOrderElementsOf(chunks);
    }

    @Test
    void corruptChunkIsKeptIfTheStoreIsFullOrSealed() throws IOException {
        String chunk = keysMatching(SampleArchive.CHILD_TIMELINE + "/log/").get(0);
        store.overwrite(chunk, new byte[1]);
        store.setFaults((operation, key) -> operation == InMemoryStore.Operation.CREATE
                ? InMemoryStore.Fault.DROP_REQUEST
                : InMemoryStore.Fault.NONE);
        assertThat(finishScrubPass(scrubber())).containsExactly(chunk);

        store.setFaults(InMemoryStore.FaultPolicy.NONE);
        sample.archive.seal(SampleArchive.CHILD_TIMELINE, new Seal(Seal.Reason.TAKE_OVER, new UUID(3, 3), NOW));
        assertThat(finishScrubPass(scrubber())).isEmpty();

        assertThat(objectBytes(chunk)).hasSize(1);
    }

    @Test
    void repairWhoseResponseWasLostIsNotRepeated() throws IOException {
        String chunk = keysMatching(SampleArchive.CHILD_TIMELINE + "/log/").get(0);
        store.delete(chunk);
        store.setFaults((operation, key) -> operation == InMemoryStore.Operation.CREATE
                ? InMemoryStore.Fault.DROP_RESPONSE
                : InMemoryStore.Fault.NONE);

        assertThat(finishScrubPass(scrubber())).containsExactly("repaired " + chunk);
    }

    @Test
    void scrubFailsWithoutWritingIfAllObjectsWereDeleted() throws IOException {
        for (String key : store.keys()) {
            store.delete(key);
        }

        assertThatThrownBy(() -> finishScrubPass(scrubber())).isInstanceOf(LostJournalException.class);
        assertThat(store.keys()).isEmpty();
    }
}
