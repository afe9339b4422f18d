package io.argosy.archive;

import static io.argosy.archive.SampleArchive.timeOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Damages each object of an archive in turn, and checks the verification and the restore. The ordinary run damages each
 * object in one way, and the long run in every way.
 */
class DamageDetectionTest {

    enum Damage {
        DELETED,
        TRUNCATED,
        EXTENDED,
        BIT_FLIPPED,
        SWAPPED,
        OVERWRITTEN_WITH_NOISE
    }

    @TempDir
    Path tempDir;

    private final InMemoryStore store = new InMemoryStore();
    private final Random random = new Random(1);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyDamagedObjectIsReportedAndNeverRestored(boolean encrypted) throws IOException {
        ArchiveKeys keys = encrypted ? SampleArchive.keys() : ArchiveKeys.NONE;
        Archive archive = new SampleArchive(store, keys, "g1", tempDir).populate().archive;
        List<String> objects = store.keys();
        assertThat(archive.verify(true, VerificationProgress.NONE).problems()).isEmpty();

        for (String key : objects) {
            byte[] original = bytesOf(key);
            long caseNumber = objects.indexOf(key);
            for (Damage damage : Damage.values()) {
                if (!CaseSampler.includes(caseNumber++, Damage.values().length)) {
                    continue;
                }
                injectCorruption(damage, key, objects);

                VerificationReport report = archive.verify(true, VerificationProgress.NONE);
                assertThat(report.problems())
                        .as("%s %s", key, damage)
                        .extracting(VerificationReport.Problem::key)
                        .containsExactly(key);
                if (damage == Damage.DELETED || damage == Damage.TRUNCATED) {
                    assertThat(archive.verify(false, VerificationProgress.NONE).problems())
                            .as("%s %s, without reading", key, damage)
                            .extracting(VerificationReport.Problem::key)
                            .containsExactly(key);
                }
                if (damage == Damage.BIT_FLIPPED) {
                    checkRestores(archive, report, key);
                }
                store.overwrite(key, original);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyFlippedBitOfAnObjectIsDetected(boolean encrypted) throws IOException {
        ArchiveKeys keys = encrypted ? SampleArchive.keys() : ArchiveKeys.NONE;
        VerifiedStore objects = new VerifiedStore(store, keys);
        objects.create("g1/a", StandardCharsets.UTF_8.encode("content"));
        byte[] original = bytesOf("g1/a");

        for (int bit = 0; bit < 8 * original.length; bit++) {
            byte[] altered = original.clone();
            altered[bit / 8] ^= (byte) (1 << (bit % 8));
            store.overwrite("g1/a", altered);

            assertThatThrownBy(() -> objects.read("g1/a")).isInstanceOf(DamagedObjectException.class);
        }
    }

    @Test
    void recordFromACloneOfTheArchiveBreaksTheHashChain() throws IOException {
        InMemoryStore clone = new InMemoryStore();
        new SampleArchive(clone, ArchiveKeys.NONE, "g1", tempDir).append(11).append(20);
        SampleArchive sample = new SampleArchive(store, ArchiveKeys.NONE, "g1", tempDir);
        sample.append(10).append(20).append(30);
        String key = new TimelineLayout("g1/", SampleArchive.TIMELINE).journalRecordKey(3);

        store.overwrite(key, clone.get(key, 0, 10_000).orElseThrow());

        assertThat(sample.archive.verify(false, VerificationProgress.NONE).problems())
                .extracting(VerificationReport.Problem::key)
                .contains(key);
        assertThatThrownBy(() -> SampleArchive.read(sample.timeline(), 1, 30)).hasMessageContaining(key);
    }

    @Test
    void wellFormedObjectWithOtherContentFailsItsHash() throws IOException {
        VerifiedStore objects = new VerifiedStore(store, ArchiveKeys.NONE);
        ObjectRef ref = objects.put("g1/", List.of(StandardCharsets.UTF_8.encode("original")));

        store.delete(ref.key());
        objects.create(ref.key(), StandardCharsets.UTF_8.encode("replaced"));

        assertThatThrownBy(() -> objects.read(ref)).hasMessageContainingAll(ref.key(), "SHA-256");
    }

    @Test
    void objectsThatExpireDuringVerificationAreNotReportedAsCorrupt() throws IOException {
        SampleArchive sample = new SampleArchive(store, ArchiveKeys.NONE, "g1", tempDir);
        sample.append(10).commitCheckpoint(10, 1).append(20).append(30).commitCheckpoint(30, 25);

        VerificationReport report = sample.archive.verify(
                true,
                (timeline, done, total) ->
                        assertThat(catchThrowable(() -> sample.expire(30))).isNull());

        assertThat(sample.writer.head().start().index()).isEqualTo(20);
        assertThat(report.problems()).isEmpty();
    }

    @Test
    void unknownDirectoryInATimelineIsIgnored() throws IOException {
        SampleArchive sample = new SampleArchive(store, ArchiveKeys.NONE, "g1", tempDir);
        String foreign = new TimelineLayout("g1/", SampleArchive.TIMELINE).prefix("pack", 1) + "0a";
        store.overwrite(foreign, new byte[] {1, 2, 3});

        sample.append(10)
                .commitCheckpoint(10, 1)
                .append(20)
                .append(30)
                .commitCheckpoint(30, 25)
                .expire(30);

        assertThat(sample.archive.verify(true, VerificationProgress.NONE).problems())
                .isEmpty();
        restore(sample.timeline(), timeOf(30));
        assertThat(bytesOf(foreign)).containsExactly(1, 2, 3);
    }

    @Test
    void timelineOpensAfterItsCorruptLastRecordAndHeadMarkerAreDeleted() throws IOException {
        SampleArchive sample = new SampleArchive(store, ArchiveKeys.NONE, "g1", tempDir);
        sample.append(10).commitCheckpoint(5, 1).append(20).append(30);
        TimelineLayout layout = new TimelineLayout("g1/", SampleArchive.TIMELINE);

        store.delete(layout.journalRecordKey(5));
        assertThatThrownBy(sample::timeline).hasMessageContaining(layout.journalRecordKey(5) + " is missing");
        store.delete(layout.headMarkerKey(5));

        assertThat(sample.timeline().planLatestRestore().end().index()).isEqualTo(20);
    }

    /** Checks that the reported periods can be restored, and that any other restore is right or names the object. */
    private void checkRestores(Archive archive, VerificationReport report, String key) throws IOException {
        for (VerificationReport.VerifiedTimeline verified : report.timelines()) {
            Timeline timeline = archive.timeline(verified.head().timeline()).orElseThrow();
            for (RestorablePeriod period : verified.periods()) {
                for (LogPosition end : List.of(period.from(), period.to())) {
                    assertThat(catchThrowable(() -> restore(timeline, end.timeMillis())))
                            .as("restore to %s without %s", end, key)
                            .isNull();
                }
            }
            for (long index : List.of(17, 30, 58)) {
                try {
                    restore(timeline, timeOf(index));
                } catch (DamagedObjectException e) {
                    assertThat(e.key()).isEqualTo(key);
                }
            }
        }
    }

    private void restore(Timeline timeline, long timeMillis) throws IOException {
        RestorePlan plan = timeline.planRestoreAt(timeMillis);
        while (true) {
            try {
                for (ObjectRef piece : CheckpointManifest.read(
                                timeline.journal().store(), plan.checkpoint())
                        .pieces()) {
                    timeline.journal().store().read(piece);
                }
                break;
            } catch (DamagedObjectException e) {
                plan = timeline.planFromEarlierCheckpoint(plan).orElseThrow(() -> e);
            }
        }
        long from = plan.checkpoint().firstRequiredLogIndex();
        long to = (timeMillis - SampleArchive.START_MILLIS) / 1_000;
        long forkIndex = timeline.head().parent().map(ForkPoint::index).orElse(to);
        List<ArchivedEntry> expected = new ArrayList<>(SampleArchive.entries("a", from, Math.min(to, forkIndex)));
        expected.addAll(SampleArchive.entries("b", forkIndex + 1, to));
        assertThat(SampleArchive.read(timeline, from, plan.end().index())).isEqualTo(expected);
    }

    private void injectCorruption(Damage damage, String key, List<String> objects) throws IOException {
        byte[] bytes = bytesOf(key);
        switch (damage) {
            case DELETED -> store.delete(key);
            case TRUNCATED -> store.overwrite(key, Arrays.copyOf(bytes, random.nextInt(bytes.length)));
            case EXTENDED -> store.overwrite(key, Arrays.copyOf(bytes, bytes.length + 1 + random.nextInt(100)));
            case BIT_FLIPPED -> {
                bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
                store.overwrite(key, bytes);
            }
            case SWAPPED -> store.overwrite(key, bytesOf(objects.get((objects.indexOf(key) + 1) % objects.size())));
            case OVERWRITTEN_WITH_NOISE -> {
                random.nextBytes(bytes);
                store.overwrite(key, bytes);
            }
        }
    }

    private byte[] bytesOf(String key) throws IOException {
        return store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
    }
}
