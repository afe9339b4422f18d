package io.argosy.client;

import static java.util.Objects.requireNonNull;

import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedTopic;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.client.internal.admin.SelectedHostRules;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.client.internal.admin.TopicParts;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.AlterTopicResponse;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v2.Code;
import io.argosy.wire.route.PartitionMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Implements the topic operations of {@link ArgosyAdmin}. */
record TopicAdmin(AdminBrokerGroupTargets targets) {

    boolean create(CreateTopicRequest request) {
        String name = request.getName();
        AdminBrokerGroupTargets.Cluster cluster = targets.describeCluster();
        if (!describeInEachBrokerGroup(cluster.availableGroups(), name).isEmpty()) {
            return false;
        }
        if (request.getType() == TopicType.TOPIC_TYPE_FIFO) {
            cluster.requireAllAvailable("may already have topic " + name
                    + ", which would lose its order if it existed in two broker groups");
        }
        if (!BrokerGroupChooser.names(cluster.groups()).containsAll(request.getPartitionGroupsList())) {
            throw new ArgosyException.Refused(
                    "the cluster lacks one of the broker groups " + request.getPartitionGroupsList(),
                    Code.BAD_REQUEST_VALUE);
        }
        if (!targets.selectedGroups().isEmpty()) {
            requireUsableSelection(cluster, request);
        }
        String chosen = request.getPartitionGroupsCount() > 0
                ? request.getPartitionGroups(0)
                : BrokerGroupChooser.candidatesForTopic(name, BrokerGroupChooser.availableGroups(cluster.groups()))
                        .get(0)
                        .name();
        targets.requireSupported(FeatureLevelCheck.of(request), List.of(chosen));
        CreateTopicResponse response =
                targets.request(chosen, AdminGrpc.getCreateTopicMethod(), request, "creating topic " + name);
        awaitRoute(name, Map.of(chosen, response.getTopic().getQueueCount()));
        boolean created = AdminBrokerGroupTargets.isSuccess(response);
        if (created) {
            requireReservedSpaceApplied(
                    request.getReserveBytes(),
                    chosen,
                    response.getTopic(),
                    "the topic was created without a reserve: ");
        }
        return created;
    }

    private void requireUsableSelection(AdminBrokerGroupTargets.Cluster cluster, CreateTopicRequest request) {
        rejectIfPresent(SelectedHostRules.drainProblem(
                BrokerGroupChooser.availableGroups(cluster.groups()), cluster.allGroups(), 1));
        rejectIfPresent(SelectedHostRules.furtherCopyProblem(request, unselectedCopies(cluster, request.getName())));
    }

    /** Omits the broker groups that do not respond in time, because a selection must keep working while they fail. */
    private List<TopicInfo> unselectedCopies(AdminBrokerGroupTargets.Cluster cluster, String name) {
        var request = DescribeTopicRequest.newBuilder().setName(name).build();
        List<CompletableFuture<DescribeTopicResponse>> responses =
                BrokerGroupChooser.availableGroups(cluster.allGroups()).stream()
                        .filter(group -> !cluster.groups().contains(group))
                        .map(group -> targets.calls()
                                .request(
                                        group.name(),
                                        AdminGrpc.getDescribeTopicMethod(),
                                        request,
                                        "describing topic " + name))
                        .toList();
        return responses.stream()
                .flatMap(response -> awaitIfReachable(response).stream())
                .filter(AdminBrokerGroupTargets::isSuccess)
                .map(DescribeTopicResponse::getTopic)
                .toList();
    }

    private static <R> Optional<R> awaitIfReachable(CompletableFuture<R> response) {
        try {
            return Optional.of(ArgosyClient.await(response));
        } catch (ArgosyException.NotReachable | ArgosyException.UnknownOutcome | ArgosyException.Busy _) {
            return Optional.empty();
        }
    }

    private static void rejectIfPresent(Optional<String> problem) {
        if (problem.isPresent()) {
            throw new ArgosyException.Refused(problem.get(), Code.BAD_REQUEST_VALUE);
        }
    }

    private static void requireReservedSpaceApplied(
            long reserveBytes, String brokerGroup, TopicInfo result, String effect) {
        TopicChangePlanner.errorIfReservedSpaceIgnored(reserveBytes, brokerGroup, result)
                .ifPresent(problem -> {
                    throw new ArgosyException.Refused(effect + problem, Code.UNSUPPORTED_VALUE);
                });
    }

    void alter(AlterTopicRequest change) {
        String name = change.getName();
        AdminBrokerGroupTargets.Cluster cluster = targets.describeCluster();
        if (!TopicChangePlanner.toleratesDownGroups(change)) {
            cluster.requireAllAvailable("would not get the queues or the type of topic " + name);
        }
        SortedMap<String, TopicInfo> places = new TreeMap<>();
        describeInEachBrokerGroup(cluster.availableGroups(), name)
                .forEach((where, topic) -> places.put(where, topic.getTopic()));
        if (places.isEmpty()) {
            cluster.requireAllAvailable("no other broker group has topic " + name);
            throw AdminBrokerGroupTargets.topicNotFound(name);
        }
        TopicChangePlanner whole = new TopicChangePlanner(change, places);
        rejectIfPresent(whole.validationError());
        targets.requireSupported(FeatureLevelCheck.of(change), places.keySet());
        Map<String, AlterTopicRequest> requests = whole.requestsByBrokerGroup(
                cluster.groups(), targets.calls().now().toEpochMilli());
        if (requests.size() > 1 || change.getReserveBytes() != 0) {
            requests.forEach(this::requireAccepted);
        }
        Map<String, AlterTopicResponse> done = new TreeMap<>();
        List<String> owner = whole.mapOwner().stream().toList();
        for (List<String> step : List.of(
                owner,
                requests.keySet().stream()
                        .filter(where -> !owner.contains(where))
                        .toList())) {
            done.putAll(targets.sendToEachBrokerGroup(
                    step,
                    AdminGrpc.getAlterTopicMethod(),
                    where -> requireNonNull(requests.get(where)),
                    "altering topic " + name));
        }
        if (done.isEmpty()) {
            throw AdminBrokerGroupTargets.topicNotFound(name);
        }
        if (done.values().stream().allMatch(response -> response.getTopic().getChangedMillis() == 0)) {
            cluster.requireAllAvailable("the broker groups that have the change are too old to forward it");
        }
        Map<String, Integer> queues = new TreeMap<>();
        if (change.getQueueCount() != 0) {
            done.forEach(
                    (where, response) -> queues.put(where, response.getTopic().getQueueCount()));
            done.values().stream()
                    .map(AlterTopicResponse::getTopic)
                    .filter(TopicInfo::hasPartitionMap)
                    .map(part -> new PartitionMap(part.getPartitionMap()))
                    .forEach(map -> map.groups()
                            .forEach(where ->
                                    queues.put(where, map.partitionsOf(where).size())));
        }
        awaitRoute(name, queues);
    }

    private void requireAccepted(String host, AlterTopicRequest change) {
        AlterTopicResponse response;
        try {
            response = preview(host, change, /* audited= */ false);
        } catch (ArgosyException.Refused rejection) {
            response = preview(host, change, /* audited= */ true);
        }
        if (AdminBrokerGroupTargets.isSuccess(response)) {
            requireReservedSpaceApplied(change.getReserveBytes(), host, response.getTopic(), "nothing was changed: ");
        }
    }

    private AlterTopicResponse preview(String host, AlterTopicRequest change, boolean audited) {
        return targets.request(
                host,
                AdminGrpc.getAlterTopicMethod(),
                TopicChangePlanner.previewRequest(change, audited),
                "altering topic " + change.getName());
    }

    /**
     * Waits briefly until the topic's route from the name servers shows the given number of queues in each broker
     * group.
     */
    private void awaitRoute(String name, Map<String, Integer> queues) {
        ArgosyClient.await(targets.calls()
                .awaitRoute(
                        name,
                        route -> queues.entrySet().stream()
                                .allMatch(place -> place.getValue()
                                        == route.queues().stream()
                                                .filter(queue -> queue.group().equals(place.getKey()))
                                                .count())));
    }

    boolean delete(String name) {
        DeleteTopicRequest request =
                DeleteTopicRequest.newBuilder().setName(name).build();
        // Query all broker groups first, so that nothing is deleted if one of them is unreachable.
        Map<String, DescribeTopicResponse> places = describeInEachBrokerGroup(targets.brokerGroups(), name);
        var parts = TopicParts.of(
                places.entrySet(),
                Map.Entry::getKey,
                place -> place.getValue().getTopic().getPartitionMap());
        targets.sendToEachBrokerGroup(
                parts.owners(), AdminGrpc.getDeleteTopicMethod(), any -> request, "deleting topic " + name);
        return !places.isEmpty();
    }

    Optional<TopicDescription> describe(String name) {
        return describeInEachBrokerGroup(targets.brokerGroups(), name).entrySet().stream()
                .map(place -> TopicDescription.of(
                        place.getKey(), place.getValue().getTopic(), BrokerGroupAdmin.messageCount(place.getValue())))
                .reduce(TopicDescription::merge);
    }

    /**
     * Asks the given broker groups to describe a topic, and returns the responses by broker group name. Broker groups
     * that do not host the topic are left out.
     */
    Map<String, DescribeTopicResponse> describeInEachBrokerGroup(List<String> brokerGroups, String name) {
        DescribeTopicRequest request =
                DescribeTopicRequest.newBuilder().setName(name).build();
        return targets.sendToEachBrokerGroup(
                brokerGroups, AdminGrpc.getDescribeTopicMethod(), any -> request, "describing topic " + name);
    }

    List<TopicDescription> list() {
        Map<String, TopicDescription> all = new TreeMap<>();
        for (String brokerGroup : targets.brokerGroups()) {
            for (ListedTopic topic :
                    targets.adminForBrokerGroup(brokerGroup, "listing topics").topics("", true)) {
                long messages = topic.statistics().orElseThrow().getMessages();
                all.merge(
                        topic.name(),
                        TopicDescription.of(brokerGroup, topic.settings(), messages),
                        TopicDescription::merge);
            }
        }
        return List.copyOf(all.values());
    }
}
