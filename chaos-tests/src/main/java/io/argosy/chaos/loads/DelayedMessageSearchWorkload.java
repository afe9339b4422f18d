package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.ReplicaAdminConnections;
import io.argosy.client.Message;
import io.argosy.proto.v1.ListTimersRequest;
import io.argosy.proto.v1.ListTimersResponse;
import java.time.Duration;

/** A workload that searches 400,000 delayed messages for a nonexistent key, through each replica in turn. */
final class DelayedMessageSearchWorkload implements StressWorkload {

    private static final int MESSAGES = 400_000;
    private static final int SEARCHES = 21;

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        BacklogPreloader.send(
                cluster,
                MESSAGES,
                i -> Message.builder("reminders", BacklogPreloader.smallBody())
                        .deliverAfter(Duration.ofHours(2))
                        .build());
        long longestNanos = 0;
        try (ReplicaAdminConnections admin = new ReplicaAdminConnections()) {
            ListTimersRequest unknown =
                    ListTimersRequest.newBuilder().setKey("unknown").build();
            for (int i = 0; i < SEARCHES; i++) {
                long startNanos = System.nanoTime();
                ListTimersResponse response =
                        admin.stubOf(cluster, 1 + i % cluster.replicaCount()).listTimers(unknown);
                longestNanos = Math.max(longestNanos, System.nanoTime() - startNanos);
                if (response.getTimersCount() > 0) {
                    throw new IllegalStateException("a message has the key that none has");
                }
            }
        }
        return SEARCHES + " queries, the longest took "
                + Duration.ofNanos(longestNanos).toMillis() + " ms";
    }
}
