package io.argosy.chaos.loads;

import io.argosy.chaos.ProcessCluster;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Subscription;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * A workload of 100,000 subscriptions with distinct SQL filters, whose clients send a heartbeat to a follower every
 * second.
 */
final class ManySubscriptionsWorkload implements StressWorkload {

    private static final int SUBSCRIPTIONS = 100_000;

    /**
     * The number of subscriptions that each test client declares. The load is spread over several clients because the
     * broker rejects a client with too many subscriptions.
     */
    private static final int SUBSCRIPTIONS_PER_CLIENT = 4_000;

    private static final int EXCESSIVE_SUBSCRIPTION_COUNT = 10_000;
    private static final int RUN_SECONDS = 30;

    @Override
    public String run(ProcessCluster cluster) throws Exception {
        int leader = ReplicaProcessMonitor.leader(cluster);
        String address = cluster.replicaAddress(ReplicaProcessMonitor.follower(cluster));
        List<RawTelemetrySession> clients = new ArrayList<>();
        try {
            RawTelemetrySession greedy =
                    new RawTelemetrySession(address, "greedy", settings(0, EXCESSIVE_SUBSCRIPTION_COUNT));
            clients.add(greedy);
            Code rejection = greedy.awaitResponse().getStatus().getCode();
            int known = 0;
            for (int i = 1; i <= SUBSCRIPTIONS / SUBSCRIPTIONS_PER_CLIENT; i++) {
                RawTelemetrySession client =
                        new RawTelemetrySession(address, "client-" + i, settings(i, SUBSCRIPTIONS_PER_CLIENT));
                clients.add(client);
                known += client.awaitResponse().getStatus().getCode() == Code.OK ? SUBSCRIPTIONS_PER_CLIENT : 0;
            }
            double before = ReplicaProcessMonitor.cpuSeconds(cluster, leader);
            for (int second = 0; second < RUN_SECONDS; second++) {
                clients.forEach(RawTelemetrySession::heartbeat);
                TimeUnit.SECONDS.sleep(1);
            }
            return String.format(
                    Locale.ROOT,
                    "%d subscriptions; %d of one client: %s; the leader worked %.1f s of %d",
                    known,
                    EXCESSIVE_SUBSCRIPTION_COUNT,
                    rejection,
                    ReplicaProcessMonitor.cpuSeconds(cluster, leader) - before,
                    RUN_SECONDS);
        } finally {
            clients.forEach(RawTelemetrySession::close);
        }
    }

    private static Settings settings(int client, int topics) {
        var subscription =
                Subscription.newBuilder().setGroup(Resource.newBuilder().setName("group-" + client));
        for (int i = 0; i < topics; i++) {
            subscription
                    .addSubscriptionsBuilder()
                    .setTopic(Resource.newBuilder().setName("topic-" + i))
                    .setExpression(FilterExpression.newBuilder()
                            .setType(FilterType.SQL)
                            .setExpression("client = " + client + " AND amount > " + i));
        }
        return Settings.newBuilder()
                .setClientType(ClientType.PUSH_CONSUMER)
                .setSubscription(subscription)
                .build();
    }
}
