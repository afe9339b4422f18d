package io.argosy.wire.route;

import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.AddressScheme;
import io.argosy.proto.v2.Assignment;
import io.argosy.proto.v2.Broker;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Endpoints;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.Permission;
import io.argosy.proto.v2.QueryAssignmentResponse;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Status;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.protocol.KnownClient;
import io.argosy.wire.protocol.PushBatchSizePolicy;
import io.argosy.wire.protocol.Statuses;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Builds the responses to the RocketMQ gRPC calls QueryRoute and QueryAssignment, which tell a client the brokers and
 * queues of a topic. Callers must validate the topic name first.
 */
public final class RouteEncoder {

    /**
     * The broker ID in every route, which RocketMQ reserves for a master broker. RocketMQ's producers and simple
     * consumers ignore queues on a broker with any other ID.
     */
    private static final int MASTER_ID = 0;

    /**
     * The special queue ID that stands for all queues of a topic in one broker group. A consumer that is assigned this
     * ID needs only one long poll per topic and broker group, and each response can hold messages from any of the
     * queues, as with RocketMQ's proxy.
     */
    private static final int ANY_QUEUE = -1;

    /**
     * The number of concurrent long polls that a consumer of a FIFO topic is assigned per broker group. Several are
     * needed for parallelism, because each response holds messages of only one message group (ordering key).
     */
    private static final int FIFO_LONG_POLLS_PER_GROUP = 8;

    /**
     * The message types that the route advertises for a topic that does not exist yet but can be auto-created. The
     * first message sent determines the topic's type.
     */
    private static final List<MessageType> TYPES_OF_NEW_TOPICS =
            List.of(MessageType.NORMAL, MessageType.FIFO, MessageType.DELAY, MessageType.TRANSACTION);

    /**
     * The number of duplicate addresses that {@link #padAddressesToForceDnsRefresh} appends to a broker's address list, so that the
     * list changes after a restart and clients resolve its host names again. This allows 64 distinct lists for two
     * replicas and 729 for three.
     */
    private static final int DNS_REFRESH_PADDING_ADDRESSES = 6;

    /**
     * The number of distinct address lists that a route can give for a broker group with a single replica. The lists
     * differ in how often they repeat the replica's address. A restart changes the list, which makes clients resolve
     * the host name again ({@link #padAddressesToForceDnsRefresh}).
     */
    private static final int SINGLE_REPLICA_ADDRESS_LIST_VARIANTS = 16;

    /** The number of brokers that RocketMQ's Java client gets per broker group. It makes three attempts per send. */
    public static final int JAVA_BROKERS_PER_GROUP = 3;

    private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    private final RouteSource source;

    public RouteEncoder(RouteSource source) {
        this.source = source;
    }

    /** Runs the callback once the topic's route is up to date; see {@link RouteSource#runWhenRouteIsFresh}. */
    public void runWhenRouteIsFresh(Resource topic, Runnable callback) {
        source.runWhenRouteIsFresh(topic.getName(), callback);
    }

    /**
     * Returns the topic's route, which lists its queues in all broker groups.
     *
     * @param topic the topic, whose name includes any namespace prefix
     * @param namespace the client's namespace, whose prefix is removed from the names in the response; empty if the
     *     client is not in an isolated namespace
     */
    public QueryRouteResponse queryRoute(Resource topic, String namespace, KnownClient caller) {
        List<TopicQueues> placements = queuesPerBrokerGroup(topic.getName(), caller);
        if (placements.isEmpty()) {
            return QueryRouteResponse.newBuilder()
                    .setStatus(topicNotFound(topic.getName()))
                    .build();
        }
        Resource told = withoutNamespace(topic, namespace);
        QueryRouteResponse.Builder response = QueryRouteResponse.newBuilder().setStatus(Statuses.OK);
        if (caller.has(ClientBehavior.READS_ROUTE_FLAGS) && placements.stream().anyMatch(TopicQueues::compacted)) {
            RouteFlag.COMPACTED.set(response);
        }
        if (caller.has(ClientBehavior.READS_ROUTE_FLAGS) && OrderedTopics.isOrdered(placements)) {
            RouteFlag.ORDERED.set(response);
        }
        // A Java client needs a queue on each of its brokers. Repeating the whole list changes neither the broker group
        // that a message group is hashed to, nor the share of the messages that a broker group gets.
        boolean repeats = placements.stream()
                .anyMatch(
                        place -> hasJavaBrokers(place.group(), caller) && place.queueCount() < JAVA_BROKERS_PER_GROUP);
        // Keep the queues ordered by broker group, because clients choose the queue for a FIFO message group by its
        // position in this list. The Argosy client also maps message keys to queues that way.
        boolean ordered = caller.has(ClientBehavior.MAPS_KEYS_BY_POSITION)
                || placements.stream().anyMatch(place -> place.acceptTypes().contains(MessageType.FIFO));
        for (int repetition = 0; repetition < (repeats ? JAVA_BROKERS_PER_GROUP : 1); repetition++) {
            List<List<MessageQueue>> byGroup = new ArrayList<>();
            for (TopicQueues place : placements) {
                byGroup.add(encodeQueues(told, place, caller, repetition));
            }
            if (ordered) {
                byGroup.forEach(response::addAllMessageQueues);
            } else {
                addInterleaved(byGroup, response);
            }
        }
        if (caller.has(ClientBehavior.READS_ROUTE_FLAGS) && placements.stream().allMatch(TopicQueues::isPart)) {
            var queues = PartitionedRoute.inPartitionOrder(
                    response.getMessageQueuesList(), placements.get(0).partitionMap());
            RouteFlag.PARTITIONED.set(response.clearMessageQueues().addAllMessageQueues(queues));
        }
        return response.build();
    }

    /** Clients retry a failed send on the next queue in the list, which should belong to another broker group. */
    private static void addInterleaved(List<List<MessageQueue>> byGroup, QueryRouteResponse.Builder response) {
        int longest = byGroup.stream().mapToInt(List::size).max().orElseThrow();
        for (int i = 0; i < longest; i++) {
            for (List<MessageQueue> queues : byGroup) {
                if (i < queues.size()) {
                    response.addMessageQueues(queues.get(i));
                }
            }
        }
    }

    /** The number of entries does not depend on which replicas are live, so a message group keeps its queue. */
    private static List<MessageQueue> encodeQueues(
            Resource topic, TopicQueues place, KnownClient caller, int firstBroker) {
        List<MessageQueue.Builder> brokers = encodeBrokers(place.group(), caller).stream()
                .map(broker -> encodeQueue(topic, place, broker))
                .toList();
        List<Replica> replicas = distinctByAddress(place.group().replicas());
        int rounds = acceptsOneList(caller, replicas) ? 1 : replicas.size();
        List<MessageQueue> queues = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            for (int id = 0; id < place.queueCount(); id++) {
                // Rotate through the replicas. Clients retry a failed send on the next queue in the route, which should
                // therefore point to another replica.
                queues.add(brokers.get((firstBroker + round + id) % brokers.size())
                        .setId(id)
                        .build());
            }
        }
        return queues;
    }

    /**
     * Returns the assignments that a consumer should poll, normally one per broker group. Consumers are not assigned
     * individual queues, because the broker distributes individual messages among them. A FIFO topic gets several
     * assignments per broker group, regardless of its queue count, so that its message groups are consumed in parallel.
     *
     * <p>RocketMQ's Java client polls on each of its connections. Its assignments do not omit unresponsive replicas,
     * because the other assignments get the messages meanwhile, and only an unchanged assignment can reveal a lost delivery.
     *
     * @param namespace the client's namespace, as in {@link #queryRoute}
     * @param probesCapacity whether to add {@link PushBatchSizePolicy#CAPACITY_PROBE_QUEUE_ID} for each broker group that
     *     can fail over
     */
    public QueryAssignmentResponse queryAssignment(
            Resource topic, String namespace, KnownClient caller, boolean probesCapacity) {
        List<TopicQueues> placements = queuesPerBrokerGroup(topic.getName(), caller);
        if (placements.isEmpty()) {
            return QueryAssignmentResponse.newBuilder()
                    .setStatus(topicNotFound(topic.getName()))
                    .build();
        }
        Resource told = withoutNamespace(topic, namespace);
        QueryAssignmentResponse.Builder response =
                QueryAssignmentResponse.newBuilder().setStatus(Statuses.OK);
        for (TopicQueues place : placements) {
            BrokerGroup group = place.group();
            List<Broker> brokers = hasJavaBrokers(group, caller)
                    ? encodeJavaBrokers(group, distinctByAddress(group.replicas()))
                    : encodeBrokers(group, caller).subList(0, 1);
            int polls = place.isFifo() ? FIFO_LONG_POLLS_PER_GROUP : brokers.size();
            for (int poll = 0; poll < polls; poll++) {
                response.addAssignments(Assignment.newBuilder()
                        .setMessageQueue(encodeQueue(told, place, brokers.get(poll % brokers.size()))
                                .setId(polls == 1 ? ANY_QUEUE : poll)));
            }
            if (probesCapacity && group.replicas().size() > 1) {
                response.addAssignments(Assignment.newBuilder()
                        .setMessageQueue(encodeQueue(told, place, brokers.get(0))
                                .setId(PushBatchSizePolicy.CAPACITY_PROBE_QUEUE_ID)));
            }
        }
        return response.build();
    }

    private static Resource withoutNamespace(Resource topic, String namespace) {
        return namespace.isEmpty()
                ? topic
                : topic.toBuilder()
                        .setName(Namespaces.stripPrefix(namespace, topic.getName()))
                        .build();
    }

    /**
     * Returns the status for an unknown topic that is not auto-created. The tests of the Node.js client look for this
     * text.
     */
    public static Status topicNotFound(String topic) {
        return Statuses.of(
                Code.TOPIC_NOT_FOUND, "CODE: 17  DESC: No topic route info in name server for the topic: " + topic);
    }

    /** Returns the message of {@link #topicNotFound}, which clients recognize by its text. */
    public static String topicNotFoundText(String topic) {
        return topicNotFound(topic).getMessage();
    }

    /**
     * Returns the topic's queues per broker group, as this type of client should see them. If the client cannot
     * tolerate an unavailable broker group, that group's queues are omitted, unless no queues would remain. FIFO queues
     * are never omitted: clients map a message to a queue by the number of queues, so omitting some would let a message
     * overtake earlier messages in the unavailable group. The same applies to the keys of a compacted topic, unless
     * it has several parts, to which such a client cannot send.
     */
    public List<TopicQueues> queuesPerBrokerGroup(String topic, KnownClient caller) {
        List<TopicQueues> placements = allPlacements(topic);
        return caller.has(ClientBehavior.SKIPS_UNAVAILABLE_BROKER_GROUPS)
                ? placements
                : withoutUnavailableGroups(placements);
    }

    /** Returns the queues for remoting clients, whose producers keep the unavailable queues of an ordered topic. */
    public List<TopicQueues> queuesForRemotingClients(String topic) {
        List<TopicQueues> placements = allPlacements(topic);
        List<TopicQueues> readable = withoutUnavailableGroups(placements);
        if (!OrderedTopics.isOrdered(placements)) {
            return readable;
        }
        return placements.stream()
                .map(place -> readable.contains(place)
                        ? place
                        : place.with(place.group(), TopicQueues.permission(false, place.isWritable())))
                .toList();
    }

    private List<TopicQueues> allPlacements(String topic) {
        List<TopicQueues> registered = queuesPerBrokerGroup(topic);
        if (OrderedTopics.anyAvailableHost(registered, TopicQueues::isPart)) {
            return PartitionedRoute.parts(registered, source.allBrokerGroups());
        }
        return OrderedTopics.isOrdered(registered)
                ? OrderedTopics.allHosts(registered, source.allBrokerGroups())
                : makeDrainingGroupsReadOnly(registered);
    }

    private static List<TopicQueues> withoutUnavailableGroups(List<TopicQueues> placements) {
        List<TopicQueues> answering = placements.stream()
                .filter(place -> (place.hasFixedQueues() && !place.isPart())
                        || place.group().available())
                .toList();
        return answering.isEmpty() ? placements : answering;
    }

    /**
     * Removes write permission from the queues of a broker group that is being drained before its removal, provided
     * that another broker group can accept the topic's new messages.
     */
    public static List<TopicQueues> makeDrainingGroupsReadOnly(List<TopicQueues> placements) {
        if (placements.size() <= 1 || placements.stream().noneMatch(TopicQueues::canReplaceDrainingGroupForSends)) {
            return placements;
        }
        return placements.stream()
                .map(place -> place.group().draining() && place.canRedirectSends()
                        ? place.with(
                                place.group(),
                                TopicQueues.permission(place.permission() == Permission.READ_WRITE, false))
                        : place)
                .toList();
    }

    /**
     * Returns the topic's existing queues. For a topic that can be auto-created, returns the queues that its first
     * message would create, without creating them (D18).
     */
    private List<TopicQueues> queuesPerBrokerGroup(String topic) {
        List<TopicQueues> placements = source.queuesPerBrokerGroup(topic);
        if (!placements.isEmpty() || !ResourceNames.isAutoCreatable(topic)) {
            return placements;
        }
        if (ResourceNames.isDlqTopic(topic)) {
            // Each broker group creates a dead-letter topic with a single queue when it first needs that topic. Clients
            // can read the topic but not write to it.
            return source.allBrokerGroups().stream()
                    .map(group -> new TopicQueues(group, 1, List.of(MessageType.NORMAL), Permission.READ))
                    .toList();
        }
        return brokerGroupForNewTopic(topic, source.allBrokerGroups()).stream()
                .map(group -> new TopicQueues(
                        group, group.autoCreatedTopicQueueCount().orElseThrow(), TYPES_OF_NEW_TOPICS))
                .toList();
    }

    /**
     * Returns the broker group in which the topic is auto-created when its first message is sent. Available groups are
     * preferred, and among them those that are not being drained. While any replica runs an older Argosy version, the
     * first group in name order is chosen instead. Older versions reject the message in any other group.
     *
     * <p>A topic with the name of a broker group belongs there, because the remoting route of that name lists no other broker group.
     */
    public static Optional<BrokerGroup> brokerGroupForNewTopic(String topic, List<BrokerGroup> groups) {
        boolean byName = groups.stream()
                .flatMap(group -> group.replicas().stream())
                .anyMatch(Replica::usesLegacyAutoCreatePlacement);
        return TopicPlacementPolicy.rankGroups(topic, groups, BrokerGroup::name).stream()
                .filter(group -> group.autoCreatedTopicQueueCount().isPresent())
                .min(
                        byName
                                ? Comparator.comparing(BrokerGroup::name)
                                : BrokerGroup.PREFERRED_FIRST.thenComparing(
                                        group -> !group.name().equals(topic)));
    }

    private static MessageQueue.Builder encodeQueue(Resource topic, TopicQueues place, Broker broker) {
        return MessageQueue.newBuilder()
                .setTopic(topic)
                .setPermission(place.permission())
                .setBroker(broker)
                .addAllAcceptMessageTypes(place.acceptTypes());
    }

    /**
     * Converts a broker group to the brokers that a route lists for it, in order of preference. Most clients get one
     * broker with the addresses of all replicas. Clients that use only one address per broker get one broker per
     * replica, so that they can fail over. RocketMQ's Java client gets {@link #encodeJavaBrokers}. All forms work because
     * every replica accepts requests for all queues.
     */
    static List<Broker> encodeBrokers(BrokerGroup group, KnownClient caller) {
        List<Replica> live = distinctByAddress(
                group.replicas().stream().filter(Replica::connected).toList());
        if (hasJavaBrokers(group, caller) && live.size() > 1) {
            return encodeJavaBrokers(group, live);
        }
        List<Replica> replicas = distinctByAddress(
                caller.has(ClientBehavior.WAITS_FOR_UNRESPONSIVE_REPLICAS) ? liveReplicas(group) : group.replicas());
        if (replicas.size() == 1 || acceptsOneList(caller, replicas)) {
            List<Replica> order =
                    caller.has(ClientBehavior.STARTS_AT_FIRST_ADDRESS) ? leaderFirst(group, replicas) : replicas;
            return List.of(encodeBroker(group.name(), order, caller));
        }
        return distinctByAddress(leaderFirst(group, liveReplicas(group))).stream()
                .map(replica -> encodeBroker(group.name() + "/" + replica.id(), List.of(replica), caller))
                .toList();
    }

    /** Returns how many connections the routes make RocketMQ's Java client open to the broker group of this broker. */
    public static int javaConnectionCount(RouteSource routes) {
        return routes.localBrokerGroups().stream().anyMatch(group -> hasJavaBrokers(group, KnownClient.JAVA))
                ? JAVA_BROKERS_PER_GROUP
                : 1;
    }

    private static boolean hasJavaBrokers(BrokerGroup group, KnownClient caller) {
        return caller.has(ClientBehavior.KEEPS_UNRESPONSIVE_CONNECTIONS)
                && distinctByAddress(group.replicas()).size() >= JAVA_BROKERS_PER_GROUP;
    }

    /**
     * Returns three brokers, each of which omits a different third of the replicas (docs/adr/0078). The client connects
     * to one random address per broker, so no replica has all its connections. Each broker has at least two addresses,
     * because FIFO sends, acknowledgements and commits are never retried on another broker.
     *
     * @param usable the replicas that may be listed; at least two
     */
    private static List<Broker> encodeJavaBrokers(BrokerGroup group, List<Replica> usable) {
        List<String> addresses =
                group.replicas().stream().map(Replica::clientAddress).distinct().toList();
        List<Broker> brokers = new ArrayList<>();
        for (int i = 0; i < JAVA_BROKERS_PER_GROUP; i++) {
            int omitted = i;
            List<Replica> listed = usable.stream()
                    .filter(replica -> addresses.indexOf(replica.clientAddress()) % JAVA_BROKERS_PER_GROUP != omitted)
                    .toList();
            brokers.add(
                    encodeBroker(group.name() + "/" + (i + 1), listed.size() > 1 ? listed : usable, KnownClient.JAVA));
        }
        return brokers;
    }

    /**
     * Returns only the first replica for each distinct client address. Replicas share an address when they are behind a
     * load balancer. A route with a single host name lets clients resolve that name again whenever they reconnect.
     */
    private static List<Replica> distinctByAddress(List<Replica> replicas) {
        Map<String, Replica> byAddress = new LinkedHashMap<>();
        replicas.forEach(replica -> byAddress.putIfAbsent(replica.clientAddress(), replica));
        return List.copyOf(byAddress.values());
    }

    private static List<Replica> liveReplicas(BrokerGroup group) {
        List<Replica> living =
                group.replicas().stream().filter(Replica::connected).toList();
        return living.isEmpty() ? group.replicas() : living;
    }

    private static List<Replica> leaderFirst(BrokerGroup group, List<Replica> replicas) {
        List<Replica> order = new ArrayList<>(replicas);
        order.sort(Comparator.comparing(replica -> !group.leader().equals(Optional.of(replica.id()))));
        return order;
    }

    private static Broker encodeBroker(String name, List<Replica> replicas, KnownClient caller) {
        return Broker.newBuilder()
                .setName(name)
                .setId(MASTER_ID)
                .setEndpoints(encodeEndpoints(replicas, caller))
                .build();
    }

    private static Endpoints encodeEndpoints(List<Replica> replicas, KnownClient caller) {
        List<String> hosts = hostsFor(caller, replicas);
        AddressScheme scheme = scheme(hosts, caller);
        boolean findsNamesOnce = caller.has(ClientBehavior.RESOLVES_NAMES_ONCE)
                && (replicas.size() > 1 || scheme == AddressScheme.IPv4)
                && hosts.stream().noneMatch(RouteEncoder::isIpv4);
        Endpoints.Builder endpoints = Endpoints.newBuilder().setScheme(scheme);
        for (Replica replica : findsNamesOnce ? padAddressesToForceDnsRefresh(replicas) : replicas) {
            String host = hostFor(caller, replica);
            endpoints.addAddresses(Address.newBuilder()
                    .setHost(caller.has(ClientBehavior.NEEDS_IPV6_BRACKETS) && isIpv6(host) ? "[" + host + "]" : host)
                    .setPort(replica.clientPort()));
        }
        if (caller.has(ClientBehavior.NEEDS_SCHEME_PREFIX) && scheme != AddressScheme.DOMAIN_NAME) {
            Address.Builder first = endpoints.getAddressesBuilder(0);
            first.setHost((scheme == AddressScheme.IPv4 ? "ipv4:" : "ipv6:") + first.getHost());
        }
        return endpoints.build();
    }

    /**
     * Makes the Java client resolve the replicas' host names again after a replica restarts. That client caches the
     * resolved addresses until the address list changes. This method therefore appends duplicate addresses, which are
     * harmless, in a pattern that changes with each restart.
     */
    private static List<Replica> padAddressesToForceDnsRefresh(List<Replica> replicas) {
        long processes = 0;
        for (Replica replica : replicas) {
            processes = 31 * processes + replica.incarnation();
        }
        List<Replica> all = new ArrayList<>(replicas);
        if (replicas.size() == 1) {
            all.addAll(Collections.nCopies(
                    (int) Long.remainderUnsigned(processes, SINGLE_REPLICA_ADDRESS_LIST_VARIANTS), replicas.get(0)));
            return all;
        }
        for (int i = 0; i < DNS_REFRESH_PADDING_ADDRESSES && processes != 0; i++) {
            all.add(replicas.get((int) Long.remainderUnsigned(processes, replicas.size())));
            processes = Long.divideUnsigned(processes, replicas.size());
        }
        return all;
    }

    /**
     * Chooses the address scheme (IPv4, IPv6 or domain name) that the route declares. A list of several host names is
     * declared as IPv4, because RocketMQ's clients accept only one address under the domain name scheme. For Java
     * clients, a single host name with an underscore is also declared as IPv4, because their gRPC library rejects it as
     * a host name.
     */
    private static AddressScheme scheme(List<String> hosts, KnownClient caller) {
        if (hosts.stream().anyMatch(RouteEncoder::isIpv6)) {
            return AddressScheme.IPv6;
        }
        String first = hosts.getFirst();
        boolean name = !isIpv4(first) && !(caller.has(ClientBehavior.RESOLVES_NAMES_ONCE) && first.indexOf('_') >= 0);
        return hosts.size() == 1 && name ? AddressScheme.DOMAIN_NAME : AddressScheme.IPv4;
    }

    private static boolean acceptsOneList(KnownClient caller, List<Replica> replicas) {
        return !caller.has(ClientBehavior.USES_ONE_ADDRESS)
                && (!caller.has(ClientBehavior.USES_ONE_HOST_NAME)
                        || areIpAddressesOfSameFamily(hostsFor(caller, replicas)));
    }

    private static boolean areIpAddressesOfSameFamily(List<String> hosts) {
        return hosts.stream().allMatch(RouteEncoder::isIpv4) || hosts.stream().allMatch(RouteEncoder::isIpv6);
    }

    private static boolean isIpv4(String host) {
        return IPV4.matcher(host).matches();
    }

    private static boolean isIpv6(String host) {
        return host.indexOf(':') >= 0;
    }

    private static List<String> hostsFor(KnownClient caller, List<Replica> replicas) {
        return replicas.stream().map(replica -> hostFor(caller, replica)).toList();
    }

    private static String hostFor(KnownClient caller, Replica replica) {
        String host = replica.clientHost();
        return host.equals("localhost") && !caller.has(ClientBehavior.NEEDS_LOCALHOST_BY_NAME) ? "127.0.0.1" : host;
    }
}
