package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

/** Retention while another program takes all space that a trim frees, so that the limit always equals the usage. */
class FullDiskRetentionTest extends HistoryFixture {

    @AtEachRetentionLevel
    void commandsOfATrimCauseNoFurtherTrim(int level) {
        leader.raft.trimOnlyWholeSegments();
        leader.startAtLevel(level);
        store(createTopic("orders", 1, THREE_DAYS), 50);
        retention = leader.retention(
                (usedBytes, spareBytes) -> usedBytes, LIMIT_BYTES, group -> false, beforeDeletion, leader.clock);

        settle();

        assertThat(leader.queues.trimIndex()).isPositive();
    }
}
