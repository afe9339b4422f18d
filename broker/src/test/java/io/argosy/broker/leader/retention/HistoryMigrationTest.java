package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.StoredMessage;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first checks after the raise to feature level 21. */
class HistoryMigrationTest extends HistoryFixture {

    /** The saved messages need several jobs. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 5, 7, 9, 12, 15})
    void savedMessagesMoveToFilesEvenIfTheLeaderFailsMeanwhile(int failingDiskOperation) {
        leader.startAtLevel(Feature.HISTORY_FILES.level() - 1);
        int quiet = createTopic("quiet", 1, THREE_DAYS);
        int flood = createTopic("flood", 1, THREE_DAYS);
        store(quiet, 48);
        consumeUpTo(quiet, 3);
        send(flood, 100);
        store(quiet, 2);
        settle();
        assertThat(leader.state.savedMessages().bytesOf(quiet)).isGreaterThan(LIMIT_BYTES / 12);
        List<List<StoredMessage>> before = List.of(messages(quiet), messages(flood));
        // Saved messages count against the limit only after the upgrade, which must not cut the flood.
        setLimit(LIMIT_BYTES * 11L / 10);

        leader.raiseLevel(Feature.LEVEL_SUPPORTED);
        leader.disk.failNthOperation(failingDiskOperation);
        for (int i = 0; i < 6; i++) {
            restart();
            retention.check();
            retention.check();
            assertThat(List.of(messages(quiet), messages(flood))).isEqualTo(before);
        }
        settle();

        assertThat(leader.state.savedMessages().queues()).isEmpty();
        assertThat(files()).hasSizeGreaterThan(1);
        assertThat(List.of(messages(quiet), messages(flood))).isEqualTo(before);
        assertThat(startOffset(quiet)).isEqualTo(3);
        send(flood, 100);
        assertThat(messages(quiet)).isEqualTo(before.get(0));
    }

    @Test
    void messagesThatExpiredInTheLogStayDeleted() {
        leader.startAtLevel(Feature.HISTORY_FILES.level() - 1);
        int ledger = createTopic("ledger", 1, Duration.ofDays(30));
        int orders = createTopic("orders", 1, Duration.ofHours(1));
        store(ledger, 2);
        store(orders, 5);
        settleAfter(Duration.ofHours(2));
        TrimFixture.trim(leader, 1);

        leader.raiseLevel(Feature.LEVEL_SUPPORTED);
        leader.nowMillis.addAndGet(-Duration.ofHours(2).toMillis());
        restart();
        settle();

        assertThat(leader.queues.movedIndex()).isPositive();
        assertThat(startOffset(orders)).isEqualTo(5);
        assertThat(messages(ledger)).hasSize(2);
    }

    @Test
    void logFullOfMessagesWithoutSizesMakesRoomForNewOnes() {
        leader.startAtLevel(Feature.LEVEL_FIRST);
        int old = createTopic("old", 1, THREE_DAYS);
        int flood = createTopic("flood", 1, THREE_DAYS);
        send(old, 73);

        leader.raiseLevel(Feature.LEVEL_SUPPORTED);
        send(flood, 200);

        assertThat(messages(old)).hasSizeBetween(120, 200);
        assertThat(messages(flood)).hasSizeBetween(120, 220);
    }
}
