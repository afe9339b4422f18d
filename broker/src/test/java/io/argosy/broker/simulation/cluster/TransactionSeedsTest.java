package io.argosy.broker.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.simulation.cluster.TransactionSimulation.Break;
import io.argosy.wire.testing.LongRun;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link TransactionSimulation}. {@code scripts/simulate.sh --transactions --seed S} prints the events of a seed. */
final class TransactionSeedsTest {
    @Test
    void noTransactionIsPartialOrHangs() {
        long first = Long.getLong("argosy.firstSeed", 1);
        for (long seed = first; seed < first + (LongRun.ENABLED ? 1000 : 20); seed++) {
            assertThat(new TransactionSimulation(seed, Break.NONE).run())
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    /** After a take-over, the original and the restored cluster each reach only their own broker group g3. */
    @Test
    void originalClusterDoesNotRemoveARestoredBrokerGroup() {
        assertThat(new TransactionSimulation(9951535, Break.NONE).run()).isEmpty();
    }

    /** A member of the new coordinator looks up its offsets at the former one, which is isolated. */
    @Test
    void replacedCoordinatorDoesNotServeItsOffsetCopy() {
        assertThat(new TransactionSimulation(9960425, Break.NONE).run()).isEmpty();
    }

    /** An abort reaches the successor of a take-over, and the producer sends its next transaction to the original. */
    @ParameterizedTest
    @ValueSource(longs = {8471510, 8473441})
    void branchOfARunningOriginalGetsNoRecordsOfTheNextTransaction(long seed) {
        assertThat(new TransactionSimulation(seed, Break.NONE).run()).isEmpty();
    }

    /** A hand-over follows a forced recovery, and one broker group is restored before the others. */
    @ParameterizedTest
    @ValueSource(longs = {9802069, 9802262})
    void restoredBrokerGroupReportsNoTopicOfItsPeersAsMissing(long seed) {
        assertThat(new TransactionSimulation(seed, Break.NONE).run()).isEmpty();
    }

    @LongRun
    @ParameterizedTest
    @CsvSource({
        "LATE_OPEN, a branch is opened after its end",
        "DECISION_NOT_REPEATED, an acknowledged commit is incomplete",
        "EARLY_FINISH, an acknowledged commit is incomplete",
        "EARLY_RESPONSE, an aborted transaction is visible",
        "UNSTABLE_IGNORED, an offset was not stable",
        "ABORT_FORGOTTEN, an acknowledged commit is incomplete",
        "BRANCHES_NOT_REPORTED, a producer commits after the initialization of its successor",
        "EPOCH_NOT_CHECKED, a branch of a former coordinator is opened",
        "PAUSE_NOT_NOTICED, a replaced coordinator commits after a pause"
    })
    void plantedBreakIsFound(Break planted, String violation) {
        OptionalLong found = LongStream.rangeClosed(1, 2000)
                .filter(seed -> new TransactionSimulation(seed, planted)
                        .run().stream().anyMatch(text -> text.startsWith(violation)))
                .findFirst();

        assertThat(found).isPresent();
        System.out.println(planted + " is found by seed " + found.orElseThrow());
    }
}
