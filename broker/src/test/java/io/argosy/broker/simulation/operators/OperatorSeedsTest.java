package io.argosy.broker.simulation.operators;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.argosy.raft.sim.ReplicaLogSilencer;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

@ExtendWith(ReplicaLogSilencer.class)
class OperatorSeedsTest {
    private static final int SEEDS = Integer.getInteger("sim.operators", LongRun.ENABLED ? 5_000 : 10);

    private static final boolean ONLY_OFFLOADING = Boolean.getBoolean("sim.onlyOffloading");

    /** The number of seeds within which each outcome and each planted bug must occur. */
    private static final int SEEDS_TO_SEARCH_MAX = 2_000;

    @TempDir(factory = MemoryDirectory.class)
    private Path directory;

    /** Prefers a file system in memory, because each checkpoint is synced. */
    static final class MemoryDirectory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
                throws IOException {
            Path memory = Path.of("/dev/shm");
            return Files.isWritable(memory)
                    ? Files.createTempDirectory(memory, "argosy")
                    : Files.createTempDirectory("argosy");
        }
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void seededSimulationsViolateNoRuleAndCoverEveryOutcome() {
        long first = Long.getLong("argosy.firstSeed", 1);
        List<Simulation.Result> results = LongStream.iterate(first, seed -> seed + 1)
                .filter(seed -> !ONLY_OFFLOADING || Simulation.offloads(seed))
                .limit(SEEDS)
                .boxed()
                .toList()
                .parallelStream()
                .map(seed -> Simulation.run(seed, PlantedBug.NONE, directory))
                .toList();
        assertAll(results.stream().map(result -> () -> requireNoViolation(result)));
        Set<Outcome> reached = results.stream()
                .flatMap(result -> result.outcomes().stream())
                .collect(Collectors.toCollection(TreeSet::new));

        if (ONLY_OFFLOADING) {
            System.out.println("Seeds by outcome: "
                    + results.stream()
                            .flatMap(result -> result.outcomes().stream())
                            .collect(Collectors.groupingBy(outcome -> outcome, TreeMap::new, Collectors.counting())));
        } else if (SEEDS >= SEEDS_TO_SEARCH_MAX) {
            assertThat(reached).containsExactly(Outcome.values());
        }
    }

    @Test
    void standbyWithNoSalvagedDataIsNotPromoted() {
        assertThat(runWithoutViolation(36_983_680).describe())
                .contains("as a salvage", "the replay has stopped")
                .doesNotContain("is promoted at entry 0 ");
    }

    @Test
    void handOverSucceedsSoonAfterAResetHasInterruptedAPromotion() {
        assertThat(runWithoutViolation(39_491_782).describe())
                .containsSubsequence("runs RESET", "is not promoted", "runs HAND_OVER", "is promoted");
    }

    @Test
    void restoreToTheLastMillisecondBeforeAResetNamesItsLastEntry() {
        assertThat(runWithoutViolation(81_323_738).describe())
                .containsSubsequence("in entry 15", "runs RESET", "(entry 14); everything later is discarded");
    }

    @Test
    void restoreToATimeBeforeATrimOfAnEarlierTimelineHasTheTrimmedMessages() {
        assertThat(runWithoutViolation(60_021_622).describe())
                .containsSubsequence("trims its log up to entry 29", "promoted at entry 39", "promoted at entry 25");
    }

    @Test
    void promotionReportsItsSealAfterALostObjectHasHiddenThatTimeline() {
        assertThat(runWithoutViolation(156_824_382).describe())
                .containsSubsequence("is sealed by", "loses", "another timeline was sealed");
    }

    @Test
    void promotionReportsAnUnconfirmedSealOfAnEarlierTimeline() {
        assertThat(runWithoutViolation(89_991_216).describe())
                .containsSubsequence("the seal may have been written", "has the new timeline", "primary is fenced");
    }

    @Test
    void restoreToTheTimeOfATakeOverMayUseALaterTimeline() {
        assertThat(runWithoutViolation(247_659_168).describe())
                .containsSubsequence("promoted at entry 13", "promoted at entry 29", "promoted at entry 18");
    }

    @Test
    void sealedTimelineLosesOnlyTheFilesOfItsExpiredAncestor() {
        assertThat(runWithoutViolation(369).outcomes()).contains(Outcome.OFFLOADED_FILE_EXPIRED);
    }

    @Test
    void copyUnderARemovedKeyDoesNotHideAReadableOne() {
        assertThat(runWithoutViolation(37_702_001).outcomes()).contains(Outcome.OLD_KEY_REMOVED);
    }

    @Test
    void takeOverToAnExpiredTimeKeepsNoFileWithoutAnObject() {
        assertThat(runWithoutViolation(51_821_677).describe())
                .containsSubsequence("deletes the messages up to entry 93", "is promoted at entry 109");
    }

    @Test
    void forkOfATimelineThatWasResetDoesNotStandInForALaterTime() {
        assertThat(runWithoutViolation(14_731_517).describe())
                .containsSubsequence("is promoted at entry 38", "to 2023-11-14T22:13:33.126Z", "is not promoted");
        assertThat(runWithoutViolation(94_195_347).describe())
                .containsSubsequence("in entry 23", "runs RESET", "as a salvage", "is after its last restorable entry");
    }

    @Test
    void sameSeedGivesTheSameRun() {
        assertThat(runWithoutViolation(1)).isEqualTo(runWithoutViolation(1));
    }

    @Test
    void detectsHandOverToAStandbyThatReadsAnotherStore() {
        assertBugDetected(PlantedBug.MARK_IS_IGNORED, "the hand-over went to another store", 15);
    }

    @Test
    void detectsPromotionTimestampFromOneSkewedClock() {
        assertBugDetected(PlantedBug.LOCAL_CLOCK_DATES_PROMOTION, "a wrong clock has misdated the entries", 3);
    }

    @Test
    void detectsCancelledHandOverThatLeavesTwoPrimaries() {
        assertBugDetected(PlantedBug.FENCE_LIFTS_WITHOUT_A_WRITE, "acknowledged after a planned hand-over", 4);
    }

    @Test
    void detectsCommitOfOffloadedFilesBeforeTheirUpload() {
        assertBugDetected(PlantedBug.COMMIT_BEFORE_UPLOAD, "the store lacks the live file", 1, 5, 9);
    }

    @Test
    @LongRun
    void detectsRestoreToAWrongTime() {
        assertBugDetected(PlantedBug.RESTORE_ENDS_A_SECOND_EARLY, "is missing");
        assertBugDetected(PlantedBug.RESTORE_ENDS_A_MILLISECOND_EARLY, "the restore does not end at");
        assertBugDetected(PlantedBug.RESTORE_ENDS_A_SECOND_LATE, "the restore does not end at");
    }

    /** @param likelySeeds seeds that have detected the bug before, which are tried first */
    private void assertBugDetected(PlantedBug bug, String violation, long... likelySeeds) {
        OptionalLong found = LongStream.concat(
                        LongStream.of(likelySeeds), LongStream.rangeClosed(1, SEEDS_TO_SEARCH_MAX))
                .filter(seed -> Simulation.run(seed, bug, directory)
                        .failure()
                        .filter(failure -> failure instanceof Rule.Violation
                                && failure.toString().contains(violation))
                        .isPresent())
                .findFirst();

        assertThat(found).isPresent();
        runWithoutViolation(found.getAsLong());
    }

    private Simulation.Result runWithoutViolation(long seed) {
        return requireNoViolation(Simulation.run(seed, PlantedBug.NONE, directory));
    }

    private static Simulation.Result requireNoViolation(Simulation.Result result) {
        if (result.failure().isPresent()) {
            throw new AssertionError(result.describe(), result.failure().get());
        }
        return result;
    }
}
