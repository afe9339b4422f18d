package io.argosy.broker.simulation.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.simulation.checker.KafkaTransactionChecker;
import io.argosy.raft.sim.ReplicaLogSilencer;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(ReplicaLogSilencer.class)
class KafkaTransactionThemeTest {

    /** The first AddPartitionsToTxn of a transaction reaches a deposed leader, which still sees the previous one as open. */
    private static final long DEPOSED_LEADER_SEED = 1_344_916;

    @Test
    void historiesHaveDozensOfTransactionsAndEveryKindOfEvent() {
        Map<String, Long> totals = new TreeMap<>();
        for (long seed : new long[] {20, DEPOSED_LEADER_SEED}) {
            ScriptResult result = ScriptResult.of(Script.of(seed));

            assertThat(result.violatedRule()).as(result::describe).isEmpty();
            assertThat(result.counts().get("commits")).isGreaterThanOrEqualTo(24);
            assertThat(result.counts().get("elections")).isGreaterThanOrEqualTo(3);
            result.counts().forEach((event, count) -> totals.merge(event, count, Long::sum));
        }

        assertThat(totals)
                .containsKeys(
                        "aborts",
                        "timeouts",
                        "fenced producers",
                        "repeated EndTxn",
                        "delayed EndTxn",
                        "staged offsets",
                        "history jobs",
                        "compaction jobs",
                        KafkaTransactionChecker.KAFKA_17754);
    }
}
