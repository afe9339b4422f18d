package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.leases.LeaseContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Gives the {@link TargetPlanner} of one consumer group the topics of all broker groups.
 *
 * @param forwarder returns empty if there is no other broker group
 */
record ClusterTopics(
        String group, LeaseContext context, LocalOffsetService local, Supplier<Optional<OffsetForwarder>> forwarder) {

    /** @param fresh whether the other broker groups must have reported after this call */
    CompletableFuture<ClusterView> view(boolean fresh) {
        GroupOffsets offsets = local.groupOffsets();
        return offsets.cluster()
                .get()
                .filter(cluster -> fresh)
                .map(BrokerGroupCluster::survey)
                .orElseGet(() -> CompletableFuture.completedFuture(offsets.clusterView()));
    }

    /** @param isAbandoned makes the resolver stop at its next task, without completing its futures */
    SubscriptionResolver resolver(BooleanSupplier isAbandoned) {
        GroupOffsets offsets = local.groupOffsets();
        return new SubscriptionResolver(
                offsets::locator,
                offsets.access().authorizer(),
                task -> context.workers().execute(() -> {
                    if (!isAbandoned.getAsBoolean()) {
                        task.run();
                    }
                }));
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
                .ifPresent(hosts -> checks.add(hosts.confirmAdmission(caller, group, topic)
                        .thenAccept(error ->
                                error.ifPresent(cause -> rejected.put(topic, String.valueOf(cause.getMessage())))))));
        var _ = CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                .thenRunAsync(
                        () -> {
                            Map<Caller, List<String>> topicsByCaller = new LinkedHashMap<>();
                            subscriberByTopic.forEach((topic, caller) -> topicsByCaller
                                    .computeIfAbsent(caller, absent -> new ArrayList<>())
                                    .add(topic));
                            topicsByCaller.forEach((caller, topics) ->
                                    rejected.putAll(local.admitTopicsWherePossible(caller, group, topics)));
                            listener.accept(rejected);
                        },
                        context.loop()::execute);
    }
}
