package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ClusterMetadataApi.Cluster;
import io.argosy.broker.api.ClusterMetadataApi.Topic;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.protocol.kafka.TopicConfigs.Config;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles DescribeConfigs, AlterConfigs and IncrementalAlterConfigs, on any replica. */
record ConfigAdminHandler(AdminExchange exchange) {
    private static final byte TOPIC = 2;
    private static final byte BROKER = 4;
    private static final byte GROUP = 32;

    /** The memory for the settings of one resource, with their synonyms. */
    private static final long DESCRIPTION_BYTES = 4096;

    /** The additional memory for each setting that a topic stores as text. */
    private static final long DECLARED_BYTES = 256;

    CompletableFuture<DescribeConfigs.Response> describe(DescribeConfigs.Request request) {
        return exchange.withTopics(
                        request.resources().stream()
                                .filter(resource -> resource.resourceType() == TOPIC)
                                .map(DescribeConfigs.Resource::resourceName),
                        List.of(),
                        topics -> exchange.forEach(
                                request.resources(),
                                DESCRIPTION_BYTES,
                                resource -> configsOf(resource, topics)
                                        .thenApply(configs -> described(request, resource, configs)),
                                (resource, rejection) -> new DescribeConfigs.Result(
                                        rejection.error,
                                        rejection.reason,
                                        resource.resourceType(),
                                        resource.resourceName(),
                                        List.of())))
                .thenApply(results -> new DescribeConfigs.Response(0, results));
    }

    private CompletableFuture<List<Config>> configsOf(DescribeConfigs.Resource resource, TopicLookup topics) {
        String name = resource.resourceName();
        if (resource.resourceType() == GROUP) {
            exchange.access.requireDescribeConfigs(exchange.call, Resource.GROUP, name);
            return describeGroup(name, topics).thenApply(copies -> GroupConfigs.describe(copies.newestSettings()));
        }
        if (isBroker(resource.resourceType(), name, topics.cluster)) {
            // The empty name asks for the defaults that were changed at run time.
            return name.isEmpty()
                    ? completedFuture(List.of())
                    : exchange.configsIn(exchange.ownBrokerGroup())
                            .thenApply(configs -> configs.ofBroker(requireBroker(name, topics.cluster)));
        }
        List<BrokerGroup> hosts = topics.availableHostsOf(topics.requireExisting(name));
        BrokerGroup host = hosts.get(0);
        exchange.access.requireDescribeConfigs(exchange.call, Resource.TOPIC, name);
        return exchange.configsIn(host, () -> hosts)
                .thenCompose(configs -> settingsOf(host, name, configs).thenApply(topic -> {
                    long bytes = DECLARED_BYTES * topic.getKafkaSettingsCount();
                    if (bytes > 0 && !exchange.call.tryReserveSessionMemory(bytes)) {
                        throw exchange.retriable(
                                "there is no memory for the results; name fewer resources per request");
                    }
                    return configs.ofTopic(topic);
                }));
    }

    private CompletableFuture<GroupCopies> describeGroup(String name, TopicLookup topics) {
        ResourceNames.groupNameError(name).ifPresent(problem -> {
            throw new AdminRejection(
                    name.isEmpty() ? KafkaError.INVALID_REQUEST : KafkaError.INVALID_GROUP_ID, problem);
        });
        return GroupCopies.describe(exchange, topics.cluster, name);
    }

    /** Asks the leader, because the lookup on a follower waits only for changes that affect routes. */
    private CompletableFuture<TopicInfo> settingsOf(BrokerGroup host, String name, TopicConfigs configs) {
        if (host.name().equals(exchange.services.group())
                && exchange.services.leadership().view().isLeader()) {
            TopicView topic = exchange.services.topics().topic(name).orElseThrow(() -> TopicLookup.unknown(name));
            return completedFuture(exchange.admin.describe(topic));
        }
        // An older broker reports no compaction settings.
        return exchange.describeOnLeader(host, name)
                .thenApply(response -> configs.defaults().toBuilder()
                        .mergeFrom(response.getTopic())
                        .build());
    }

    /** Returns false for a topic, and throws unless the resource is otherwise a broker that the caller may describe here. */
    private boolean isBroker(byte type, String name, Cluster cluster) {
        if (type == TOPIC) {
            return false;
        }
        if (type != BROKER) {
            throw new AdminRejection(KafkaError.INVALID_REQUEST, "only topics, groups and brokers have Kafka settings");
        }
        exchange.access.requireDescribeConfigs(exchange.call, Resource.CLUSTER, "");
        if (!name.isEmpty()) {
            var _ = requireBroker(name, cluster);
        }
        return true;
    }

    private static ClusterMetadataApi.Node requireBroker(String name, Cluster cluster) {
        return Stream.concat(cluster.liveNodes().stream(), cluster.offlineNodes().stream())
                .filter(node -> name.equals(Integer.toString(node.id())))
                .findFirst()
                .orElseThrow(() -> new AdminRejection(
                        KafkaError.INVALID_REQUEST,
                        "name a broker by its node ID, and send the request to that broker"));
    }

    private static DescribeConfigs.Result described(
            DescribeConfigs.Request request, DescribeConfigs.Resource resource, List<Config> configs) {
        List<String> keys = Objects.requireNonNullElse(resource.configurationKeys(), List.of());
        List<DescribeConfigs.Config> selected = configs.stream()
                .filter(config -> keys.isEmpty() || keys.contains(config.name()))
                .map(config -> new DescribeConfigs.Config(
                        config.name(),
                        config.value(),
                        /* readOnly= */ resource.resourceType() == BROKER,
                        config.source(),
                        /* isSensitive= */ false,
                        request.includeSynonyms()
                                ? List.of(new DescribeConfigs.Synonym(config.name(), config.value(), config.source()))
                                : List.of(),
                        config.type(),
                        request.includeDocumentation() ? config.explanation() : null))
                .toList();
        return new DescribeConfigs.Result(
                KafkaError.NONE, "", resource.resourceType(), resource.resourceName(), selected);
    }

    CompletableFuture<AlterConfigs.Response> replace(AlterConfigs.Request request) {
        var resources = request.resources().stream()
                .map(resource -> new IncrementalAlterConfigs.Resource(
                        resource.resourceType(),
                        resource.resourceName(),
                        TopicConfigChange.asChanges(resource.configs())))
                .toList();
        return alter(new IncrementalAlterConfigs.Request(resources, request.validateOnly()), /* resetsOthers= */ true);
    }

    CompletableFuture<AlterConfigs.Response> change(IncrementalAlterConfigs.Request request) {
        return alter(request, /* resetsOthers= */ false);
    }

    private CompletableFuture<AlterConfigs.Response> alter(
            IncrementalAlterConfigs.Request request, boolean resetsOthers) {
        var names = request.resources().stream()
                .filter(resource -> resource.resourceType() == TOPIC)
                .map(IncrementalAlterConfigs.Resource::resourceName);
        // A repeated change of settings has no further effect.
        return new TopicChanges(exchange, TopicChanges.DEFAULT_TIMEOUT_MILLIS, names, List.of())
                .apply(
                        request.resources(),
                        resource -> resource.resourceType() + ":" + resource.resourceName(),
                        (resource, attempt) -> alter(resource, attempt.topics(), resetsOthers, request.validateOnly())
                                .thenApply(done -> altered(resource, KafkaError.NONE, null)),
                        (resource, rejection) -> altered(resource, rejection.error, rejection.reason))
                .thenApply(results -> new AlterConfigs.Response(0, results));
    }

    private static AlterConfigs.Result altered(
            IncrementalAlterConfigs.Resource resource, KafkaError error, @Nullable String reason) {
        return new AlterConfigs.Result(error, reason, resource.resourceType(), resource.resourceName());
    }

    private CompletableFuture<?> alter(
            IncrementalAlterConfigs.Resource resource, TopicLookup topics, boolean resetsOthers, boolean validateOnly) {
        String name = resource.resourceName();
        if (resource.resourceType() == GROUP) {
            return alterGroup(resource, topics, resetsOthers, validateOnly);
        }
        if (isBroker(resource.resourceType(), name, topics.cluster)) {
            throw AdminRejection.invalidConfig(
                    "Kafka clients cannot change a broker's settings; edit its configuration file");
        }
        exchange.access.requireManage(
                exchange.call, Action.KAFKA_ALTER_CONFIGS, Resource.TOPIC, name, "changing a topic's settings");
        TopicConfigChange.requireWellFormed(resource.configs());
        // An unavailable part copies the settings when it returns. The others must all accept the change before any
        // makes it.
        Topic topic = topics.requireExisting(name);
        List<BrokerGroup> hosts = topics.availableHostsOf(topic);
        CompletableFuture<?> done = completedFuture(EmptyResult.DONE);
        for (BrokerGroup host : hosts.subList(validateOnly ? 0 : 1, hosts.size())) {
            done = done.thenCompose(
                    previous -> alterIn(host, hosts, topic, resource, resetsOthers, /* validateOnly= */ true));
        }
        for (BrokerGroup host : validateOnly ? List.<BrokerGroup>of() : hosts) {
            done = done.thenCompose(
                    previous -> alterIn(host, hosts, topic, resource, resetsOthers, /* validateOnly= */ false));
        }
        return done;
    }

    private CompletableFuture<?> alterGroup(
            IncrementalAlterConfigs.Resource resource, TopicLookup topics, boolean resetsOthers, boolean validateOnly) {
        String name = resource.resourceName();
        exchange.access.requireManage(
                exchange.call, Action.KAFKA_ALTER_CONFIGS, Resource.GROUP, name, "changing a group's settings");
        TopicConfigChange.requireWellFormed(resource.configs());
        return describeGroup(name, topics).thenCompose(copies -> {
            var change = GroupConfigs.toRequest(
                    resource.configs(), copies.newestSettings().isEmpty(), resetsOthers);
            return copies.configure(validateOnly ? List.of() : copies.available(), change);
        });
    }

    private CompletableFuture<?> alterIn(
            BrokerGroup host,
            List<BrokerGroup> hosts,
            Topic topic,
            IncrementalAlterConfigs.Resource resource,
            boolean resetsOthers,
            boolean validateOnly) {
        String name = resource.resourceName();
        return exchange.configsIn(host, () -> hosts)
                .thenCompose(configs -> settingsOf(host, name, configs).thenCompose(current -> {
                    var change = new TopicConfigChange(configs, current, resource.configs(), resetsOthers);
                    if (!validateOnly) {
                        change.logIgnored(name);
                    }
                    if (change.request().equals(AlterTopicRequest.getDefaultInstance())) {
                        return completedFuture(null);
                    }
                    var request = change.request().toBuilder().setName(name);
                    // Compaction needs the partition map that a spread topic would get at its first use.
                    boolean isProvisional = topic.map().isPresent() && !current.getPinned();
                    boolean needsPin = isProvisional && TopicPlacementPolicy.isCompacted(request.getCompaction());
                    if (host.equals(hosts.getFirst())) {
                        request.setPin(needsPin);
                    } else {
                        request.setFollowsPin(needsPin);
                    }
                    return exchange.alterTopic(host, request, validateOnly).thenAccept(done -> {});
                }));
    }
}
