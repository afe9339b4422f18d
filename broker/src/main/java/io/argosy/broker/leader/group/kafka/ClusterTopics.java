package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.group.ConsumerGroupRegistry;
import io.argosy.broker.leader.leases.LeaseContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Gives the {@link TargetPlanner} of one consumer group the topics of all broker groups.
 *
 * @param forwarder returns empty if there is no other broker group
 */
record ClusterTopics(
        String group,
        LeaseContext context,
        GroupOffsets offsets,
        ConsumerGroupRegistry registry,
        Supplier<Optional<OffsetForwarder>> forwarder) {

    /** @param fresh whether the other broker groups must have reported after this call */
    CompletableFuture<ClusterView> view(boolean fresh) {
        return offsets.cluster()
                .get()
                .filter(cluster -> fresh)
                .map(BrokerGroupCluster::survey)
                .orElseGet(() -> CompletableFuture.completedFuture(offsets.clusterView()));
    }

    SubscriptionResolver resolver() {
        return new SubscriptionResolver(
                context.topics(),
                offsets.access().authorizer(),
                offsets.cluster().get().flatMap(BrokerGroupCluster::ownUuid),
                context.workers());
    }

    /**
     * Tells the listener, on the event loop, which topics the consumer group may not start to read, and why. The others are free
     * only until the listener returns.
     */
    void admit(Map<String, Caller> subscriberByTopic, Consumer<Map<String, String>> listener) {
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
                            topicsByCaller.forEach((caller, topics) -> rejected.putAll(admitHere(caller, topics)));
                            listener.accept(rejected);
                        },
                        context.loop()::execute);
    }

    /** A user who may no longer use the consumer group gets none of the topics. */
    private Map<String, String> admitHere(Caller caller, List<String> topics) {
        try {
            offsets.access().authorizeValidGroup(caller, group);
        } catch (BrokerError error) {
            return topics.stream()
                    .collect(Collectors.toMap(topic -> topic, topic -> String.valueOf(error.getMessage())));
        }
        return registry.admitKafkaWherePossible(caller, group, topics);
    }
}
