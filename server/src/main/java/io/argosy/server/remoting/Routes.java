package io.argosy.server.remoting;

import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.Permission;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.wire.name.Addresses;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.Caller;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.Group;
import io.argosy.wire.route.RouteSource.Place;
import io.argosy.wire.route.RouteSource.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Handles the route requests of remoting clients. Clients retry a send immediately only on another broker name, so each
 * replica of a broker group has its own name: the first for reading and writing, the others for writing. All names lead
 * to the same queues. The number of names never changes when a replica fails, because applications select queues by it;
 * the name of a failed replica leads to a live one.
 */
public final class Routes {

    /** The cluster name that clients see. */
    public static final String CLUSTER = "argosy";

    /** The topic to which clients send replies. Replies are not stored. */
    public static final String REPLY_TOPIC = CLUSTER + "_REPLY_TOPIC";

    /** {@code createTopic} of a client sends its request to the brokers in the route of this topic. */
    private static final String CREATE_TOPIC_KEY = "TBW102";

    /** The timeout of the permission check, which is shorter than the client's timeout of 3 s. */
    private static final Duration PATIENCE = Duration.ofMillis(2500);

    private static final int FIELD_CHARS_MAX = 2000;

    private static final int READ = 4;
    private static final int WRITE = 2;

    /** The ordinal of 4.9.4, the first version that accepts quoted numeric keys in JSON. */
    private static final int STANDARD_JSON = 401;

    private final RouteSource source;
    private final RouteEncoder encoder;
    private final ClassicKeys keys;

    public Routes(RouteSource source, ClassicKeys keys) {
        this.keys = keys;
        this.source = source;
        this.encoder = new RouteEncoder(source);
    }

    void route(Request request) {
        if (request.text("topic").equals(CREATE_TOPIC_KEY)) {
            tell(request, CREATE_TOPIC_KEY); // This topic has no namespace, and shows only broker addresses.
            return;
        }
        String topic = request.full(request.text("topic"));
        ifPermitted(request, topic, () -> tell(request, topic));
    }

    /**
     * Responds with the brokers of the cluster, to any client. Only live replicas are listed, because tools query each
     * address. The dashboard looks up every broker name of a route here, but the cluster lists only the first name of
     * each broker group.
     */
    void brokers(Request request) {
        boolean quoted = isQuoted(request);
        List<String> brokers = new ArrayList<>();
        List<Group> groups = source.answeringGroups();
        for (Group group : groups) {
            Replica first = first(group);
            List<String> addresses = new ArrayList<>();
            addresses.add(address(0, first, quoted));
            group.replicas().stream()
                    .filter(replica -> replica.id() != first.id() && takes(group, replica))
                    .forEach(replica -> addresses.add(address(replica.id(), replica, quoted)));
            brokers.add(Json.quoted(group.name()) + ':' + broker(group.name(), addresses));
            furtherNames(group)
                    .forEach((name, replica) ->
                            brokers.add(Json.quoted(name) + ':' + broker(name, List.of(address(0, replica, quoted)))));
        }
        request.done("{\"brokerAddrTable\":{" + String.join(",", brokers) + "},\"clusterAddrTable\":{"
                + Json.quoted(CLUSTER) + ":"
                + Json.array(groups.stream().map(Group::name).toList()) + "}}");
    }

    static void systemTopics(Request request) {
        request.done("{\"topicList\":[" + Json.quoted(REPLY_TOPIC) + "]}");
    }

    /**
     * Accepts and ignores the queue counts of an ordered topic, which clients use while a broker is away: routes always
     * have all queues. Any other key-value configuration is rejected.
     */
    static void changeKeyValueConfig(Request request) {
        if (request.text("namespace").equals("ORDER_TOPIC_CONFIG")) {
            request.done();
        } else {
            request.answer(Result.UNKNOWN_CODE, "Argosy name servers do not store key-value configuration");
        }
    }

    /** Gives the action the readable queue counts by broker name, or rejects the request as {@link #route} would. */
    public void readQueueCounts(Request request, String name, Consumer<Map<String, Integer>> action) {
        String topic = request.full(name);
        Runnable count = () -> {
            List<Place> places = places(topic);
            if (places.isEmpty()) {
                request.answer(
                        Result.NO_TOPIC, RouteEncoder.topicNotFound(topic).getMessage());
            } else {
                action.accept(places.stream()
                        .filter(place -> (permission(place.permission()) & READ) != 0)
                        .collect(Collectors.toMap(place -> place.group().name(), Place::queueCount)));
            }
        };
        ifPermitted(request, topic, () -> encoder.whenFresh(Request.resource(topic), count));
    }

    private void ifPermitted(Request request, String topic, Runnable action) {
        if (!keys.judgesRoutes() || !ReplyTopics.groupsOf(topic, source).isEmpty()) {
            action.run();
            return;
        }
        if (request.frame.fields().values().stream().mapToInt(String::length).sum() > FIELD_CHARS_MAX) {
            // A name server forwards the signed fields to a broker as headers, whose size is limited.
            throw Result.illegal("the request is too long");
        }
        // The gRPC route query checks the permission. Its route is not used, because it has another form.
        var query = QueryRouteRequest.newBuilder().setTopic(Request.resource(topic));
        request.call(
                MessagingServiceGrpc.getQueryRouteMethod(), request.clientId(""), query.build(), PATIENCE, response -> {
                    switch (response.getStatus().getCode()) {
                        case OK, TOPIC_NOT_FOUND, ILLEGAL_TOPIC -> action.run();
                        default -> request.refuse(response.getStatus());
                    }
                });
    }

    private void tell(Request request, String topic) {
        boolean quoted = isQuoted(request);
        encoder.whenFresh(Request.resource(topic), () -> {
            List<Place> places = places(topic);
            if (!places.isEmpty()) {
                request.done(json(places, quoted));
                return;
            }
            String hint = "; no running broker group has topic.autoCreate on, so use 'argosy topic create'";
            String why = RouteEncoder.topicNotFound(topic).getMessage();
            request.answer(Result.NO_TOPIC, topic.equals(CREATE_TOPIC_KEY) ? why + hint : why);
        });
    }

    private static boolean isQuoted(Request request) {
        return request.flag("acceptStandardJsonOnly") || request.frame.version() >= STANDARD_JSON;
    }

    private List<Place> places(String topic) {
        List<Group> ofReplies = ReplyTopics.groupsOf(topic, source);
        if (!ofReplies.isEmpty()) {
            return singleQueue(ofReplies.stream(), Permission.WRITE);
        }
        if (topic.startsWith(ResourceNames.RETRY_PREFIX)) {
            return singleQueue(source.answeringGroups().stream(), Permission.READ_WRITE);
        }
        if (topic.equals(CREATE_TOPIC_KEY)) {
            // This route has no queues, because a producer that gets no route for its own topic would send to these.
            Stream<Group> groups = source.answeringGroups().stream();
            return singleQueue(groups.filter(group -> group.autoCreateQueues().isPresent()), Permission.NONE);
        }
        return ResourceNames.topicProblem(topic).isPresent() ? List.of() : encoder.places(topic, Caller.JAVA);
    }

    private static List<Place> singleQueue(Stream<Group> groups, Permission permission) {
        return groups.map(group -> new Place(group, 1, List.of(), permission)).toList();
    }

    private static String json(List<Place> places, boolean quoted) {
        List<String> brokers = new ArrayList<>();
        List<String> queues = new ArrayList<>();
        for (Place place : places) {
            Group group = place.group();
            Replica first = first(group);
            List<String> addresses = new ArrayList<>();
            addresses.add(address(0, first, quoted));
            group.replicas()
                    .forEach(each -> addresses.add(address(each.id(), takes(group, each) ? each : first, quoted)));
            brokers.add(broker(group.name(), addresses));
            int permission = permission(place.permission());
            queues.add(queue(group.name(), place.queueCount(), permission));
            if ((permission & WRITE) != 0) {
                furtherNames(group).forEach((name, replica) -> {
                    brokers.add(broker(name, List.of(address(0, replica, quoted))));
                    queues.add(queue(name, place.queueCount(), WRITE));
                });
            }
        }
        return "{\"brokerDatas\":[" + String.join(",", brokers) + "],\"filterServerTable\":{},\"queueDatas\":["
                + String.join(",", queues) + "]}";
    }

    /** Returns the write-only broker names of a broker group, and the replica of each. */
    private static Map<String, Replica> furtherNames(Group group) {
        Replica first = first(group);
        Map<String, Replica> names = new LinkedHashMap<>();
        for (Replica replica : group.replicas()) {
            if (replica.id() != first.id()) {
                names.put(group.name() + '/' + (names.size() + 2), takes(group, replica) ? replica : first);
            }
        }
        return names;
    }

    /**
     * Returns whether the replica is live and accepts remoting clients. If no live replica is known to accept them,
     * every live replica qualifies.
     */
    public static boolean takes(Group group, Replica replica) {
        return replica.connected()
                && (replica.classic()
                        || group.replicas().stream().noneMatch(each -> each.connected() && each.classic()));
    }

    /** Returns the leader if it accepts remoting clients, and otherwise another live replica. */
    public static Replica first(Group group) {
        return group.replicas().stream()
                .filter(replica -> takes(group, replica) && group.leader().equals(Optional.of(replica.id())))
                .findFirst()
                .or(() -> group.replicas().stream()
                        .filter(replica -> takes(group, replica))
                        .findFirst())
                .orElseGet(() -> group.replicas().get(0));
    }

    private static int permission(Permission permission) {
        return switch (permission) {
            case READ -> READ;
            case WRITE -> WRITE;
            case READ_WRITE -> READ | WRITE;
            case NONE, PERMISSION_UNSPECIFIED, UNRECOGNIZED -> 0;
        };
    }

    private static String address(int id, Replica replica, boolean quoted) {
        String key = quoted ? "\"" + id + '"' : Integer.toString(id);
        return key + ':' + Json.quoted(Addresses.text(replica.clientHost(), replica.clientPort()));
    }

    private static String broker(String name, List<String> addresses) {
        return "{\"brokerAddrs\":{" + String.join(",", addresses) + "},\"brokerName\":" + Json.quoted(name)
                + ",\"cluster\":" + Json.quoted(CLUSTER) + '}';
    }

    private static String queue(String broker, int queues, int permission) {
        return "{\"brokerName\":" + Json.quoted(broker) + ",\"perm\":" + permission + ",\"readQueueNums\":"
                + ((permission & READ) == 0 ? 0 : queues) + ",\"writeQueueNums\":"
                + ((permission & WRITE) == 0 ? 0 : queues) + ",\"topicSysFlag\":0}";
    }
}
