package io.argosy.broker.leader.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.PartitionMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** An immutable view of the other broker groups. */
public record ClusterView(BrokerGroupDirectory directory, List<Peer> peers) {

    public static final ClusterView ALONE = new ClusterView(BrokerGroupDirectory.EMPTY, List.of());

    /**
     * Another broker group.
     *
     * @param address the admin address that sent the report
     * @param report the latest one, which is outdated unless the broker group is {@code responsive}
     */
    public record Peer(
            Listing listing,
            boolean responsive,
            String address,
            Optional<Report> report,
            Map<String, HostedTopic> topics) {

        List<String> immovableTopics() {
            return topics.entrySet().stream()
                    .filter(topic -> topic.getValue().immovable())
                    .map(Map.Entry::getKey)
                    .toList();
        }

        public BrokerError unavailable() {
            return new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE,
                    "broker group " + listing.name()
                            + " does not respond on its admin ports, or is below feature level "
                            + Feature.KAFKA_BROKER_GROUPS.level()
                            + "; check it with 'argosy cluster status', and try again when it is back");
        }
    }

    /** Returns whether the named peer hosted the topic at its last report, or has not reported. */
    public boolean mayHost(String peerName, String topic) {
        for (Peer peer : peers) {
            if (peer.listing.name().equals(peerName) && peer.report.isPresent()) {
                return peer.topics.containsKey(topic);
            }
        }
        return true;
    }

    /** Returns whether all peers have reported no copy of a pinned topic. A part does not count, because its owner deletes it. */
    public boolean lacksOtherCopy(TopicView pinned, boolean allMustRespond) {
        Optional<UUID> uuid = pinned.partitionMap().map(PartitionMap::topicUuid);
        for (Peer peer : peers) {
            HostedTopic copy = peer.topics.get(pinned.name());
            boolean isRival = copy != null
                    && (uuid.isEmpty() || !uuid.equals(copy.partitionMap().map(PartitionMap::topicUuid)));
            if (isRival || peer.report.isEmpty() || (allMustRespond && !peer.responsive)) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether peers of this name were surveyed, and none has responded. */
    boolean isUnresponsive(String peerName) {
        List<Peer> named = peers.stream()
                .filter(peer -> peer.listing.name().equals(peerName))
                .toList();
        return !named.isEmpty() && named.stream().noneMatch(Peer::responsive);
    }

    /** Returns whether all peers have responded, and a name server knows of no later change of their leaders or topics. */
    boolean isConfirmedBy(NameServerView nameServers) {
        return !peers.isEmpty()
                && peers.stream()
                        .allMatch(peer -> peer.responsive
                                && nameServers.confirms(
                                        peer.listing.name(),
                                        peer.report.orElseThrow().confirmation()));
    }

    /** Returns whether there are peers, and none responds. This broker group then cannot learn of a new coordinator. */
    public boolean isIsolated() {
        return !peers.isEmpty() && peers.stream().noneMatch(Peer::responsive);
    }

    /** Returns an error if a broker group is unresponsive. */
    public Optional<BrokerError> unavailable() {
        return unavailable(peers);
    }

    static Optional<BrokerError> unavailable(List<Peer> peers) {
        return peers.stream().filter(peer -> !peer.responsive).findFirst().map(Peer::unavailable);
    }

    /** Returns whether all peers have stored the broker group, so that they ask it before they pin a topic. */
    public boolean isKnownToAll(UUID uuid) {
        return peers.stream()
                .allMatch(peer -> peer.report
                        .flatMap(report -> report.directory().find(uuid))
                        .filter(listing -> !listing.removed())
                        .isPresent());
    }
}
