package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.Message;
import java.util.concurrent.TimeUnit;

/** A workload of 2,500 open transactions with 100 kB messages, with no producer available for status checks. */
final class OrphanedTransactionsWorkload implements StressWorkload {

    private static final int TRANSACTIONS = 2_500;
    private static final int BODY_BYTES = 100_000;
    private static final int AT_ONCE = 64;

    /** The duration of the workload. Status checks start after 6 s and repeat every 30 s. */
    private static final long SECONDS = 75;

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        byte[] body = new byte[BODY_BYTES];
        BacklogPreloader.begin(cluster, TRANSACTIONS, AT_ONCE, i -> Message.of("payments", body));
        TimeUnit.SECONDS.sleep(SECONDS);
        return TRANSACTIONS + " transactions open for " + SECONDS + " s";
    }
}
