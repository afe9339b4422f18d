package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.Offloading;
import io.argosy.raft.SegmentSummary;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** How far single checks plan to move the log, and which files they rewrite. */
class HistoryPlannerTest extends HistoryFixture {

    private static final int SEGMENT_BYTES = LIMIT_BYTES / 32;
    private static final int MESSAGES_PER_SEGMENT = SEGMENT_BYTES / MESSAGE_BYTES;

    private StorageSnapshot snapshot(
            double usedRatio, long indexBySize, long movedIndex, Map<Long, Long> retainedFileBytes) {
        var capacity = new StorageCapacity(LIMIT_BYTES, true, LIMIT_BYTES, LIMIT_BYTES, LIMIT_BYTES);
        var check = new RetentionCheck(
                now(),
                leader.raft.status().appliedIndex(),
                capacity,
                usedRatio,
                false,
                indexBySize,
                0,
                Long.MAX_VALUE,
                0,
                () -> true);
        SpacePolicy policy = leader.spaceMonitor(LogCapacity.fixed(LIMIT_BYTES), group -> false)
                .refresh();
        return new StorageSnapshot(
                check,
                new StorageSnapshot.Topics(policy, Map.of(), false, SpaceShortage.of(policy, Map.of(), false, 0)),
                new LogSegments(leader.messageLog.segments()),
                new HistoryManifest(
                        movedIndex, 0, leader.state.history().manifest().fileSet(), Map.of(), Offloading.OFF),
                movedIndex,
                Long.MAX_VALUE,
                retainedFileBytes,
                Set.of(),
                Set.of(),
                0,
                OptionalLong.empty(),
                Map.of(),
                StorageSnapshot.Store.UNUSED);
    }

    private long plannedIndex(double usedRatio, long indexBySize) {
        return HistoryPlanner.planMove(snapshot(usedRatio, indexBySize, 0, Map.of()))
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

        var move = HistoryPlanner.planMove(snapshot(0.9, segmentEnd, movedIndex, Map.of()));

        assertThat(move.upToIndex()).isEqualTo(segmentEnd);
    }

    @Test
    void fileWithLittleDeletedDataIsRewrittenOnlyIfTheStorageIsNearlyFull() {
        store(createTopic("ledger", 1, FOREVER), 20);
        TrimFixture.moveAndTrimWholeLog(leader);
        HistoryFile file = files().get(0);
        Map<Long, Long> retainedBytes = Map.of(file.id(), file.name().sizeBytes() * 95L / 100);

        assertThat(HistoryPlanner.planRewrite(snapshot(0.84, 0, 0, retainedBytes)))
                .isEmpty();
        assertThat(HistoryPlanner.planRewrite(snapshot(0.86, 0, 0, retainedBytes)))
                .containsExactly(file);
    }
}
