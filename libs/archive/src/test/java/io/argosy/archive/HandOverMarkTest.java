package io.argosy.archive;

import static io.argosy.archive.SampleArchive.CHILD_TIMELINE_OWNER;
import static io.argosy.archive.SampleArchive.OWNER;
import static io.argosy.archive.SampleArchive.TIMELINE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HandOverMarkTest {

    private static final HandOverMark MARK = new HandOverMark("g1", TIMELINE, 5);
    private static final Seal TAKE_OVER_SEAL = new Seal(Seal.Reason.TAKE_OVER, CHILD_TIMELINE_OWNER.groupUuid(), 0);

    private final InMemoryStore store = new InMemoryStore();
    private SampleArchive sample;

    @BeforeEach
    void setUp(@TempDir Path scratch) throws IOException {
        sample = new SampleArchive(store, ArchiveKeys.NONE, "g1", scratch)
                .append(5)
                .commitCheckpoint(4, 1);
    }

    @Test
    void handOverMarkSurvivesATakeOverButIsNotInheritedByTheNewTimeline() throws IOException {
        sample.writer.commitHandOverMark(sample.now());
        sample.append(9).commitCheckpoint(9, 8).commitUsers(9, "alice").expire(9);

        assertThat(sample.archive.sealIfHandOverActive(MARK, TAKE_OVER_SEAL).seal())
                .contains(TAKE_OVER_SEAL);

        assertThat(MARK.isActiveIn(cancelHandOver())).isTrue();
        assertThat(sample.sealAndForkTimeline(9).timeline().head().handOverIndex())
                .isEmpty();
    }

    @Test
    void markOfACancelledHandOverCanNeverSealTheTimeline() throws IOException {
        sample.writer.commitHandOverMark(sample.now());
        assertThat(cancelHandOver().handOverIndex()).isEmpty();
        assertThat(sample.archive.sealIfHandOverActive(MARK, TAKE_OVER_SEAL).seal())
                .isEmpty();

        sample.writer.refresh();
        sample.append(9).writer.commitHandOverMark(sample.now());

        assertThat(sample.archive.sealIfHandOverActive(MARK, TAKE_OVER_SEAL).seal())
                .isEmpty();
    }

    @Test
    void handOverMarkCannotBeCommittedAfterAConcurrentCancellation() throws IOException {
        cancelHandOver();

        assertThat(sample.writer.commitHandOverMark(sample.now())).isEqualTo(CommitResult.CONFLICT);
    }

    @Test
    void sealingTheTimelineForRecoveryInvalidatesTheHandOverMark() throws IOException {
        sample.writer.commitHandOverMark(sample.now());
        sample.archive.seal(TIMELINE, new Seal(Seal.Reason.RECOVERY, OWNER.groupUuid(), 0));

        assertThat(MARK.isActiveIn(sample.archive.sealIfHandOverActive(MARK, TAKE_OVER_SEAL)))
                .isFalse();
    }

    @Test
    void markStringIsShellSafeAndRejectedIfIncomplete() {
        HandOverMark mark = new HandOverMark("a|b:c", TIMELINE, 5);

        assertThat(mark).hasToString("a=7Cb=3Ac:" + TIMELINE + ":5");
        assertThat(HandOverMark.parse(mark.toString())).isEqualTo(mark);
        assertThatThrownBy(() -> HandOverMark.parse("g1:" + TIMELINE)).hasMessageContaining("not a hand-over mark");
    }

    private JournalHead cancelHandOver() throws IOException {
        return sample.archive.withdrawHandOverMark(TIMELINE, sample.now());
    }
}
