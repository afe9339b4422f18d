package io.argosy.broker.leader.sync;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.BrokerGroupCluster.Dependencies;
import io.argosy.broker.leader.cluster.Members;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.SetBrokerNameCount;
import io.argosy.broker.state.command.StoredQueueList;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.QueueList;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.RouteSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the leader store what the queue lists of topics need from outside the replicated state: the number of replicas, and
 * the other hosts of each ordered topic and each part. Thread-safe.
 */
public final class QueueListRecorder {

    private static final Logger log = LoggerFactory.getLogger(QueueListRecorder.class);

    /** The stored list must fit into 32 KiB, even with the longest names. */
    private static final int OTHER_HOSTS_MAX = 64;

    private static final int TOPICS_PER_POLL = 100;
    private static final int POLLS_PER_PASS_MAX = 20;
    private static final int BURST_CHANGES_MIN = 50;
    private static final int POSTPONED_POLLS_MAX = 20;

    private final Dependencies broker;
    private final ReplicatedState state;
    private final Members members;
    private final RouteSource routes;
    private final BooleanSupplier allServeQueueLists;
    private final IntUnaryOperator slotOf;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicInteger pollCount = new AtomicInteger();

    // Guarded by this.
    private long versionAtLastPoll;
    private int proposedAtLastPoll;
    private long postponedPolls;

    /** @param routes provides the hosts' queues and client addresses, which only routes contain */
    public QueueListRecorder(
            BrokerGroupCluster cluster,
            RouteSource routes,
            BooleanSupplier allServeQueueLists,
            IntUnaryOperator slotOf) {
        this.broker = cluster.dependencies();
        this.state = broker.state();
        this.members = cluster.members();
        this.routes = routes;
        this.allServeQueueLists = allServeQueueLists;
        this.slotOf = slotOf;
    }

    /** Proposes the values that have changed. Call it periodically. */
    public void poll() {
        if (!broker.leadership().view().isLeader()
                || !state.features().isOn(Feature.QUEUE_LISTS)
                || inFlight.get() > 0) {
            return;
        }
        int stored = state.topics().newQueueList().brokerNames();
        // Both replicas of a move have one slot.
        var ids = broker.ownGroup().get().replicas().stream().mapToInt(RouteSource.Replica::id);
        int count = (int) ids.map(slotOf).distinct().count();
        if (stored != count && (stored > 0 || allServeQueueLists.getAsBoolean())) {
            propose(new SetBrokerNameCount(broker.clock().millis(), count));
        }
        if (!postponesForChanges()) {
            recordOtherHosts();
        }
    }

    /** While many topics are changing, their hosts are incomplete, and recording them would delay the changes. */
    private synchronized boolean postponesForChanges() {
        long version = state.topics().version();
        boolean isBurst = version - versionAtLastPoll - proposedAtLastPoll > BURST_CHANGES_MIN;
        versionAtLastPoll = version;
        proposedAtLastPoll = 0;
        postponedPolls = isBurst ? postponedPolls + 1 : 0;
        return isBurst && postponedPolls <= POSTPONED_POLLS_MAX;
    }

    private void recordOtherHosts() {
        List<String> memberNames =
                members.list().stream().map(Members.Member::name).toList();
        List<TopicView> candidates = state.topics()
                .topicsMatching(topic -> keepsOtherHosts(topic)
                        || !topic.queueList().otherHosts().isEmpty());
        for (TopicView topic : nextShareOf(candidates)) {
            List<QueueList.OtherHost> hosts = keepsOtherHosts(topic) ? otherHosts(topic, memberNames) : List.of();
            var list = StoredQueueList.NONE.withOtherHosts(
                    QueueList.newBuilder().addAllOtherHosts(hosts).build().toByteString());
            if (!list.otherHosts().equals(topic.queueList().otherHosts())) {
                propose(new ConfigureTopic(
                        broker.clock().millis(), topic.name(), TopicSettings.NONE.withQueueList(Optional.of(list))));
            }
        }
    }

    /** Looking up a topic's routes is expensive, so many topics are divided among several polls. */
    private List<TopicView> nextShareOf(List<TopicView> topics) {
        int shares = Math.min(POLLS_PER_PASS_MAX, 1 + topics.size() / TOPICS_PER_POLL);
        int share = Math.floorMod(pollCount.getAndIncrement(), shares);
        return topics.stream()
                .filter(topic -> topic.topicId() % shares == share)
                .toList();
    }

    private static boolean keepsOtherHosts(TopicView topic) {
        return topic.isOrdered()
                || (topic.changesAsWhole()
                        && topic.partitionMap().orElseThrow().groups().size() > 1);
    }

    /** Never copies what other hosts have stored, because they could then restore a removed host in turn. */
    private List<QueueList.OtherHost> otherHosts(TopicView topic, List<String> memberNames) {
        var registered = routes.queuesPerBrokerGroup(topic.name());
        Set<String> known = new HashSet<>();
        registered.forEach(host -> known.add(host.group().name()));
        known.retainAll(memberNames);
        // A stored host stays although it was forgotten, because its removal would move keys.
        toProto(topic.queueList()).getOtherHostsList().forEach(host -> known.add(host.getGroup()));
        return OrderedTopics.allHosts(registered, routes.remoteBrokerGroups()).stream()
                .filter(host -> known.contains(host.group().name()))
                .limit(OTHER_HOSTS_MAX)
                .map(host -> OrderedTopics.toStored(host).toBuilder()
                        .setGroupUuid(uuidToStore(topic, host.group()))
                        .build())
                .toList();
    }

    /** A host that has not registered the topic keeps its stored UUID. */
    private ByteString uuidToStore(TopicView topic, RouteSource.BrokerGroup host) {
        if (!topic.isOrdered() || !state.features().isOn(Feature.ORDERED_HOST_UUIDS)) {
            return ByteString.EMPTY;
        }
        if (host.groupUuid().isEmpty()) {
            for (QueueList.OtherHost stored : toProto(topic.queueList()).getOtherHostsList()) {
                if (stored.getGroup().equals(host.name())) {
                    return stored.getGroupUuid();
                }
            }
        }
        return OrderedTopics.storedUuidOf(host);
    }

    public static QueueList toProto(StoredQueueList list) {
        return QueueList.newBuilder()
                .addAllOtherHosts(OrderedTopics.parseHosts(list.otherHosts()))
                .setBrokerNames(list.brokerNames())
                .setSpareNamesLast(list.spareNamesLast())
                .build();
    }

    private void propose(Command command) {
        synchronized (this) {
            proposedAtLastPoll++;
        }
        inFlight.incrementAndGet();
        broker.proposer().propose(command, outcome -> {
            inFlight.decrementAndGet();
            log.debug("proposed a queue list command={} outcome={}", command, outcome);
        });
    }
}
