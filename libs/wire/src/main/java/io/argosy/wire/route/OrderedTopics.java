package io.argosy.wire.route;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.proto.v1.PartitionMapInfo;
import io.argosy.proto.v1.QueueList;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Keeps the queues of an ordered topic in its route while their broker group is down. Name servers store nothing, so each
 * host of the topic stores and registers the queues of the other hosts (docs/adr/0094).
 */
public final class OrderedTopics {

    private static final ByteString UUID_OF_NO_GROUP = ByteString.copyFrom(new byte[16]);

    private OrderedTopics() {}

    /** Returns whether servers remember the topic while its broker group is down, so that no send creates it elsewhere. */
    public static boolean isKeptDuringOutage(TopicRoute topic) {
        return topic.getOrdered() || TopicPlacementPolicy.isImmovable(topic);
    }

    /** Explains why an ordered topic gets no other broker groups, and how to change that. */
    public static String fixedHostsText(String topic) {
        return "topic " + topic
                + " is ordered, and a change of its broker groups would move keys to other queues. Stop its producers, let"
                + " its consumers catch up, then run: argosy topic alter --no-ordered "
                + ShellQuoting.quoteLastArgument(topic);
    }

    /** Explains that a host in the queue list lacks the topic, and how to repair that. */
    public static String missingQueuesText(String topic, String host, int queueCount) {
        return "the " + queueCount + " queues of ordered topic " + topic + " in broker group " + host
                + " are missing, so the sends of their keys fail. " + missingQueuesRemedy(topic, host, queueCount);
    }

    /** Returns the {@link #missingQueuesText} of the first stored host that lacks the topic. */
    public static Optional<String> missingHostText(String topic, ByteString storedHosts, Predicate<String> hasTopic) {
        return parseHosts(storedHosts).stream()
                .filter(host -> !hasTopic.test(host.getGroup()))
                .findFirst()
                .map(host -> missingQueuesText(topic, host.getGroup(), host.getQueueCount()));
    }

    public static String missingQueuesRemedy(String topic, String host, int queueCount) {
        return "If they were deleted, use 'argosy topic undelete --broker-group " + host
                + "'. To give them up, which moves keys, use 'argosy topic alter --reset-queue-list'. To create them again in"
                + " that broker group or in its replacement, run: " + recreationCommand(topic, host, queueCount);
    }

    public static String recreationCommand(String topic, String host, int queueCount) {
        return "argosy topic spread --broker-group " + host + " --queues " + queueCount + " "
                + ShellQuoting.quoteLastArgument(topic);
    }

    /** Parses the other hosts as a topic stores them. */
    public static List<QueueList.OtherHost> parseHosts(ByteString stored) {
        try {
            return QueueList.parseFrom(stored).getOtherHostsList();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the stored hosts of a topic are malformed", e);
        }
    }

    /** Returns the stored hosts of a restored topic. Like a replaced host, each stays in the list until it has the topic again. */
    public static ByteString awaitingAllHosts(ByteString stored) {
        var list = QueueList.newBuilder();
        parseHosts(stored).forEach(host -> list.addOtherHosts(host.toBuilder().setGroupUuid(UUID_OF_NO_GROUP)));
        return list.build().toByteString();
    }

    /** The available broker groups decide, so that an operator can give up the order during an outage. */
    public static boolean isOrdered(List<TopicQueues> hosts) {
        return anyAvailableHost(hosts, TopicQueues::ordered);
    }

    /** If no host is available, all of them count. */
    static boolean anyAvailableHost(List<TopicQueues> hosts, Predicate<TopicQueues> condition) {
        boolean allDown = hosts.stream().noneMatch(host -> host.group().available());
        return hosts.stream()
                .anyMatch(
                        host -> condition.test(host) && (allDown || host.group().available()));
    }

    /**
     * Adds the stored hosts to the registered ones. An available broker group that has not registered the topic is no
     * longer a host, unless it has replaced the stored one.
     */
    public static List<TopicQueues> allHosts(List<TopicQueues> registered, List<BrokerGroup> groups) {
        Map<String, TopicQueues> byName = new TreeMap<>();
        for (TopicQueues host : registered) {
            for (QueueList.OtherHost other : host.queueList().getOtherHostsList()) {
                if (groups.stream().noneMatch(group -> group.available() && isSameGroup(other, group))) {
                    byName.put(other.getGroup(), fromStored(other, host));
                }
            }
        }
        registered.forEach(host -> byName.put(host.group().name(), host));
        return List.copyOf(byName.values());
    }

    private static boolean isSameGroup(QueueList.OtherHost stored, BrokerGroup group) {
        return stored.getGroup().equals(group.name())
                && (stored.getGroupUuid().isEmpty() || stored.getGroupUuid().equals(storedUuidOf(group)));
    }

    /** Returns empty bytes if the broker group has no UUID, as one that is only known from a stored list. */
    public static ByteString storedUuidOf(BrokerGroup group) {
        return group.groupUuid().map(DescribeClusterService::uuidToBytes).orElse(ByteString.EMPTY);
    }

    public static QueueList.OtherHost toStored(TopicQueues host) {
        Replica replica = host.group().replicas().get(0);
        return QueueList.OtherHost.newBuilder()
                .setGroup(host.group().name())
                .setQueueCount(host.queueCount())
                .setQueueList(host.queueList().toBuilder().clearOtherHosts().setBrokerNames(host.brokerNameCount()))
                .setClientHost(replica.clientHost())
                .setClientPort(replica.clientPort())
                .build();
    }

    static TopicQueues fromStored(QueueList.OtherHost host, TopicQueues storedBy) {
        var replica = new Replica(1, host.getClientHost(), host.getClientPort(), "", false);
        var group = new BrokerGroup(
                host.getGroup(), Optional.empty(), 0, Optional.empty(), List.of(replica), Optional.empty());
        return new TopicQueues(
                group,
                host.getQueueCount(),
                storedBy.acceptTypes(),
                storedBy.permission(),
                false,
                true,
                host.getQueueList(),
                PartitionMapInfo.getDefaultInstance());
    }
}
