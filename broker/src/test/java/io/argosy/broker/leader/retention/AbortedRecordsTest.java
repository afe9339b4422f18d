package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.TrimFixture.moveAndTrimWholeLog;
import static io.argosy.broker.leader.retention.TrimFixture.rewriteAllFiles;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.HeldBackRanges;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionFixture;
import io.argosy.broker.state.transaction.TransactionOutcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Aborted records stay hidden wherever they are stored, and their rows go with them. */
class AbortedRecordsTest extends HistoryFixture {

    private final TransactionFixture steps = new TransactionFixture(() -> leader);

    private void createTopic(CleanupPolicy cleanup) {
        leader.commit(BrokerFixtures.compactedTopic(
                now(), "table", 1, CompactionPolicy.of(cleanup, 0, 0, cleanup.compacts() ? 1 : Long.MAX_VALUE, 0.5)));
    }

    private int abortedRowCount() {
        List<byte[]> keys = new ArrayList<>();
        leader.store.scan(
                StateStore.Family.RECENT_IDS,
                new byte[] {(byte) 0x89},
                new byte[] {(byte) 0x8a},
                (key, value) -> keys.add(key));
        return keys.size();
    }

    @Test
    void recordsThatWereMovedWhileOpenAreHiddenAndNotFound() {
        createTopic(CleanupPolicy.DELETE);
        steps.run(true, "a");
        Claim open = steps.begin(steps.init("open"));
        steps.send(open, 0, "b", "c");
        long logIndex = leader.raft.status().lastIndex();
        moveAndTrimWholeLog(leader);
        assertThat(leader.queues.offsetOf(1, 0, logIndex, 0)).isEmpty();
        assertThat(leader.queues.rangeBefore(1, 0, 3).orElseThrow().endOffset()).isOne();

        steps.end(open, false);
        steps.run(true, "d");
        rewriteAllFiles(leader);
        restart();

        assertThat(steps.values(0)).containsExactly("a", "d");
        assertThat(leader.queues.offsetOf(1, 0, logIndex, 0)).isEmpty();
        assertThat(leader.queues.rangeBefore(1, 0, 3).orElseThrow().isAborted()).isTrue();
        truncate(1, 0, 2);
        truncate(1, 0, 3);
        assertThat(abortedRowCount()).isOne();
        truncate(1, 0, 4);
        assertThat(abortedRowCount()).isZero();
    }

    @Test
    void onlyCommittedRecordsBehindAnOpenTransactionAreMissingFromAnExport() {
        createTopic(CleanupPolicy.DELETE);
        Claim open = steps.begin(steps.init("open"));
        steps.send(open, 0, "a");
        steps.run(false, "b");
        var heldBack = new HeldBackRanges(leader.queues, 1, 0);
        assertThat(heldBack.committedEndOffset()).isZero();

        steps.run(true, "c");
        steps.run(false, "d");
        moveAndTrimWholeLog(leader);

        assertThat(heldBack.committedEndOffset()).isEqualTo(3);
    }

    @Test
    void compactionStopsAtAnOpenTransactionAndNoAbortedValueReplacesACommittedOne() {
        createTopic(CleanupPolicy.COMPACT);
        steps.run(true, "a1", "a2", "b1");
        steps.run(false, "b-aborted");
        Claim open = steps.begin(steps.init("open"));
        steps.send(open, 0, "a-open");

        settle();
        assertThat(steps.values(0)).containsExactly("a2", "b1");
        assertThat(messages(1).get(messages(1).size() - 1).offset())
                .as("readers reach the stable offset")
                .isEqualTo(3);
        steps.end(open, false);
        settle();
        assertThat(steps.values(0)).containsExactly("a2", "b1");
        steps.run(true, "c1");
        settle();
        restart();

        assertThat(messages(1)).map(StoredMessage::offset).containsExactly(1L, 2L, 5L);
        assertThat(abortedRowCount()).isZero();
    }

    @Test
    void abortedEndOfACompactedQueueIsNotFoundAfterItsRowIsGone() {
        leader.commit(BrokerFixtures.compactedTopic(
                now(), "table", 2, CompactionPolicy.of(CleanupPolicy.COMPACT, 0, 0, 1, 0.5)));
        steps.run(false, "aborted");
        long logIndex = leader.raft.status().lastIndex() - 1;
        for (int pass = 0; pass < 3; pass++) {
            Claim other = steps.begin(steps.init("other"));
            steps.send(other, 1, "x");
            steps.end(other, true);
            settle();
        }

        assertThat(abortedRowCount()).isZero();
        assertThat(leader.queues.rangeAt(1, 0, 0).orElseThrow().logIndex()).isEqualTo(logIndex);
        assertThat(leader.queues.offsetOf(1, 0, logIndex, 0)).isEmpty();
        assertThat(steps.values(0)).isEmpty();
    }

    @Test
    void truncationPassesAnOpenTransaction() {
        createTopic(CleanupPolicy.DELETE);
        Claim open = steps.begin(steps.init("open"));
        steps.send(open, 0, "a", "b");

        truncate(1, 0, 1);

        assertThat(leader.queues.stableOffset(1, 0)).isOne();
        assertThat(steps.values(0)).isEmpty();
        leader.commit(new DeleteTopic(now(), "table"));
        assertThat(steps.end(open, false).status()).isEqualTo(TransactionOutcome.Status.DONE);
        assertThat(abortedRowCount()).isZero();
    }

    @Test
    void searchReadsTheAbortRowOfATransactionOnce() {
        createTopic(CleanupPolicy.DELETE);
        Claim open = steps.begin(steps.init("open"));
        for (int i = 0; i < 10; i++) {
            steps.send(open, 0, "a");
        }
        steps.end(open, false);
        var store = (InMemoryStateStore) leader.store;
        long before = store.lookupCount();

        assertThat(leader.queues.locate(1, 0, 0, 10)).hasSize(10).allMatch(ConsecutiveMessageRange::isAborted);

        assertThat(store.lookupCount() - before)
                .as("the index row and the abort row")
                .isEqualTo(2);
    }
}
