package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.feature.Feature;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Retention while another program takes all space that a trim frees, so that the limit always equals the usage. */
class FullDiskRetentionTest extends HistoryFixture {

    @ParameterizedTest
    @EnumSource(names = {"BACKUP", "HISTORY_FILES"})
    void commandsOfATrimCauseNoFurtherTrim(Feature level) {
        leader.raft.trimOnlyWholeSegments();
        raiseLevel(level);
        store(createTopic("orders", 1, THREE_DAYS), 50);
        retention = leader.retention(
                (usedBytes, spareBytes) -> usedBytes, LIMIT_BYTES, group -> false, beforeDeletion, leader.clock);

        settle();

        assertThat(leader.queues.trimIndex()).isPositive();
    }
}
