package io.argosy.broker.simulation.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.sim.ReplicaLogSilencer;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(ReplicaLogSilencer.class)
class NeedsThemeTest {

    /** Each has exposed another way to lose needed messages, or to lose them silently. */
    private static final long[] SEEDS = {56, 501, 696, 757, 885, 949};

    @Test
    void historiesKeepNeededMessagesAndReachEverySituation() {
        Set<String> events = new TreeSet<>();
        for (long seed : SEEDS) {
            ScriptResult result = ScriptResult.of(Script.of(seed));

            assertThat(result.violatedRule()).as(result::describe).isEmpty();
            events.addAll(result.counts().keySet());
        }

        assertThat(events)
                .contains(
                        "cuts of FINISHED messages",
                        "cuts of UNREAD messages",
                        "dead letters",
                        "late retries",
                        "messages removed behind an unfinished one",
                        "sends to a full share",
                        "returning consumer groups",
                        "transactions aborted for space",
                        "errors without a consumer group",
                        "skips without a consumer group");
    }
}
