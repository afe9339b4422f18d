package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.client.Message;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Publishing;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Settings;
import java.util.concurrent.TimeUnit;

/**
 * A stress workload that leaves 50,000 transactions open. The producer is connected to a follower, so the leader's
 * requests for their status must all pass through that follower.
 */
final class TransactionChecksWorkload implements StressWorkload {

    private static final int TRANSACTIONS = 50_000;
    private static final int CONCURRENCY = 2_000;
    private static final int RUN_SECONDS = 75;

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        BacklogPreloader.openTransactions(
                cluster, TRANSACTIONS, CONCURRENCY, i -> Message.of("payments", BacklogPreloader.smallBody()));
        Settings settings = Settings.newBuilder()
                .setClientType(ClientType.PRODUCER)
                .setPublishing(
                        Publishing.newBuilder().addTopics(Resource.newBuilder().setName("payments")))
                .build();
        try (RawTelemetrySession producer = new RawTelemetrySession(
                cluster.replicaAddress(ReplicaProcessMonitor.follower(cluster)), "producer", settings)) {
            for (int i = 0; i < RUN_SECONDS; i++) {
                producer.heartbeat();
                TimeUnit.SECONDS.sleep(1);
            }
            return "in " + RUN_SECONDS + " s the producer was asked " + producer.transactionCheckCount()
                    + " times about " + TRANSACTIONS + " transactions";
        }
    }
}
