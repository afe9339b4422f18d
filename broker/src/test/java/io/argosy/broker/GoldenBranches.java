package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.broker.state.transaction.BranchTable;
import io.argosy.broker.state.transaction.DistributedTransaction;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.util.Map;

/** Stores an ended branch, an open one with an offset, and an undelivered decision, for {@link GoldenWriter}. */
final class GoldenBranches {

    private static final String OTHER = "elsewhere";
    private static final Claim COORDINATED = new Claim("decided", 2201, (short) 0);
    private static final Claim ENDED = new Claim("ended", 2202, (short) 1);
    private static final Claim OPEN = new Claim("branch", 2203, (short) 2);
    private static final Claim DISCARDED = new Claim("discarded", 2301, (short) 3);
    private static final long BEGIN_INDEX = 77;
    private static final long LOSS_MILLIS = 5;
    private static final GroupQueueKey QUEUE =
            new GroupQueueKey("branch-readers", GoldenLevel21Features.TRANSACTION_QUEUE.topicId(), 0);
    private static final CommittedOffset OFFSET = new CommittedOffset(1, "staged");

    private GoldenBranches() {}

    static void write(GoldenWriter writer, ReplicatedState state) throws Exception {
        long now = GoldenWriter.now();
        writer.commit(TransactionCommand.init(now, COORDINATED, COORDINATED.producerId(), 60_000, 0));
        writer.commit(BranchCommand.of(now, Step.BEGIN_AND_JOIN, COORDINATED, OTHER, 0, LOSS_MILLIS));
        writer.commit(TransactionCommand.end(now, COORDINATED, true, true, 0));
        writer.commit(BranchCommand.of(now, Step.ABORT, ENDED, OTHER, BEGIN_INDEX, 0));
        BranchCommand open = openOf(OPEN, state);
        writer.commit(open);
        writer.commit(open.toStage(now, Map.of(QUEUE, OFFSET)));
    }

    /** Stores a discarded branch, which needs level 23. */
    static void writeDiscarded(GoldenWriter writer, ReplicatedState state) throws Exception {
        writer.commit(openOf(DISCARDED, state));
        writer.commit(BranchCommand.of(GoldenWriter.now(), Step.DISCARD, DISCARDED, OTHER, BEGIN_INDEX, 0));
    }

    private static BranchCommand openOf(Claim claim, ReplicatedState state) {
        BranchTable branches = state.transactions().branches();
        return BranchCommand.of(GoldenWriter.now(), Step.JOIN, claim, "", 0, branches.lossMillis())
                .toOpen(OTHER, new BranchOutcome(Status.DONE, BEGIN_INDEX, 0, 0), branches.lastEndIndex(claim));
    }

    static void assertDiscardedIn(ReplicatedState state) {
        BranchTable branches = state.transactions().branches();

        assertThat(branches.fenceIndex()).isPositive();
        assertThat(branches.lastEndIndex(DISCARDED)).isGreaterThan(branches.fenceIndex());
        assertThat(branches.find(DISCARDED.producerId())).isEmpty();
    }

    static void assertStoredIn(StoppedReplica replica) throws Exception {
        ProducerTransactionTable table = replica.replicated().transactions();
        DistributedTransaction decided =
                table.distributed().findEnding(COORDINATED.transactionalId()).orElseThrow();

        assertThat(table.hasHadBranches()).isTrue();
        assertThat(decided.commits()).isTrue();
        assertThat(decided.claim()).isEqualTo(COORDINATED);
        assertThat(decided.participants()).isEqualTo(Map.of(OTHER, LOSS_MILLIS));
        assertThat(table.branches().lastEndIndex(ENDED)).isPositive();
        assertThat(table.hasStagedOffset(QUEUE)).isTrue();
        replica.apply(BranchCommand.of(1, Step.COMMIT, OPEN, OTHER, BEGIN_INDEX, 0));
        assertThat(replica.replicated().consumerGroups().committedOffset(QUEUE)).contains(OFFSET);
    }
}
