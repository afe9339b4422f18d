package io.argosy.broker.simulation.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.sim.ReplicaLogSilencer;
import io.argosy.wire.testing.LongRun;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(ReplicaLogSilencer.class)
class OffloadingThemeTest {

    /** To run more, use {@code scripts/simulate.sh --judge --theme OFFLOADING --minutes 10}. */
    private static final int HISTORIES = Integer.getInteger("sim.offloading", LongRun.ENABLED ? 100 : 3);

    /** In these histories, a download meets a suspected poison message, a higher priority level, and the middle of a message group. */
    @ParameterizedTest
    @ValueSource(longs = {2_571, 2_586, 2_628})
    void seedThatHasExposedABugViolatesNoGuarantee(long seed) {
        ScriptResult result = ScriptResult.of(Script.of(seed));

        assertThat(result.violatedRule()).as(result::describe).isEmpty();
    }

    /** Offloading is switched on in a nearly full storage, and one request of the first upload is lost. */
    @Test
    void singleFailedRequestDoesNotFillTheStorage() {
        seedThatHasExposedABugViolatesNoGuarantee(207_111_500);
    }

    /** A new leader lacks a file that a later job has replaced, and that the backup does not have yet. */
    @Test
    void missingRetiredFileDoesNotStopTheBackup() {
        seedThatHasExposedABugViolatesNoGuarantee(264_243_758);
    }

    @Test
    void historiesKeepEveryGuaranteeWhileFilesAreOffloadedAndEvicted() {
        long[] seeds = LongStream.iterate(Long.getLong("argosy.firstSeed", 1), seed -> seed + 1)
                .filter(Script::offloads)
                .limit(HISTORIES)
                .toArray();
        Set<String> events = new TreeSet<>();

        for (long seed : seeds) {
            ScriptResult result = ScriptResult.of(Script.of(seed));

            assertThat(result.violatedRule()).as(result::describe).isEmpty();
            events.addAll(result.counts().keySet());
        }

        assertThat(events).contains("offloaded files", "downloads");
    }
}
