package io.argosy.broker.leader.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupCluster.Dependencies;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.Members.Member;
import io.argosy.broker.state.command.RecordPeerTopics;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.directory.PeerTopicTable;
import io.argosy.broker.state.feature.Feature;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.OutageRemedy;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Remembers which members host each immovable topic, that is, each FIFO, ordered, compacted or pinned topic (ADR 131). Name servers
 * forget a broker group that is down. The next send would then create the topic a second time, and break its order. Thread-safe.
 *
 * <p>The leader records the topics in the log. Below {@link Feature#PEER_TOPICS}, each replica keeps them itself.
 */
public final class ImmovableTopicHosts {

    private static final int TOPICS_PER_COMMAND = 1000;

    /** What a poll reads. Unchanged topics are the same objects, so a comparison does not visit them. */
    private record Inputs(
            boolean isLeader,
            int featureLevel,
            BrokerGroupDirectory directory,
            Map<BrokerGroup, Set<String>> routed,
            Map<Listing, Map<String, HostedTopic>> surveyed) {}

    private final Dependencies broker;
    private final Members members;
    private final PeerTopicTable table;
    private final AtomicInteger stepsInFlight = new AtomicInteger();
    private volatile Map<String, Set<String>> unreplicated = Map.of();

    /** The inputs of the previous poll, if it found the records complete and correct. */
    private Optional<Inputs> settled = Optional.empty();

    ImmovableTopicHosts(Dependencies broker, Members members) {
        this.broker = broker;
        this.members = members;
        this.table = broker.state().peerTopics();
    }

    /** Returns a member that hosted the topic when it last reported. The records of a forgotten broker group do not count. */
    public Optional<String> hostOf(String topic) {
        return possibleHosts().stream()
                .filter(host -> table.topicsOf(host).contains(topic)
                        || unreplicatedOf(host).contains(topic)
                        || members.nameServers().immovableTopicsOf(host).contains(topic))
                .findFirst();
    }

    /** Like {@link #hostOf}, if that broker group is {@linkplain Member#isAbsent absent}. */
    public Optional<String> absentHostOf(String topic) {
        return hostOf(topic)
                .filter(host -> members.list().stream()
                        .allMatch(member -> member.isAbsent() || !member.name().equals(host)));
    }

    /** Returns the error for a topic that this broker group lacks, if the client must not create it. */
    public Optional<BrokerError> missingTopicError(String topic) {
        return missingQueuesError(topic).or(() -> absentHostOf(topic).map(host -> hostDownError(topic, host)));
    }

    /** Returns the error for an ordered topic that this broker group lacks, although the topic's queue list includes it. */
    public Optional<BrokerError> missingQueuesError(String topic) {
        return members.nameServers().placements(topic).stream()
                .filter(route -> route.ordered() && !route.isPart())
                .flatMap(route -> route.queueList().getOtherHostsList().stream())
                .filter(host -> host.getGroup().equals(broker.ownGroup().get().name()))
                .findFirst()
                .map(host -> new BrokerError(
                        ErrorCode.TOPIC_NOT_FOUND,
                        ErrorReason.HOST_DOWN,
                        "topic " + topic + " is not hosted here: "
                                + OrderedTopics.missingQueuesText(topic, host.getGroup(), host.getQueueCount())));
    }

    /** Returns the error for a client that does not find a topic because its host is down. */
    public static BrokerError hostDownError(String topic, String host) {
        return new BrokerError(
                ErrorCode.TOPIC_NOT_FOUND,
                ErrorReason.HOST_DOWN,
                "topic " + topic + " is not hosted here: it is an ordered, pinned or FIFO topic of broker group " + host
                        + ", which is unavailable. " + OutageRemedy.of(host));
    }

    /** Returns the topics that only this replica remembers, by host. */
    public Map<String, Set<String>> unreplicated() {
        return unreplicated;
    }

    /** Takes what {@link #unreplicated} returned before a restart. Call it before the first poll. */
    public void recall(Map<String, Set<String>> topicsByHost) {
        unreplicated = topicsByHost;
    }

    /** Call it about twice a second, from one thread. */
    void poll() {
        boolean isReplicated = broker.state().features().isOn(Feature.PEER_TOPICS);
        ClusterView view = members.view();
        Inputs inputs = inputsOf(view);
        if (settled.equals(Optional.of(inputs))) {
            return;
        }
        boolean isSettled = stepsInFlight.get() == 0;
        boolean mayPropose = isReplicated && inputs.isLeader && isSettled;
        Map<String, Set<String>> remaining = new HashMap<>();
        for (String host : possibleHosts()) {
            Set<String> topics = updated(unreplicatedOf(host), host, view);
            if (isReplicated) {
                topics.removeAll(table.topicsOf(host));
            }
            if (mayPropose) {
                propose(host, true, topics);
                isSettled &= !removeOutdated(host);
            }
            if (!topics.isEmpty()) {
                remaining.put(host, topics);
            }
        }
        unreplicated = remaining;
        settled = isSettled && remaining.isEmpty() ? Optional.of(inputs) : Optional.empty();
    }

    private Inputs inputsOf(ClusterView view) {
        Map<BrokerGroup, Set<String>> routed = new HashMap<>();
        for (BrokerGroup group : members.nameServers().groups()) {
            routed.put(group, members.nameServers().immovableTopicsOf(group.name()));
        }
        Map<Listing, Map<String, HostedTopic>> surveyed = new HashMap<>();
        view.peers().stream().filter(Peer::responsive).forEach(peer -> surveyed.put(peer.listing(), peer.topics()));
        return new Inputs(
                broker.leadership().view().isLeader(),
                broker.state().features().current(),
                members.stored(),
                routed,
                surveyed);
    }

    /** Without a directory, a broker group that is down is no member once the name servers have forgotten it. */
    private Set<String> possibleHosts() {
        Set<String> names =
                new TreeSet<>(members.list().stream().map(Member::name).toList());
        if (!broker.state().features().isOn(Feature.KAFKA_BROKER_GROUPS)) {
            names.addAll(unreplicated.keySet());
        }
        return names;
    }

    private Set<String> unreplicatedOf(String host) {
        return unreplicated.getOrDefault(host, Set.of());
    }

    /** Returns the host's topics according to the name servers and the view. The known ones stay unless that list is complete. */
    private Set<String> updated(Set<String> known, String host, ClusterView view) {
        Set<String> topics = new HashSet<>(members.nameServers().immovableTopicsOf(host));
        boolean isRouted = members.nameServers().groups().stream()
                .filter(BrokerGroup::available)
                .anyMatch(group -> group.name().equals(host));
        boolean isComplete = isRouted && !broker.state().features().isOn(Feature.KAFKA_BROKER_GROUPS);
        for (Peer peer : view.peers()) {
            if (peer.responsive() && peer.listing().name().equals(host)) {
                topics.addAll(peer.immovableTopics());
                // An older broker does not report which topics are immovable.
                isComplete |= isRouted || peer.report().orElseThrow().featureLevel() >= Feature.PEER_TOPICS.level();
            }
        }
        if (!isComplete) {
            topics.addAll(known);
        }
        return topics;
    }

    /** The latest view can be older than a record, so a new survey must confirm each removal. Returns whether any is suspected. */
    private boolean removeOutdated(String host) {
        Set<String> suspected = outdated(table.topicsOf(host), host, members.view());
        if (!suspected.isEmpty()) {
            stepsInFlight.incrementAndGet();
            var _ = members.survey().thenAccept(view -> {
                propose(host, false, outdated(suspected, host, view));
                stepsInFlight.decrementAndGet();
            });
        }
        return !suspected.isEmpty();
    }

    private Set<String> outdated(Set<String> recorded, String host, ClusterView view) {
        Set<String> outdated = new HashSet<>(recorded);
        outdated.removeAll(updated(recorded, host, view));
        return outdated;
    }

    /** The next poll proposes what this command omits, or fails to store. */
    private void propose(String host, boolean hosted, Set<String> topics) {
        if (!topics.isEmpty()) {
            List<String> some =
                    topics.stream().sorted().limit(TOPICS_PER_COMMAND).toList();
            stepsInFlight.incrementAndGet();
            var command = new RecordPeerTopics(broker.clock().millis(), host, hosted, some);
            broker.proposer().propose(command, outcome -> stepsInFlight.decrementAndGet());
        }
    }
}
