package io.argosy.server.remoting;

import static io.argosy.proto.v2.MessagingServiceGrpc.getQueryRouteMethod;

import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v2.Permission;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tells remoting clients which brokers and queues a topic has (its route). */
public final class RemotingRouteHandler {

    /** The cluster name that clients see. */
    public static final String CLUSTER_NAME = "argosy";

    /** The topic to which clients send their replies in RocketMQ's request-reply pattern. Replies are not stored. */
    public static final String REPLY_TOPIC = CLUSTER_NAME + "_REPLY_TOPIC";

    /**
     * RocketMQ's placeholder topic for topic creation. A client's {@code createTopic} looks up this topic's route, and
     * sends its request to the brokers listed there.
     */
    private static final String CREATE_TOPIC_KEY = "TBW102";

    /** The timeout for authorizing a route lookup. It is shorter than the client's request timeout of 3 s. */
    private static final Duration TIMEOUT = Duration.ofMillis(2500);

    private static final int FIELD_CHARS_MAX = 2000;

    /**
     * The version number with which a remoting header identifies RocketMQ 4.9.4. That is the first client version that
     * accepts standard JSON, in which numeric keys are quoted.
     */
    private static final int STANDARD_JSON_VERSION = 401;

    private final RouteSource source;
    private final RouteEncoder encoder;
    private final RemotingAccessControl accessControl;

    public RemotingRouteHandler(RouteSource source, RemotingAccessControl accessControl) {
        this.accessControl = accessControl;
        this.source = source;
        this.encoder = new RouteEncoder(source);
    }

    void handleRouteRequest(RemotingRequest request) {
        String name = request.stringField("topic");
        if (name.equals(CREATE_TOPIC_KEY) || ResourceNames.isDefaultTraceTopic(name)) {
            sendRoute(request, name); // No permission check: this route shows only broker addresses.
            return;
        }
        String topic = request.namespacedName(name);
        runIfPermitted(request, topic, () -> sendRoute(request, topic));
    }

    /** Responds with the list of the cluster's brokers, without a permission check. */
    void listBrokers(RemotingRequest request) {
        request.respondOk(encoderFor(request).cluster(source.availableGroups(), source.highestBrokerNameCount()));
    }

    static void listSystemTopics(RemotingRequest request) {
        request.respondOk("{\"topicList\":[" + RemotingJson.quoted(REPLY_TOPIC) + "]}");
    }

    /**
     * Handles a request to set or delete an entry in the key-value store of a RocketMQ name server. Only the entries of
     * ordered topics are supported, and only their presence has an effect, because the topic determines its queue list.
     *
     * @param alter applies the change and responds, if the topic needs one
     */
    public void changeKeyValueConfig(RemotingRequest request, BiConsumer<RemotingRequest, AlterTopicRequest> alter) {
        if (!request.stringField("namespace").equals("ORDER_TOPIC_CONFIG")) {
            request.respond(
                    RemotingResponseCode.UNKNOWN_REQUEST_CODE,
                    "Argosy name servers do not store key-value configuration");
            return;
        }
        var change = AlterTopicRequest.newBuilder()
                .setName(request.stringFieldOr("key", ""))
                .setOrdered(request.frame.fields().containsKey("value"));
        runIfPermitted(
                request,
                change.getName(),
                () -> request.runLater(() -> {
                    List<TopicQueues> hosts = source.queuesPerBrokerGroup(change.getName());
                    hosts.stream()
                            .filter(host -> OrderedTopics.isOrdered(hosts) != change.getOrdered()
                                    && host.queueList().getBrokerNames() > 0)
                            .map(TopicQueues::group)
                            .min(BrokerGroup.PREFERRED_FIRST)
                            .ifPresentOrElse(
                                    host -> alter.accept(
                                            request,
                                            change.setTargetBrokerGroup(host.name())
                                                    .build()),
                                    request::respondOk);
                }));
    }

    static void rejectOrderChange(RemotingRequest request, AlterTopicRequest change) {
        request.respond(
                RemotingResponseCode.INVALID_REQUEST,
                "a name server cannot change a topic; use 'argosy topic alter "
                        + (change.getOrdered() ? "--ordered" : "--no-ordered") + "'");
    }

    /**
     * Looks up how many readable queues the topic has in each broker group, and passes the counts to the action.
     * Rejects the request instead if the topic does not exist or the client may not see its route.
     */
    public void readQueueCounts(RemotingRequest request, String name, Consumer<Map<String, Integer>> action) {
        String topic = request.namespacedName(name);
        Runnable count = () -> {
            List<TopicQueues> places = queuesPerBrokerGroup(topic);
            if (places.isEmpty()) {
                request.respond(
                        RemotingResponseCode.NO_TOPIC,
                        RouteEncoder.topicNotFound(topic).getMessage());
            } else {
                action.accept(places.stream()
                        .filter(TopicQueues::isReadable)
                        .collect(Collectors.toMap(place -> place.group().name(), TopicQueues::queueCount)));
            }
        };
        runIfPermitted(request, topic, () -> encoder.runWhenRouteIsFresh(RemotingRequest.toGrpcResource(topic), count));
    }

    private void runIfPermitted(RemotingRequest request, String topic, Runnable action) {
        if (!accessControl.routeQueriesRequirePermission()
                || !ReplyTopicRouting.groupsOf(topic, source).isEmpty()) {
            action.run();
            return;
        }
        if (request.frame.fields().values().stream().mapToInt(String::length).sum() > FIELD_CHARS_MAX) {
            // A name server forwards the request's signed fields to a broker in gRPC headers, whose size is limited.
            throw RemotingResponseCode.invalidRequestError("the request is too long");
        }
        // Check the client's permission by making a gRPC route query on its behalf. The route in the response is not
        // used, because remoting clients need another format.
        var query = QueryRouteRequest.newBuilder().setTopic(RemotingRequest.toGrpcResource(topic));
        request.callGrpcMethod(getQueryRouteMethod(), request.clientId(""), query.build(), TIMEOUT, response -> {
            switch (response.getStatus().getCode()) {
                case OK, TOPIC_NOT_FOUND, ILLEGAL_TOPIC -> action.run();
                default -> request.respondWith(response.getStatus());
            }
        });
    }

    private void sendRoute(RemotingRequest request, String topic) {

        encoder.runWhenRouteIsFresh(RemotingRequest.toGrpcResource(topic), () -> {
            List<TopicQueues> places = queuesPerBrokerGroup(topic);
            if (!places.isEmpty()) {
                request.respondOk(encoderFor(request).route(places));
                return;
            }
            String hint = "; no running broker group has topic.autoCreate on, so use 'argosy topic create'";
            String reason = RouteEncoder.topicNotFound(topic).getMessage();
            request.respond(RemotingResponseCode.NO_TOPIC, topic.equals(CREATE_TOPIC_KEY) ? reason + hint : reason);
        });
    }

    private static RemotingRouteEncoder encoderFor(RemotingRequest request) {
        return new RemotingRouteEncoder(
                request.booleanField("acceptStandardJsonOnly") || request.frame.version() >= STANDARD_JSON_VERSION,
                request.frame.client().has(ClientBehavior.HEARTBEATS_AFTER_ROUTE_REFRESH),
                request.frame.client().has(ClientBehavior.READS_ORDER_TOPIC_CONF));
    }

    private List<TopicQueues> queuesPerBrokerGroup(String topic) {
        List<BrokerGroup> ofReplies = ReplyTopicRouting.groupsOf(topic, source);
        if (!ofReplies.isEmpty()) {
            return singleQueuePlacements(ofReplies.stream(), Permission.WRITE);
        }
        if (ResourceNames.isDefaultTraceTopic(topic) || ResourceNames.isTraceTopic(topic)) {
            return RouteEncoder.makeDrainingGroupsReadOnly(
                    singleQueuePlacements(source.availableGroups().stream(), Permission.READ_WRITE));
        }
        if (topic.startsWith(ResourceNames.RETRY_PREFIX)) {
            return RetryTopicRouting.placements(topic, source);
        }
        if (topic.equals(CREATE_TOPIC_KEY)) {
            // A producer that finds no route for its topic falls back to the route of RocketMQ's placeholder topic
            // TBW102. List no usable queues in that route, so that the producer does not send to them.
            Stream<BrokerGroup> groups = source.availableGroups().stream();
            return singleQueuePlacements(
                    groups.filter(group -> group.autoCreatedTopicQueueCount().isPresent()), Permission.NONE);
        }
        return ResourceNames.topicNameError(topic).isPresent() ? List.of() : encoder.queuesForRemotingClients(topic);
    }

    private static List<TopicQueues> singleQueuePlacements(Stream<BrokerGroup> groups, Permission permission) {
        return groups.map(group -> new TopicQueues(group, 1, List.of(), permission))
                .toList();
    }

    /**
     * Returns whether routes may direct remoting clients to the replica. It must be live and accept remoting clients.
     * If no live replica of its broker group is known to accept them, being live is enough.
     */
    public static boolean isAvailable(BrokerGroup group, Replica replica) {
        return replica.connected()
                && (replica.supportsRemoting()
                        || group.replicas().stream().noneMatch(each -> each.connected() && each.supportsRemoting()));
    }

    /**
     * Returns the replica that routes list as the broker group's main address: the leader if it is live and accepts
     * remoting clients, and otherwise another live replica.
     */
    public static Replica masterReplica(BrokerGroup group) {
        return group.replicas().stream()
                .filter(replica -> isAvailable(group, replica) && group.leader().equals(Optional.of(replica.id())))
                .findFirst()
                .or(() -> group.replicas().stream()
                        .filter(replica -> isAvailable(group, replica))
                        .findFirst())
                .orElseGet(() -> group.replicas().get(0));
    }
}
