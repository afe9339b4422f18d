package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.leases.LeaseContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Gives the {@link TargetPlanner} of one consumer group the topics of all broker groups.
 *
 * @param forwarder returns empty if there is no other broker group
 */
record ClusterTopics(
        String group,
        LeaseContext context,
        GroupOffsets offsets,
        LocalOffsetService local,
        Supplier<Optional<OffsetForwarder>> forwarder)
        implements TargetPlanner.Topics {

    /** Without a cluster, no client learns topic IDs in another way. */
    private static final Optional<UUID> NO_CLUSTER = Optional.of(new UUID(0, 0));

    @Override
    public CompletableFuture<ClusterView> view(boolean fresh) {
        return offsets.cluster()
                .get()
                .filter(cluster -> fresh)
                .map(BrokerGroupCluster::survey)
                .orElseGet(() -> CompletableFuture.completedFuture(offsets.clusterView()));
    }

    @Override
    public SubscriptionResolver resolver() {
        return new SubscriptionResolver(
                context.topics(),
                offsets.access().authorizer(),
                offsets.cluster().get().map(BrokerGroupCluster::ownUuid).orElse(NO_CLUSTER),
                context.workers());
    }

    @Override
    public void admit(Map<String, Caller> subscriberByTopic, Consumer<Map<String, String>> listener) {
        Map<String, String> rejected = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> checks = new ArrayList<>();
        subscriberByTopic.forEach((topic, caller) -> forwarder
                .get()
                .ifPresent(hosts -> checks.add(hosts.checkAdmission(caller, group, List.of(topic))
                        .thenAccept(error ->
                                error.ifPresent(cause -> rejected.put(topic, String.valueOf(cause.getMessage())))))));
        var unused = CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                .thenRunAsync(
                        () -> {
                            Map<Caller, List<String>> topicsByCaller = new LinkedHashMap<>();
                            subscriberByTopic.forEach((topic, caller) -> topicsByCaller
                                    .computeIfAbsent(caller, absent -> new ArrayList<>())
                                    .add(topic));
                            topicsByCaller.forEach((caller, topics) -> admitHere(caller, topics, rejected));
                            listener.accept(rejected);
                        },
                        context.loop()::execute);
    }

    /** Each admission searches all clients, so the topics are divided only to find the rejected ones. */
    private void admitHere(Caller caller, List<String> topics, Map<String, String> rejected) {
        try {
            local.admitTopics(caller, group, topics);
        } catch (BrokerError | GroupError cause) {
            if (topics.size() == 1) {
                rejected.put(topics.get(0), String.valueOf(cause.getMessage()));
            } else {
                admitHere(caller, topics.subList(0, topics.size() / 2), rejected);
                admitHere(caller, topics.subList(topics.size() / 2, topics.size()), rejected);
            }
        }
    }
}
