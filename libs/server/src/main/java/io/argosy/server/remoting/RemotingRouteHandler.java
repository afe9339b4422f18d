package io.argosy.server.remoting;

import static io.argosy.proto.v2.MessagingServiceGrpc.getQueryRouteMethod;

import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v2.Permission;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.Status;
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

    /** The time that a client gets to store a route before it is told to rebalance. */
    private static final Duration REBALANCE_DELAY = Duration.ofMillis(200);

    private static final int FIELD_CHARS_MAX = 2000;

    /** Java pull consumers add this field to all requests, from version 4.9.4. */
    private static final String PULL_CONSUMER_FIELD = "ReqT";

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
        if (name.equals(CREATE_TOPIC_KEY)) {
            sendPlaceholderRoute(request);
            return;
        }
        if (ResourceNames.isDefaultTraceTopic(name)) {
            sendRoute(request, name); // No permission check: this route shows only broker addresses.
            return;
        }
        String topic = request.namespacedName(name);
        runIfPermitted(request, topic, () -> sendRoute(request, topic), denial -> {
            List<BrokerGroup> named = brokerGroupsNamedBy(topic);
            if (named.isEmpty()) {
                request.respondWith(denial);
            } else {
                request.respondOk(encoderFor(request).route(withBrokersOf(named, List.of())));
            }
        });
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
        runIfPermitted(request, topic, action, request::respondWith);
    }

    private void runIfPermitted(RemotingRequest request, String topic, Runnable action, Consumer<Status> onDenied) {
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
                case FORBIDDEN -> onDenied.accept(response.getStatus());
                default -> request.respondWith(response.getStatus());
            }
        });
    }

    private void sendRoute(RemotingRequest request, String topic) {

        encoder.runWhenRouteIsFresh(RemotingRequest.toGrpcResource(topic), () -> {
            List<TopicQueues> places = queuesPerBrokerGroup(topic);
            List<BrokerGroup> named = brokerGroupsNamedBy(topic);
            boolean exists = exists(topic);
            if (!exists && !named.isEmpty()) {
                places = withBrokersOf(
                        named,
                        places.stream()
                                .filter(place -> named.stream().anyMatch(group -> hosts(place, group)))
                                .toList());
            } else if (!exists && !places.isEmpty() && reportsAsMissing(request, topic)) {
                places = List.of();
            }
            if (places.isEmpty()) {
                request.respond(RemotingResponseCode.NO_TOPIC, RouteEncoder.topicNotFoundText(topic));
            } else {
                request.respondOk(encoderFor(request).route(places));
                rebalanceIfRouteIsLate(request, topic);
            }
        });
    }

    /** A consumer that has rebalanced without the route would otherwise wait for up to 20 seconds. */
    private static void rebalanceIfRouteIsLate(RemotingRequest request, String topic) {
        RemotingConnection connection = request.connection;
        ReportedMissingTopics reported = connection.reportedMissingTopics;
        if (ResourceNames.isRetryTopic(topic)) {
            reported.onRetryTopicQueried(topic.substring(ResourceNames.RETRY_PREFIX.length()));
        } else if (reported.onRouteSent(topic)) {
            connection.schedule(
                    REBALANCE_DELAY.toNanos(), () -> reported.consumerGroup().ifPresent(connection::requestRebalance));
        }
    }

    private boolean exists(String topic) {
        return !source.queuesPerBrokerGroup(topic).isEmpty();
    }

    /** RocketMQ's brokers register topics with the names of their cluster and of themselves, by which clients find them. */
    private List<BrokerGroup> brokerGroupsNamedBy(String topic) {
        return topic.equals(CLUSTER_NAME)
                ? source.availableGroups()
                : source.allBrokerGroups().stream()
                        .filter(group -> group.name().equals(topic))
                        .toList();
    }

    /** Adds the broker groups that have none of the queues. Clients see their addresses, but neither send to them nor read them. */
    private static List<TopicQueues> withBrokersOf(List<BrokerGroup> groups, List<TopicQueues> places) {
        Stream<BrokerGroup> others =
                groups.stream().filter(group -> places.stream().noneMatch(place -> hosts(place, group)));
        return Stream.concat(places.stream(), singleQueuePlacements(others, Permission.NONE).stream())
                .toList();
    }

    private static boolean hosts(TopicQueues place, BrokerGroup group) {
        return place.group().name().equals(group.name());
    }

    /** Decides whether a client that may be about to create the topic is told that it is missing (ADR 142). */
    private boolean reportsAsMissing(RemotingRequest request, String topic) {
        return mayBeAdminClient(request, topic, accessControl)
                && !request.connection.state().hasRegisteredConsumer()
                && isCreatedByASend(topic)
                && request.connection.reportedMissingTopics.tryReport(
                        topic,
                        nowMillis(request),
                        earlier -> !exists(earlier) && !hostOfNewTopic(earlier).equals(hostOfNewTopic(topic)));
    }

    /** Returns whether the request cannot be told from that of an admin client that could create the topic. */
    public static boolean mayBeAdminClient(RemotingRequest request, String topic, RemotingAccessControl accessControl) {
        return request.frame.client().has(ClientBehavior.CHECKS_ROUTE_BEFORE_CREATING)
                && request.findField(PULL_CONSUMER_FIELD).isEmpty()
                && accessControl.mayManageTopic(request.user, topic)
                && !accessControl.isAdminDisabled(request.user);
    }

    private static long nowMillis(RemotingRequest request) {
        return request.connection.dispatcher().clock().millis();
    }

    private boolean isCreatedByASend(String topic) {
        return !topic.startsWith(ResourceNames.RETRY_PREFIX)
                && !ResourceNames.isDlqTopic(topic)
                && !ResourceNames.isTraceTopic(topic)
                && !ResourceNames.isDefaultTraceTopic(topic)
                && ReplyTopicRouting.groupsOf(topic, source).isEmpty();
    }

    private Optional<String> hostOfNewTopic(String topic) {
        return RouteEncoder.brokerGroupForNewTopic(topic, source.allBrokerGroups())
                .map(BrokerGroup::name);
    }

    /**
     * A client's {@code createTopic} uses the brokers of this route, which needs no permission. A producer that has found no route for its
     * topic uses the queues, so there are none unless that topic was reported as missing.
     */
    private void sendPlaceholderRoute(RemotingRequest request) {
        encoder.runWhenRouteIsFresh(RemotingRequest.toGrpcResource(CREATE_TOPIC_KEY), () -> {
            List<BrokerGroup> creating = source.availableGroups().stream()
                    .filter(group -> group.autoCreatedTopicQueueCount().isPresent())
                    .toList();
            if (creating.isEmpty()) {
                request.respond(
                        RemotingResponseCode.NO_TOPIC,
                        RouteEncoder.topicNotFoundText(CREATE_TOPIC_KEY)
                                + "; no running broker group has topic.autoCreate on, so use 'argosy topic create'");
                return;
            }
            List<TopicQueues> fallback = request.connection
                    .reportedMissingTopics
                    .awaitingFallback(nowMillis(request))
                    .map(this::queuesPerBrokerGroup)
                    .orElse(List.of());
            List<TopicQueues> places = withBrokersOf(creating, fallback);
            RemotingRouteEncoder routes = encoderFor(request);
            request.respondOk(fallback.isEmpty() ? routes.route(places) : routes.routeWithQueueList(places));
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
