package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.Message;
import java.util.concurrent.TimeUnit;

/**
 * A stress workload that leaves 2,500 transactions open, each with a 100 kB message. No producer stays connected, so
 * the broker cannot ask anyone whether to commit them.
 */
final class OrphanedTransactionsWorkload implements StressWorkload {

    private static final int TRANSACTIONS = 2_500;
    private static final int BODY_BYTES = 100_000;
    private static final int CONCURRENCY = 64;

    /**
     * How long the transactions are left open. This covers several of the broker's attempts to ask a producer for their
     * status, which start after 6 s and repeat every 30 s.
     */
    private static final long RUN_SECONDS = 75;

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        byte[] body = new byte[BODY_BYTES];
        BacklogPreloader.openTransactions(cluster, TRANSACTIONS, CONCURRENCY, i -> Message.of("payments", body));
        TimeUnit.SECONDS.sleep(RUN_SECONDS);
        return TRANSACTIONS + " transactions open for " + RUN_SECONDS + " s";
    }
}
