package io.argosy.broker.state.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.DeleteTopicProgress;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.records.RecordBatchOutcome;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProducerTransactionTableTest {

    private static final GroupQueueKey QUEUE = new GroupQueueKey("g", 1, 0);

    private LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final TransactionFixture steps = new TransactionFixture(() -> leader);

    @BeforeEach
    void createTopic() {
        leader.commit(new CreateTopic(1, "orders", 2, Duration.ofDays(3)));
    }

    private void restart() {
        leader.machine.flush();
        leader = new LeaderFixture(((InMemoryStateStore) leader.store).crashAndReopen(), leader.raft.entries());
    }

    private Status stage(Claim claim, boolean newProtocol, long offset) {
        return steps.apply(TransactionCommand.stageOffsets(
                        1, claim, newProtocol, Map.of(QUEUE, new CommittedOffset(offset, "m"))))
                .status();
    }

    private Optional<Long> committedOffset() {
        return leader.groupTable.committedOffset(QUEUE).map(CommittedOffset::offset);
    }

    private TransactionOutcome forceAbort(long beginIndex) {
        return steps.apply(TransactionCommand.forceAbort(1, "a", beginIndex, 5));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneEntryEndsRecordsAndOffsetsAlsoAfterARestart(boolean commits) {
        Claim a = steps.begin(steps.init("a"));
        steps.send(a, 0, "x", "y");
        steps.send(a, 1, "z");
        stage(a, false, 2);
        restart();
        assertThat(steps.values(0)).isEmpty();
        assertThat(leader.queues.stableOffset(1, 1)).isZero();
        assertThat(leader.state.transactions().hasStagedOffset(QUEUE)).isTrue();
        assertThat(committedOffset()).isEmpty();

        assertThat(steps.end(a, commits).status()).isEqualTo(Status.DONE);

        for (int i = 0; i < 2; i++, restart()) {
            assertThat(steps.values(0)).isEqualTo(commits ? List.of("x", "y") : List.of());
            assertThat(steps.values(1)).hasSize(commits ? 1 : 0);
            assertThat(leader.queues.stableOffset(1, 0)).isEqualTo(2);
            assertThat(committedOffset()).isEqualTo(commits ? Optional.of(2L) : Optional.empty());
            assertThat(leader.state.transactions().hasStagedOffset(QUEUE)).isFalse();
            assertThat(leader.state.transactions().open()).isEmpty();
        }
    }

    @Test
    void oldestOpenTransactionHoldsBackLaterOnes() {
        List<Long> notified = new ArrayList<>();
        leader.queues.addAppendListener((topicId, queueId, stable) -> notified.add(stable));
        Claim a = steps.begin(steps.init("a"));
        Claim b = steps.begin(steps.init("b"));
        steps.send(a, 0, "a1");
        steps.send(b, 0, "b1");
        steps.send(a, 0, "a2");
        steps.run(true, "c");

        steps.end(a, false);
        assertThat(steps.values(0)).isEmpty();
        steps.end(b, true);

        assertThat(steps.values(0)).containsExactly("b1", "c");
        assertThat(notified).containsExactly(0L, 0L, 0L, 0L, 0L, 1L, 4L);
    }

    @Test
    void batchOutsideATransactionIsRejected() {
        Claim a = steps.init("a");
        assertThat(steps.send(a, 0, "early")).isEqualTo(RecordBatchOutcome.Status.NO_TRANSACTION);
        assertThat(stage(a, false, 1)).isEqualTo(Status.NOT_OPEN);
        steps.end(steps.begin(a), true);

        assertThat(steps.send(a, 0, "late")).isEqualTo(RecordBatchOutcome.Status.NO_TRANSACTION);
        assertThat(leader.queues.maxOffset(1, 0)).isZero();
    }

    @Test
    void newProducerAbortsAndFencesTheOldOne() {
        Claim old = steps.begin(steps.init("a"));
        assertThat(old.epoch()).isZero();
        steps.send(old, 0, "old");

        Claim next = steps.begin(steps.init("a"));

        assertThat(steps.send(old, 0, "zombie")).isEqualTo(RecordBatchOutcome.Status.NO_TRANSACTION);
        assertThat(List.of(
                        stage(old, true, 1),
                        steps.end(old, true).status(),
                        steps.end(old, false, true).status(),
                        steps.init(old, 0).status()))
                .containsOnly(Status.FENCED);
        steps.send(next, 0, "new");
        steps.end(next, true);
        assertThat(steps.values(0)).containsExactly("new");
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void repeatedEndSucceedsInEitherProtocolAndTheOppositeFails(boolean commits, boolean newProtocol) {
        Claim a = steps.begin(steps.init("a"));
        TransactionOutcome first = steps.end(a, commits, newProtocol);
        restart();

        assertThat(first.epoch()).isEqualTo((short) (newProtocol ? 1 : 0));
        assertThat(steps.end(a, commits, newProtocol)).isEqualTo(first);
        assertThat(steps.end(a, commits, false)).isEqualTo(first);
        assertThat(steps.end(a, !commits, newProtocol).status()).isNotEqualTo(Status.DONE);
    }

    @Test
    void delayedEndOfTheNewProtocolCannotEndTheNextTransaction() {
        Claim first = steps.begin(steps.init("a"));
        Claim second = TransactionFixture.claimOf("a", steps.end(first, true, true));
        assertThat(steps.end(second, true, true).status())
                .as("nothing was begun")
                .isEqualTo(Status.NOT_OPEN);
        assertThat(stage(second, true, 1)).isEqualTo(Status.DONE);

        assertThat(steps.end(first, true, true).status()).isEqualTo(Status.FENCED);
        assertThat(committedOffset()).isEmpty();
    }

    @Test
    void exhaustedEpochIssuesANewProducerIdAndStillRecognizesARetry() {
        var producer = new TransactionalProducer(
                "a",
                7,
                (short) (Short.MAX_VALUE - 1),
                -1,
                (short) 0,
                1,
                0,
                1,
                TransactionalProducer.State.COMMITTED,
                0,
                0);

        TransactionalProducer next = producer.withNextEpoch(8);

        assertThat(next.isCurrent(8, (short) 0)).isTrue();
        assertThat(next.isPrevious(7, producer.epoch())).isTrue();
    }

    @Test
    void initAtTheLastEpochAbortsAndItsRetrySurvivesARestart() {
        Claim last = steps.init("a");
        while (last.epoch() < Short.MAX_VALUE - 1) {
            last = steps.init("a");
        }
        steps.send(steps.begin(last), 0, "x");

        Claim next = TransactionFixture.claimOf("a", steps.init(last, 0));
        restart();

        assertThat(next.producerId()).isNotEqualTo(last.producerId());
        assertThat(TransactionFixture.claimOf("a", steps.init(last, 0))).isEqualTo(next);
        assertThat(steps.end(last, true).status()).isEqualTo(Status.FENCED);
        assertThat(leader.queues.stableOffset(1, 0)).isOne();
        assertThat(steps.values(0)).isEmpty();
    }

    @Test
    void emptyAbortAfterACommitAndItsRetryDoNotFenceTheProducer() {
        Claim first = steps.begin(steps.init("a"));
        steps.send(first, 0, "x");
        Claim second = TransactionFixture.claimOf("a", steps.end(first, true, true));

        Claim third = TransactionFixture.claimOf("a", steps.end(second, false, true));

        assertThat(TransactionFixture.claimOf("a", steps.end(second, false, true)))
                .isEqualTo(third);
        steps.send(steps.begin(third), 0, "y");
        steps.end(third, true, true);
        assertThat(steps.values(0)).containsExactly("x", "y");
    }

    @Test
    void commitAfterTheProducerHasRaisedItsEpochDoesNotConfirmTheAbortedRecords() {
        Claim a = steps.begin(steps.init("a"));
        steps.send(a, 0, "x");

        Claim raised = TransactionFixture.claimOf("a", steps.init(a, 0));

        assertThat(steps.end(raised, true).status()).isEqualTo(Status.NOT_OPEN);
        assertThat(steps.send(raised, 0, "y")).isEqualTo(RecordBatchOutcome.Status.NO_TRANSACTION);
        assertThat(steps.values(0)).isEmpty();
    }

    @Test
    void producerOfAForgottenIdContinuesOnlyAfterAnInit() {
        var forgotten = new Claim("a", 7, (short) 3);
        assertThat(steps.end(forgotten, false).status()).isEqualTo(Status.UNKNOWN_PRODUCER);

        Claim recovered = steps.begin(TransactionFixture.claimOf("a", steps.init(forgotten, 0)));

        assertThat(steps.send(recovered, 0, "x")).isEqualTo(RecordBatchOutcome.Status.STORED);
    }

    @Test
    void timeoutReleasesStagedOffsetsAndRejectsEveryLaterStep() {
        Claim a = steps.begin(steps.init("a"));
        stage(a, false, 1);

        forceAbort(leader.state.transactions().open().firstKey());

        assertThat(List.of(steps.apply(TransactionCommand.begin(1, a)).status(), stage(a, true, 2)))
                .containsOnly(Status.FORCE_ABORTED);
        assertThat(steps.send(a, 0, "x")).isEqualTo(RecordBatchOutcome.Status.NO_TRANSACTION);
        assertThat(leader.state.transactions().hasStagedOffset(QUEUE)).isFalse();
        assertThat(committedOffset()).isEmpty();
    }

    @Test
    void stableOffsetDoesNotFallBelowDeletedRecords() {
        Claim a = steps.begin(steps.init("a"));
        Stream.of("x", "y", "z").forEach(text -> steps.send(a, 0, text));

        leader.commit(new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(1, 0, 2))));

        assertThat(leader.queues.stableOffset(1, 0))
                .isEqualTo(leader.queues.minOffset(1, 0))
                .isEqualTo(2);
        steps.end(a, true);
        assertThat(steps.values(0)).containsExactly("z");
    }

    @Test
    void commitDoesNotBringBackTheOffsetOfADeletedTopic() {
        Claim a = steps.begin(steps.init("a"));
        steps.send(a, 0, "x");
        stage(a, false, 1);
        leader.commit(new DeleteTopic(1, "orders", 0));
        restart();

        assertThat(steps.end(a, true).status()).isEqualTo(Status.DONE);

        assertThat(committedOffset()).isEmpty();
        assertThat(leader.state.transactions().hasStagedOffset(QUEUE)).isFalse();
    }

    /** Replicas of the earlier release apply the same entries. */
    @Test
    void deletionKeepsAStagedOffsetAtFeatureLevel21() {
        leader.startAtLevel(21);
        Claim a = steps.begin(steps.init("a"));
        stage(a, false, 1);

        leader.commit(new DeleteConsumerGroup(1, "g", 0, 0));
        steps.end(a, true);

        assertThat(committedOffset()).contains(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void commitDoesNotRestoreADeletedOffset(boolean deletesWholeGroup) {
        Claim a = steps.begin(steps.init("a"));
        stage(a, false, 1);
        assertThat(leader.groupTable.groups()).as("the quota counts these").containsExactly("g");

        leader.commit(deletesWholeGroup ? new DeleteConsumerGroup(1, "g", 0, 0) : new DeleteTopicProgress(1, "g", 1));
        restart();

        assertThat(steps.end(a, true).status()).isEqualTo(Status.DONE);
        assertThat(committedOffset()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void coordinatorThatMovesAwayAndBackFencesItsProducers(boolean inOneStep) {
        Listing own = listing(1, "g1", 1);
        Listing other = listing(2, "g2", 2);
        mergeDirectory(own);
        Claim a = steps.begin(steps.init("a"));
        steps.send(a, 0, "x");

        if (!inOneStep) {
            mergeDirectory(own, other);
            assertThat(leader.queues.stableOffset(1, 0)).isOne();
        }
        mergeDirectory(own.withEpoch(3), other);
        restart();

        assertThat(steps.end(a, true).status()).isEqualTo(Status.UNKNOWN_PRODUCER);
        Claim next = steps.begin(steps.init("a"));
        steps.send(next, 0, "y");
        mergeDirectory(own.withEpoch(4), other);
        steps.end(next, true);
        assertThat(steps.values(0)).containsExactly("y");
    }

    @Test
    void successorOfAHandOverKeepsTheTransactions() {
        Listing before = listing(1, "g1", 2);
        Listing other = listing(2, "g2", 1);
        mergeDirectory(before, other);
        Claim a = steps.begin(steps.init("a"));

        mergeDirectory(listing(3, "g1", BrokerGroupDirectory.NO_EPOCH), before.asRemoved(), other);
        mergeDirectory(listing(3, "g1", 3));

        assertThat(steps.end(a, true).status()).isEqualTo(Status.DONE);
    }

    private static Listing listing(int id, String name, long epoch) {
        return new Listing(new UUID(0, id), name, 1, false, epoch, List.of());
    }

    private void mergeDirectory(Listing own, Listing... others) {
        leader.commit(new MergeDirectory(1, own.uuid(), new BrokerGroupDirectory(List.of(others)).with(own)));
    }

    @Test
    void timeoutHitsOnlyItsTransactionAndTheProducerRecovers() {
        Claim a = steps.begin(steps.init("a"));
        long firstIndex = leader.state.transactions().open().firstKey();
        steps.end(a, true);
        steps.send(steps.begin(a), 0, "slow");
        assertThat(forceAbort(firstIndex).status()).isEqualTo(Status.NOT_OPEN);

        forceAbort(leader.state.transactions().open().firstKey());

        assertThat(steps.end(a, true).status()).isEqualTo(Status.FORCE_ABORTED);
        Claim recovered = TransactionFixture.claimOf("a", steps.init(a, 0));
        assertThat(TransactionFixture.claimOf("a", steps.init(a, 0))).isEqualTo(recovered);
        steps.send(steps.begin(recovered), 0, "next");
        steps.end(recovered, true);
        assertThat(steps.values(0)).containsExactly("next");
    }

    @Test
    void ordinaryCommitAfterStagingTakesPrecedence() {
        Claim a = steps.begin(steps.init("a"));
        stage(a, false, 5);
        leader.commit(new UpdateConsumerProgress(
                1, List.of("g"), List.of(new QueueChange(QUEUE, new CommittedOffset(9, "")))));
        restart();

        steps.end(a, true);

        assertThat(committedOffset()).contains(9L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void offsetThatWasStagedLastWinsInEitherOrderOfTheCommits(boolean lastCommitsFirst) {
        Claim b = steps.begin(steps.init("b"));
        Claim a = steps.begin(steps.init("a"));
        stage(a, false, 10);
        stage(b, false, 20);
        restart();

        steps.end(lastCommitsFirst ? b : a, true);
        steps.end(lastCommitsFirst ? a : b, true);

        assertThat(committedOffset()).contains(20L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restoreAbortsAndForgetsUnlessItIsLossless(boolean lossless) {
        Claim idle = steps.init("idle");
        Claim a = steps.begin(steps.init("a"));
        steps.send(a, 0, "x");

        leader.commit(new MarkRestored(1, MarkRestored.TICKET_SHIFT_MIN, Optional.empty(), false, lossless));
        restart();

        Status expected = lossless ? Status.DONE : Status.UNKNOWN_PRODUCER;
        assertThat(steps.end(a, true).status()).isEqualTo(expected);
        assertThat(steps.apply(TransactionCommand.begin(1, idle)).status())
                .as("its BEGIN may have been lost")
                .isEqualTo(expected);
        assertThat(steps.values(0)).hasSize(lossless ? 1 : 0);
        assertThat(leader.queues.stableOffset(1, 0)).isOne();
        assertThat(steps.init("a").producerId() == a.producerId()).isEqualTo(lossless);
    }

    @Test
    void userTakesAtMostWhatStaysFreeAndFreesItWithTheEnd() {
        Map<GroupQueueKey, CommittedOffset> large = new HashMap<>();
        IntStream.range(0, 200)
                .forEach(id -> large.put(new GroupQueueKey("g", 1, id), new CommittedOffset(1, "m".repeat(4096))));
        BiFunction<String, Long, Status> stageLarge = (id, user) -> {
            Claim claim = TransactionFixture.claimOf(id, steps.init(new Claim(id, -1, (short) -1), user));
            return steps.apply(TransactionCommand.stageOffsets(1, claim, true, large))
                    .status();
        };
        for (int i = 0; i < 19; i++) {
            assertThat(stageLarge.apply("a" + i, 1L)).isEqualTo(Status.DONE);
        }
        restart();

        assertThat(stageLarge.apply("more", 1L)).isEqualTo(Status.TOO_LARGE);
        assertThat(stageLarge.apply("a0", 1L)).as("INIT has aborted the first").isEqualTo(Status.DONE);
        assertThat(stageLarge.apply("other", 2L)).isEqualTo(Status.DONE);
    }

    @Test
    void fullIdStoreDeletesTheOldestIdleIdOfTheLargestUserAndExpiredOnes() {
        var store = new InMemoryStateStore();
        var writes = new StoreWriteBuffer(StateStore.Family.RECENT_IDS);
        var ids = new TransactionalIdStore(store, writes, 4);
        long[] index = {0};
        BiConsumer<String, Duration> put = (id, time) -> {
            var state = id.endsWith("open") ? TransactionalProducer.State.OPEN : TransactionalProducer.State.EMPTY;
            ids.put(
                    new TransactionalProducer(id, 1, (short) 0, -1, (short) 0, 1, id.charAt(0), 1, state, 0, 0),
                    ++index[0],
                    time.toMillis());
            try (StateStore.Batch batch = store.newBatch()) {
                writes.drainTo(batch);
                store.write(batch, index[0]);
            }
            ids.reload();
        };
        Supplier<List<String>> names = () -> {
            List<String> found = new ArrayList<>();
            ids.scan("", producer -> found.add(producer.transactionalId()));
            return found;
        };
        Stream.of("a1", "b-open", "b1", "b2").forEach(id -> put.accept(id, Duration.ZERO));
        put.accept("b1", Duration.ofDays(2));

        put.accept("a2", Duration.ofDays(7));
        assertThat(names.get()).containsExactly("a1", "a2", "b-open", "b1");
        put.accept("a3", Duration.ofDays(8));
        assertThat(names.get()).containsExactly("a2", "a3", "b-open", "b1");
    }
}
