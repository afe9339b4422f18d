package io.argosy.broker.leader.retention;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.transaction.TransactionAborter;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Aborts the transactions of a leader that has no other broker group, and records its requests to coordinators. */
public final class FakeTransactionAborter implements TransactionAborter {

    private final LeaderFixture leader;
    final List<BranchCommand> requests = new ArrayList<>();

    /** Runs between the planning of a deletion and the abort. */
    Runnable beforeAbort = () -> {};

    boolean losesAborts;

    public FakeTransactionAborter(LeaderFixture leader) {
        this.leader = leader;
    }

    @Override
    public CompletableFuture<Void> abort(TransactionalProducer open) {
        beforeAbort.run();
        if (!losesAborts) {
            leader.commit(TransactionCommand.forceAbort(
                    leader.nowMillis.get(), open.transactionalId(), open.beginIndex(), 1));
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void requestAbort(BranchCommand branch) {
        requests.add(branch);
    }
}
