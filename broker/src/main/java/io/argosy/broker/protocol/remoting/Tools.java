package io.argosy.broker.protocol.remoting;

import com.google.protobuf.MessageLite;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListGroupsResponse;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.ListTopicsResponse;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.QueueInfo;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.server.remoting.Json;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import io.argosy.server.session.SettingsPolicy;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.Group;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Handles the queries of {@code mqadmin} and the dashboard about topics and consumer groups. It calls the admin
 * service, which checks the user's permissions.
 */
final class Tools {

    /** The attribute of a topic that names its type. */
    static final String TYPE = "message.type";

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final String VERSION = "{\"counter\":0,\"stateVersion\":0,\"timestamp\":0}";

    private final RouteSource routes;
    private final ToIntFunction<String> attempts;
    private final InstantSource clock;

    Tools(RouteSource routes, ToIntFunction<String> attempts, InstantSource clock) {
        this.routes = routes;
        this.attempts = attempts;
        this.clock = clock;
    }

    // ---- topics ----

    /** Responds with all topic names, plus a retry topic for each consumer group, by which tools find the groups. */
    void topics(Request request) {
        listTopics(
                request,
                false,
                topics -> listGroups(request, false, groups -> {
                    TreeSet<String> names = new TreeSet<>();
                    topics.getTopicsList().forEach(topic -> names.add(topic.getName()));
                    groups.getGroupsList().forEach(group -> names.add(ResourceNames.RETRY_PREFIX + group));
                    request.done("{\"topicList\":" + Json.array(names) + "}");
                }));
    }

    void topicSettings(Request request) {
        listTopics(
                request,
                false,
                topics -> request.done("{\"dataVersion\":" + VERSION + ",\"topicConfigTable\":{"
                        + topics.getTopicsList().stream()
                                .map(topic -> Json.quoted(topic.getName()) + ':' + settings(topic))
                                .collect(Collectors.joining(","))
                        + "}}"));
    }

    void settingsOfTopic(Request request) {
        describeTopic(request, request.text("topic"), answer -> request.done(settings(answer.getTopic())));
    }

    /** Returns the settings of a topic as JSON. The dashboard sends all of them back when one is changed. */
    private static String settings(TopicInfo topic) {
        int permission = switch (topic.getPermission()) {
            case TOPIC_PERMISSION_NONE -> 0;
            case TOPIC_PERMISSION_WRITE -> 2;
            case TOPIC_PERMISSION_READ -> 4;
            case TOPIC_PERMISSION_READ_WRITE, TOPIC_PERMISSION_UNSPECIFIED, UNRECOGNIZED -> 6;
        };
        return "{\"attributes\":{" + Json.quoted(TYPE) + ':'
                + Json.quoted(topic.getType() == TopicType.TOPIC_TYPE_FIFO ? "FIFO" : "NORMAL")
                + "},\"order\":false,\"perm\":" + permission + ",\"readQueueNums\":" + topic.getQueueCount()
                + ",\"topicFilterType\":\"SINGLE_TAG\",\"topicName\":" + Json.quoted(topic.getName())
                + ",\"topicSysFlag\":0,\"writeQueueNums\":" + topic.getQueueCount() + '}';
    }

    /** Responds with the minimum and maximum offset of each queue of a topic. */
    void topicState(Request request) {
        String topic = request.text("topic");
        describeTopic(request, topic, answer -> {
            List<String> queues = new ArrayList<>();
            for (QueueInfo queue : answer.getQueuesList()) {
                long newest =
                        answer.hasNewestMessageAgeMillis() ? clock.millis() - answer.getNewestMessageAgeMillis() : 0;
                queues.add(queue(topic, queue.getQueueId()) + ":{\"lastUpdateTimestamp\":"
                        + (queue.getMaxOffset() > queue.getMinOffset() ? newest : 0) + ",\"maxOffset\":"
                        + queue.getMaxOffset() + ",\"minOffset\":" + queue.getMinOffset() + '}');
            }
            request.done("{\"offsetTable\":{" + String.join(",", queues) + "}}");
        });
    }

    void groupsOfTopic(Request request) {
        describeTopic(
                request,
                request.text("topic"),
                answer -> request.done("{\"groupList\":" + Json.array(answer.getConsumerGroupsList()) + "}"));
    }

    // ---- consumer groups ----

    void groupSettings(Request request) {
        listGroups(request, false, groups -> {
            Set<String> paused =
                    groups.getPausedList().stream().map(PausedGroup::getName).collect(Collectors.toSet());
            request.done("{\"dataVersion\":" + VERSION + ",\"subscriptionGroupTable\":{"
                    + groups.getGroupsList().stream()
                            .map(group -> Json.quoted(group)
                                    + ':'
                                    + groupSettings(group, attempts.applyAsInt(group), paused.contains(group)))
                            .collect(Collectors.joining(","))
                    + "}}");
        });
    }

    /** Responds with the settings of a consumer group, or with the defaults if it does not exist yet. */
    void settingsOfGroup(Request request) {
        String name = request.find("group").orElseGet(() -> request.text("groupName"));
        describeGroup(
                request,
                name,
                group -> request.done(groupSettings(
                        name,
                        group.hasSettings()
                                ? group.getSettings().getAttempts()
                                : SettingsPolicy.DEFAULT.deliveryAttempts(),
                        group.getSettings().getPausedUntilMillis() > clock.millis())));
    }

    /** Returns the settings of a consumer group as JSON. The dashboard sends all of them back when one is changed. */
    private static String groupSettings(String name, int attempts, boolean isPaused) {
        return "{\"brokerId\":0,\"consumeBroadcastEnable\":true,\"consumeEnable\":" + !isPaused
                + ",\"consumeFromMinEnable\":true,\"groupName\":" + Json.quoted(name)
                + ",\"notifyConsumerIdsChangedEnable\":true,\"retryMaxTimes\":" + (attempts - 1)
                + ",\"retryQueueNums\":1,\"whichBrokerWhenConsumeSlowly\":1}";
    }

    void topicsOfGroup(Request request) {
        describeGroup(request, request.text("group"), group -> {
            TreeSet<String> topics = new TreeSet<>();
            group.getQueuesList().forEach(queue -> topics.add(queue.getTopic()));
            request.done("{\"topicList\":" + Json.array(topics) + "}");
        });
    }

    // ---- shared calls ----

    static void describeTopic(Request request, String topic, Consumer<DescribeTopicResponse> answer) {
        ask(
                request,
                AdminGrpc.getDescribeTopicMethod(),
                DescribeTopicRequest.newBuilder()
                        .setName(topic)
                        .setWithUse(true)
                        .build(),
                described -> {
                    if (described.hasTopic()) {
                        answer.accept(described);
                    } else {
                        request.answer(Result.NO_TOPIC, described.getStatus().getMessage());
                    }
                });
    }

    /** @param answer receives an empty response if the group does not exist */
    static void describeGroup(Request request, String group, Consumer<DescribeGroupResponse> answer) {
        ask(
                request,
                AdminGrpc.getDescribeGroupMethod(),
                DescribeGroupRequest.newBuilder().setName(group).build(),
                answer);
    }

    /** Fetches and merges all pages of the topic list, because tools do not support paging. */
    static void listTopics(Request request, boolean figures, Consumer<ListTopicsResponse> answer) {
        listTopics(
                request, ListTopicsRequest.newBuilder().setFigures(figures), ListTopicsResponse.newBuilder(), answer);
    }

    private static void listTopics(
            Request request,
            ListTopicsRequest.Builder question,
            ListTopicsResponse.Builder all,
            Consumer<ListTopicsResponse> answer) {
        ask(request, AdminGrpc.getListTopicsMethod(), question.build(), page -> {
            all.mergeFrom(page);
            if (page.getMore()) {
                question.setAfter(page.getTopics(page.getTopicsCount() - 1).getName());
                listTopics(request, question, all, answer);
            } else {
                answer.accept(all.build());
            }
        });
    }

    /** Fetches and merges all pages of the consumer group list. */
    static void listGroups(Request request, boolean figures, Consumer<ListGroupsResponse> answer) {
        listGroups(
                request, ListGroupsRequest.newBuilder().setFigures(figures), ListGroupsResponse.newBuilder(), answer);
    }

    private static void listGroups(
            Request request,
            ListGroupsRequest.Builder question,
            ListGroupsResponse.Builder all,
            Consumer<ListGroupsResponse> answer) {
        ask(request, AdminGrpc.getListGroupsMethod(), question.build(), page -> {
            all.mergeFrom(page);
            if (page.getMore()) {
                listGroups(request, question.setAfter(page.getGroups(page.getGroupsCount() - 1)), all, answer);
            } else {
                answer.accept(all.build());
            }
        });
    }

    /** Calls a method of the admin service as the user of the request. */
    static <Q extends MessageLite, A> void ask(
            Request request, MethodDescriptor<Q, A> method, Q question, Consumer<A> answer) {
        request.call(method, request.clientId("tools"), question, PATIENCE, answer);
    }

    // ---- text ----

    /** Returns offsets by queue in the JSON form that clients and tools parse. */
    String places(String topic, Map<Integer, Long> offsets) {
        return offsets.entrySet().stream()
                .map(place -> queue(topic, place.getKey()) + ':' + place.getValue())
                .collect(Collectors.joining(",", "{\"offsetTable\":{", "}}"));
    }

    /** Returns the same offsets as strict JSON with a list, the only form that the C++ client parses. */
    String offsetList(String topic, Map<Integer, Long> offsets) {
        return offsets.entrySet().stream()
                .map(offset -> "{\"brokerName\":" + Json.quoted(brokerName()) + ",\"offset\":" + offset.getValue()
                        + ",\"queueId\":" + offset.getKey() + ",\"topic\":" + Json.quoted(topic) + '}')
                .collect(Collectors.joining(",", "{\"offsetTable\":[", "]}"));
    }

    String queue(String topic, int queueId) {
        return "{\"brokerName\":" + Json.quoted(brokerName()) + ",\"queueId\":" + queueId + ",\"topic\":"
                + Json.quoted(topic) + '}';
    }

    /** Returns the broker name under which clients read the queues of this replica. */
    String brokerName() {
        return routes.ownGroups().stream().findFirst().map(Group::name).orElse("");
    }
}
