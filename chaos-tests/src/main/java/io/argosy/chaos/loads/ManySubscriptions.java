package io.argosy.chaos.loads;

import io.argosy.chaos.Cluster;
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
final class ManySubscriptions implements Load {

    private static final int SUBSCRIPTIONS = 100_000;

    /** The number of subscriptions per client. The broker rejects clients with too many. */
    private static final int OF_A_CLIENT = 4_000;

    private static final int REFUSED = 10_000;
    private static final int SECONDS = 30;

    @Override
    public String run(Cluster cluster) throws Exception {
        int leader = Replicas.leader(cluster);
        String address = cluster.replicaAddress(Replicas.follower(cluster));
        List<RawSession> clients = new ArrayList<>();
        try {
            RawSession greedy = new RawSession(address, "greedy", settings(0, REFUSED));
            clients.add(greedy);
            Code refusal = greedy.answer().getStatus().getCode();
            int known = 0;
            for (int i = 1; i <= SUBSCRIPTIONS / OF_A_CLIENT; i++) {
                RawSession client = new RawSession(address, "client-" + i, settings(i, OF_A_CLIENT));
                clients.add(client);
                known += client.answer().getStatus().getCode() == Code.OK ? OF_A_CLIENT : 0;
            }
            double before = Replicas.cpuSeconds(cluster, leader);
            for (int second = 0; second < SECONDS; second++) {
                clients.forEach(RawSession::beat);
                TimeUnit.SECONDS.sleep(1);
            }
            return String.format(
                    Locale.ROOT,
                    "%d subscriptions; %d of one client: %s; the leader worked %.1f s of %d",
                    known,
                    REFUSED,
                    refusal,
                    Replicas.cpuSeconds(cluster, leader) - before,
                    SECONDS);
        } finally {
            clients.forEach(RawSession::close);
        }
    }

    private static Settings settings(int client, int topics) {
        Subscription.Builder subscription =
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
