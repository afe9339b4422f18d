package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.ClusterMetadataApi.Cluster;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.CheckChangesRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteGroupResponse;
import io.argosy.proto.v1.DeleteOffsetsRequest;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Handles ListGroups, DescribeGroups, ConsumerGroupDescribe, ShareGroupDescribe, DeleteGroups and OffsetDelete, on the coordinator. Offsets are stored with their
 * topic, so a consumer group without members may exist only in other broker groups.
 */
record GroupAdminHandler(AdminExchange exchange) {
    private static final int PAGE_SIZE = 10_000;

    /** The memory for a listed consumer group, without the characters of its name. */
    private static final long LISTED_GROUP_BYTES = 128;

    /** Clients ask every node, and concatenate the lists. */
    CompletableFuture<ListGroups.Response> list(ListGroups.Request request) {
        return withCluster(cluster -> {
                    if (cluster.coordinator().isEmpty()) {
                        throw exchange.retriable("no replica coordinates the consumer groups; try again");
                    }
                    return findGroups(cluster, Optional.empty());
                })
                .handle((groups, failure) -> {
                    if (failure == null) {
                        return new ListGroups.Response(
                                0,
                                KafkaError.NONE,
                                groups.map(found -> select(request, found)).orElse(List.of()));
                    }
                    return new ListGroups.Response(
                            0,
                            exchange.call.rejected(
                                    KafkaError.COORDINATOR_NOT_AVAILABLE, AdminRejection.from(failure).reason),
                            List.of());
                });
    }

    private <V> CompletableFuture<V> withCluster(Function<Cluster, CompletableFuture<V>> next) {
        return exchange.after(exchange.services.metadata().describeCluster(), next);
    }

    private List<ListGroups.Group> select(ListGroups.Request request, Map<String, FoundGroup> groups) {
        Predicate<String> states = filter(request.statesFilter());
        Predicate<String> types = filter(request.typesFilter());
        return groups.entrySet().stream()
                .map(group -> GroupDescriptions.listed(group.getKey(), group.getValue()))
                .filter(group -> states.test(group.groupState())
                        && types.test(group.groupType())
                        && exchange.access.mayDescribe(exchange.call, Resource.GROUP, group.groupId()))
                .toList();
    }

    private static Predicate<String> filter(List<String> values) {
        Set<String> accepted = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        accepted.addAll(values);
        return value -> accepted.isEmpty() || accepted.contains(value);
    }

    /** Finds the named consumer groups, or all of them. The result is empty if this replica is not the coordinator. */
    private CompletableFuture<Optional<Map<String, FoundGroup>>> findGroups(
            Cluster cluster, Optional<Set<String>> names) {
        return exchange.after(exchange.services.api().groups().inspect(names), coordinated -> {
            if (coordinated.isEmpty()) {
                return completedFuture(Optional.empty());
            }
            Map<String, GroupGeneration> groups = new ConcurrentSkipListMap<>(coordinated.get());
            Optional<NavigableSet<String>> missing = names.map(wanted -> wanted.stream()
                    .filter(name -> !groups.containsKey(name)
                            && ResourceNames.kafkaGroupNameError(name).isEmpty())
                    .collect(Collectors.toCollection(TreeSet::new)));
            Consumer<String> add = name -> groups.putIfAbsent(name, GroupGeneration.NONE);
            return missing.map(wanted -> forEachNamedGroup(cluster, wanted, add))
                    .orElseGet(() -> forEachGroup(cluster, add))
                    .thenCompose(done -> {
                        groups.keySet().removeIf(name -> name.startsWith(ResourceNames.REDRIVE_PREFIX));
                        return withShareGroups(groups);
                    });
        });
    }

    private CompletableFuture<Optional<Map<String, FoundGroup>>> withShareGroups(Map<String, GroupGeneration> groups) {
        return exchange.after(exchange.services.api().shareGroups().inspect(groups.keySet()), shareGroups -> {
            Map<String, FoundGroup> found = new TreeMap<>();
            groups.forEach((name, generation) ->
                    found.put(name, new FoundGroup(generation, Optional.ofNullable(shareGroups.get(name)))));
            return completedFuture(Optional.of(found));
        });
    }

    /** As in Kafka, a list lacks the consumer groups of unavailable brokers. */
    private CompletableFuture<Void> forEachGroup(Cluster cluster, Consumer<String> action) {
        return CompletableFuture.allOf(otherBrokerGroups(cluster).stream()
                .filter(other -> responds(other, cluster))
                .map(other -> forEachGroupIn(other, "", action))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> forEachNamedGroup(
            Cluster cluster, NavigableSet<String> names, Consumer<String> action) {
        return withOffsetCopies(names, copies -> {
            copies.values().forEach(copied -> copied.forEach(action));
            return CompletableFuture.allOf(otherBrokerGroups(cluster).stream()
                    .filter(other -> !copies.containsKey(other.name()))
                    .map(other -> forEachNamedGroupIn(other, names, action))
                    .toArray(CompletableFuture<?>[]::new));
        });
    }

    /** Finds out which of the consumer groups exist in the broker groups that are down, as far as the coordinator has copied them. */
    private <V> CompletableFuture<V> withOffsetCopies(
            Set<String> names, Function<Map<String, Set<String>>, CompletableFuture<V>> next) {
        return exchange.after(exchange.services.api().groups().inspectOffsetCopies(names), next);
    }

    /** The name servers can lack a new broker group, and the cluster's description one that is down. */
    private List<BrokerGroup> otherBrokerGroups(Cluster cluster) {
        Map<String, BrokerGroup> byName = new TreeMap<>();
        exchange.services.routes().remoteBrokerGroups().forEach(group -> byName.put(group.name(), group));
        cluster.routes().forEach(group -> byName.put(group.name(), group));
        byName.remove(exchange.services.group());
        return List.copyOf(byName.values());
    }

    private static boolean responds(BrokerGroup group, Cluster cluster) {
        return cluster.others().stream()
                .anyMatch(other -> other.brokerGroup().equals(group.name())
                        && other.leader().isPresent());
    }

    private CompletableFuture<EmptyResult> forEachGroupIn(BrokerGroup other, String after, Consumer<String> action) {
        var request = ListGroupsRequest.newBuilder()
                .setAfter(after)
                .setLimit(PAGE_SIZE)
                .build();
        return exchange.query(other, AdminGrpc.getListGroupsMethod(), request).thenCompose(page -> {
            if (!exchange.call.tryReserveSessionMemory(
                    page.getSerializedSize() + LISTED_GROUP_BYTES * page.getGroupsCount())) {
                throw exchange.retriable("there is no memory for the list of consumer groups; try again");
            }
            page.getGroupsList().forEach(action);
            return page.getMore()
                    ? forEachGroupIn(other, page.getGroups(page.getGroupsCount() - 1), action)
                    : completedFuture(EmptyResult.DONE);
        });
    }

    /** Each page starts at a wanted name, and has at most as many names as the client has sent. */
    private CompletableFuture<EmptyResult> forEachNamedGroupIn(
            BrokerGroup other, NavigableSet<String> names, Consumer<String> action) {
        if (names.isEmpty()) {
            return completedFuture(EmptyResult.DONE);
        }
        var request = ListGroupsRequest.newBuilder()
                .setAfter(justBefore(names.first()))
                .setLimit(Math.min(PAGE_SIZE, names.size()))
                .build();
        return exchange.query(other, AdminGrpc.getListGroupsMethod(), request).thenCompose(page -> {
            page.getGroupsList().stream().filter(names::contains).forEach(action);
            return page.getMore()
                    ? forEachNamedGroupIn(
                            other,
                            names.tailSet(page.getGroups(page.getGroupsCount() - 1), /* inclusive= */ false),
                            action)
                    : completedFuture(EmptyResult.DONE);
        });
    }

    /** Returns a string that sorts between a valid name and all smaller valid names. */
    private static String justBefore(String name) {
        int last = name.length() - 1;
        return name.substring(0, last) + (char) (name.charAt(last) - 1) + Character.MAX_VALUE;
    }

    /** Starts one lookup for all names that the caller may see, and returns the access to its result. */
    Function<String, CompletableFuture<Optional<FoundGroup>>> lookUp(List<String> names) {
        Set<String> visible = names.stream()
                .filter(name -> exchange.access.mayDescribe(exchange.call, Resource.GROUP, name))
                .collect(Collectors.toSet());
        var found = withCluster(cluster -> findGroups(cluster, Optional.of(visible)));
        return name -> found.thenApply(groups ->
                Optional.ofNullable(groups.orElseThrow(() -> exchange.retriable("another replica is the coordinator"))
                        .get(name)));
    }

    CompletableFuture<DescribeGroups.Response> describe(DescribeGroups.Request request) {
        return describe(
                        request.groups(),
                        request.includeAuthorizedOperations(),
                        GroupDescriptions::classic,
                        (name, rejection) -> new DescribeGroups.Group(
                                rejection.error, name, "", "", "", List.of(), AuthorizedOperations.NOT_REPORTED))
                .thenApply(results -> new DescribeGroups.Response(0, results));
    }

    CompletableFuture<ConsumerGroupDescribe.Response> describe(ConsumerGroupDescribe.Request request) {
        return describe(
                        request.groupIds(),
                        request.includeAuthorizedOperations(),
                        GroupDescriptions::consumer,
                        (name, rejection) -> GroupDescriptions.rejected(name, rejection.error, rejection.reason))
                .thenApply(results -> new ConsumerGroupDescribe.Response(0, results));
    }

    CompletableFuture<ShareGroupDescribe.Response> describe(ShareGroupDescribe.Request request) {
        return describe(
                        request.groupIds(),
                        request.includeAuthorizedOperations(),
                        GroupDescriptions::share,
                        GroupDescriptions::rejectedShareGroup)
                .thenApply(results -> new ShareGroupDescribe.Response(0, results));
    }

    private interface Converter<V> {
        V convert(String name, Optional<FoundGroup> found, Predicate<String> isHidden, int operations);
    }

    private <V> CompletableFuture<List<V>> describe(
            List<String> names,
            boolean withOperations,
            Converter<V> converter,
            BiFunction<String, AdminRejection, V> rejected) {
        var groups = lookUp(names);
        // A request can repeat the name of a large consumer group, so its members are converted once.
        Map<String, CompletableFuture<V>> described = new HashMap<>();
        return exchange.forEach(
                names,
                name -> {
                    exchange.access.requireDescribe(exchange.call, Resource.GROUP, name);
                    int operations = exchange.access.ifRequested(withOperations, exchange.call, Resource.GROUP, name);
                    return described.computeIfAbsent(
                            name,
                            groups.andThen(lookup -> lookup.thenApply(found ->
                                    converter.convert(name, found, topic -> isHidden(topic, name), operations))));
                },
                rejected);
    }

    /** A member can read a topic of another namespace, whose name the caller must not learn. */
    private boolean isHidden(String topic, String group) {
        return !Namespaces.prefixOf(topic).equals(Namespaces.prefixOf(group))
                && !exchange.access.mayDescribe(exchange.call, Resource.TOPIC, topic);
    }

    CompletableFuture<DeleteGroups.Response> delete(DeleteGroups.Request request) {
        var groups = lookUp(request.groupsNames());
        return exchange.forEach(
                        request.groupsNames().stream().distinct().toList(),
                        name -> {
                            exchange.access.requireManage(
                                    exchange.call,
                                    Action.KAFKA_DELETE,
                                    Resource.GROUP,
                                    name,
                                    "deleting a consumer group");
                            return groups.apply(name)
                                    .thenCompose(found ->
                                            withCluster(cluster -> delete(name, require(name, found), cluster)));
                        },
                        (name, rejection) -> new DeleteGroups.Result(name, rejection.error))
                .thenApply(results -> new DeleteGroups.Response(0, results));
    }

    private CompletableFuture<DeleteGroups.Result> delete(String name, FoundGroup group, Cluster cluster) {
        if (group.hasMembers()) {
            throw hasMembers(name);
        }
        return withOffsetCopies(Set.of(name), copies -> deleteEverywhere(name, cluster, copies));
    }

    /** Omits the broker groups that are down, if their offset copies show that they do not have the consumer group. */
    private CompletableFuture<DeleteGroups.Result> deleteEverywhere(
            String name, Cluster cluster, Map<String, Set<String>> copies) {
        List<BrokerGroup> others = otherBrokerGroups(cluster).stream()
                .filter(other -> !Set.of().equals(copies.get(other.name())))
                .toList();
        if (!others.stream().allMatch(other -> responds(other, cluster))) {
            throw exchange.retriable(
                    "an unavailable broker group may have offsets of consumer group " + name + "; try again");
        }
        var checks = others.stream()
                .map(other -> requireConsumersKnownIn(other, name)
                        .thenCompose(known -> requireNoConsumersIn(other, name, "")));
        // The coordinator goes first, because only it can reject a member that has just joined.
        CompletableFuture<?> deleted = CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                .thenCompose(passed -> deleteIn(exchange.ownBrokerGroup(), name));
        for (BrokerGroup other : others) {
            deleted = deleted.thenCompose(done -> deleteIn(other, name));
        }
        return deleted.thenApply(done -> new DeleteGroups.Result(name, KafkaError.NONE));
    }

    /** Fails while consumers may still be reconnecting to a new leader. */
    private CompletableFuture<?> requireConsumersKnownIn(BrokerGroup host, String name) {
        var request = CheckChangesRequest.newBuilder()
                .addChanges(PlannedChange.newBuilder().setDeleteGroup(name))
                .build();
        return exchange.query(host, AdminGrpc.getCheckChangesMethod(), request).thenAccept(response -> {
            if (response.containsRejections(0)) {
                throw exchange.retriable(response.getRejectionsOrThrow(0));
            }
        });
    }

    private CompletableFuture<EmptyResult> requireNoConsumersIn(BrokerGroup host, String name, String after) {
        var request =
                ListClientsRequest.newBuilder().setGroup(name).setAfter(after).build();
        return exchange.query(host, AdminGrpc.getListClientsMethod(), request).thenCompose(page -> {
            if (page.getClientsList().stream().anyMatch(client -> client.getLeftMillis() == 0)) {
                throw hasMembers(name);
            }
            return page.getMore()
                    ? requireNoConsumersIn(
                            host,
                            name,
                            page.getClients(page.getClientsCount() - 1).getClientId())
                    : completedFuture(EmptyResult.DONE);
        });
    }

    private CompletableFuture<DeleteGroupResponse> deleteIn(BrokerGroup host, String name) {
        return exchange.send(
                host,
                AdminGrpc.getDeleteGroupMethod(),
                DeleteGroupRequest.newBuilder().setName(name).build(),
                unlessMissing(KafkaError.NON_EMPTY_GROUP));
    }

    static Function<AdminCode, KafkaError> unlessMissing(KafkaError error) {
        return code -> code == AdminCode.ADMIN_CODE_NOT_FOUND ? KafkaError.NONE : error;
    }

    static FoundGroup require(String name, Optional<FoundGroup> found) {
        return found.orElseThrow(
                () -> new AdminRejection(KafkaError.GROUP_ID_NOT_FOUND, "there is no consumer group " + name));
    }

    static AdminRejection hasMembers(String name) {
        return new AdminRejection(
                KafkaError.NON_EMPTY_GROUP, "consumer group " + name + " has members; stop them first");
    }

    CompletableFuture<OffsetDelete.Response> deleteOffsets(OffsetDelete.Request request) {
        List<String> names = List.of(request.groupId());
        return exchange.forEach(
                        names,
                        name -> {
                            exchange.access.requireManage(
                                    exchange.call, Action.KAFKA_DELETE, Resource.GROUP, name, "deleting offsets");
                            if (name.isEmpty()) {
                                throw new AdminRejection(
                                        KafkaError.INVALID_GROUP_ID, "the consumer group must not be blank");
                            }
                            return lookUp(names)
                                    .apply(name)
                                    .thenCompose(found -> deleteOffsets(request, require(name, found)));
                        },
                        (name, rejection) -> new OffsetDelete.Response(rejection.error, 0, List.of()))
                .thenApply(responses -> responses.get(0));
    }

    private CompletableFuture<OffsetDelete.Response> deleteOffsets(OffsetDelete.Request request, FoundGroup found) {
        GroupGeneration group = found.generation();
        if (found.shareGroup().isPresent()) {
            throw new AdminRejection(
                    KafkaError.GROUP_ID_NOT_FOUND,
                    request.groupId() + " is a share group; delete its offsets with kafka-share-groups.sh");
        }
        // The subscriptions of other kinds of members are opaque.
        if (!group.members().isEmpty() && !group.protocolType().equals("consumer")) {
            throw hasMembers(request.groupId());
        }
        Set<String> subscribed = group.members().stream()
                .flatMap(member -> member.profile().topics().stream())
                .collect(Collectors.toSet());
        return exchange.withTopics(
                        request.topics().stream().map(OffsetDelete.RequestTopic::name),
                        List.of(),
                        topics -> exchange.forEach(
                                request.topics(),
                                named -> deleteOffsets(request.groupId(), named, topics, subscribed),
                                (named, rejection) -> {
                                    if (rejection.error == KafkaError.NOT_COORDINATOR) {
                                        throw rejection; // Clients retry it only as the error of the whole request.
                                    }
                                    return result(named, index -> rejection.error);
                                }))
                .thenApply(results -> new OffsetDelete.Response(KafkaError.NONE, 0, results));
    }

    private CompletableFuture<OffsetDelete.ResponseTopic> deleteOffsets(
            String group, OffsetDelete.RequestTopic named, TopicLookup topics, Set<String> subscribed) {
        exchange.access.requireOffsetDeletion(exchange.call, group, named.name());
        var topic = topics.requirePartitions(named.name());
        if (subscribed.contains(named.name())) {
            throw new AdminRejection(
                    KafkaError.GROUP_SUBSCRIBED_TO_TOPIC,
                    "consumer group " + group + " is reading topic " + named.name() + "; stop its consumers first");
        }
        var partitions = named.partitions().stream().map(OffsetDelete.RequestPartition::partitionIndex);
        var deletions = TopicLookup.queueIdsOf(topic, partitions).entrySet().stream()
                .map(part -> exchange.send(
                        topics.routeOf(part.getKey()),
                        AdminGrpc.getDeleteOffsetsMethod(),
                        DeleteOffsetsRequest.newBuilder()
                                .setGroup(group)
                                .setTopic(named.name())
                                .addAllQueueIds(part.getValue().values())
                                .build(),
                        unlessMissing(KafkaError.GROUP_SUBSCRIBED_TO_TOPIC)));
        return CompletableFuture.allOf(deletions.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> result(
                        named,
                        index -> topic.hasPartition(index) ? KafkaError.NONE : KafkaError.UNKNOWN_TOPIC_OR_PARTITION));
    }

    private static OffsetDelete.ResponseTopic result(OffsetDelete.RequestTopic topic, IntFunction<KafkaError> errors) {
        return new OffsetDelete.ResponseTopic(
                topic.name(),
                topic.partitions().stream()
                        .map(OffsetDelete.RequestPartition::partitionIndex)
                        .map(index -> new OffsetDelete.ResponsePartition(index, errors.apply(index)))
                        .toList());
    }
}
