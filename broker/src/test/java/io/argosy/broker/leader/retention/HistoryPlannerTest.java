package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.history.HistoryFile;
import io.argosy.raft.SegmentSummary;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** How far single checks plan to move the log, and which files they rewrite. */
class HistoryPlannerTest extends HistoryFixture {

    private static final int SEGMENT_BYTES = LIMIT_BYTES / 32;
    private static final int MESSAGES_PER_SEGMENT = SEGMENT_BYTES / MESSAGE_BYTES;

    private RetentionCheck check(double usedRatio, long indexBySize) {
        long appliedIndex = leader.raft.status().appliedIndex();
        return new RetentionCheck(
                now(), appliedIndex, LIMIT_BYTES, usedRatio, false, indexBySize, 0, Long.MAX_VALUE, 0, () -> true);
    }

    private long plannedIndex(double usedRatio, long indexBySize) {
        var log = new LogSegments(leader.messageLog.segments());
        return HistoryPlanner.planMove(check(usedRatio, indexBySize), log, 0, TrimFixture.backlogs(leader))
                .upToIndex();
    }

    @Test
    void earlyMoveAdvancesOncePerSegment() {
        int ledger = createTopic("ledger", 1, FOREVER);
        store(ledger, 300);

        Set<Long> indexes = new HashSet<>();
        for (int i = 0; i < 2 * MESSAGES_PER_SEGMENT; i++) {
            store(ledger, 1);
            indexes.add(plannedIndex(0.6, 0));
        }

        assertThat(indexes).hasSizeBetween(2, 3);
    }

    @Test
    void trimBySizeEndsWithASegment() {
        int scratch = createTopic("scratch", 1, THREE_DAYS);
        store(scratch, 380);
        truncate(scratch, 0, Long.MAX_VALUE);

        assertThat(plannedIndex(0.76, 50))
                .isGreaterThan(50)
                .isIn(leader.messageLog.segments().stream()
                        .map(SegmentSummary::lastIndex)
                        .toList());
    }

    @Test
    void shortLivedMessagesAreMovedForLittleDeletedDataOnlyIfTheStorageIsNearlyFull() {
        int orders = createTopic("orders", 1, THREE_DAYS);
        int scratch = createTopic("scratch", 1, THREE_DAYS);
        long indexBeforeMessages = leader.raft.status().lastIndex();
        store(orders, 300);
        store(scratch, 25);
        truncate(scratch, 0, Long.MAX_VALUE);

        assertThat(plannedIndex(0.84, 50)).isEqualTo(indexBeforeMessages);
        assertThat(plannedIndex(0.86, 50)).isGreaterThanOrEqualTo(50);
    }

    @Test
    void trimmedPartOfAnOversizedSegmentCountsAsDeletedData() {
        int orders = createTopic("orders", 1, THREE_DAYS);
        int scratch = createTopic("scratch", 1, THREE_DAYS);
        leader.raft.setSegmentBytes(LIMIT_BYTES);
        store(scratch, 6 * MESSAGES_PER_SEGMENT);
        truncate(scratch, 0, Long.MAX_VALUE);
        long movedIndex = leader.raft.status().lastIndex();
        store(orders, 100);
        leader.raft.rollSegment();
        long segmentEnd = leader.raft.status().lastIndex();
        var log = new LogSegments(leader.messageLog.segments());

        var move = HistoryPlanner.planMove(check(0.9, segmentEnd), log, movedIndex, TrimFixture.backlogs(leader));

        assertThat(move.upToIndex()).isEqualTo(segmentEnd);
    }

    @Test
    void fileWithLittleDeletedDataIsRewrittenOnlyIfTheStorageIsNearlyFull() {
        store(createTopic("ledger", 1, FOREVER), 20);
        TrimFixture.moveAndTrimWholeLog(leader);
        HistoryFile file = files().get(0);
        Map<HistoryFile, Long> retainedBytes = Map.of(file, file.name().sizeBytes() * 95L / 100);

        assertThat(HistoryPlanner.planRewrite(check(0.84, 0), retainedBytes, true))
                .isEmpty();
        assertThat(HistoryPlanner.planRewrite(check(0.86, 0), retainedBytes, true))
                .containsExactly(file);
    }
}
