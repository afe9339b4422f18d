package io.argosy.broker.leader.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** An immutable view of the other broker groups. It decides which broker group serves a topic to Kafka clients. */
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

        public BrokerError unavailable() {
            return new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE,
                    "broker group " + listing.name()
                            + " does not respond on its admin ports, or is below feature level "
                            + Feature.KAFKA_BROKER_GROUPS.level()
                            + ". If it is permanently lost, run: argosy broker-group forget " + listing.name());
        }
    }

    /** With neither a peer nor an error, the topic is hosted on this broker group, or exists nowhere. */
    public record Location(Optional<Peer> peer, Optional<BrokerError> error, boolean pinned) {

        public static Location failed(BrokerError error) {
            return new Location(Optional.empty(), Optional.of(error), false);
        }

        public boolean isLocal() {
            return peer.isEmpty() && error.isEmpty();
        }
    }

    /** Returns an error if a broker group is unresponsive. */
    public Optional<BrokerError> unavailable() {
        return unavailable(peers);
    }

    private static Optional<BrokerError> unavailable(List<Peer> peers) {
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

    /**
     * A single pin decides. Without a pin, all broker groups must have responded, because any of them could hold it.
     *
     * @param local this broker group's topic of that name
     */
    public Location locate(String name, Optional<TopicView> local) {
        List<Peer> copies =
                peers.stream().filter(peer -> peer.topics.containsKey(name)).toList();
        List<Peer> pins = copies.stream()
                .filter(peer -> Objects.requireNonNull(peer.topics.get(name)).pinned())
                .toList();
        int pinCount = pins.size() + (local.filter(TopicView::pinned).isPresent() ? 1 : 0);
        if (pinCount == 1) {
            return new Location(pins.stream().findFirst(), Optional.empty(), true);
        }
        Optional<BrokerError> error = unavailable(pinCount == 0 ? peers : pins);
        if (error.isEmpty() && copies.size() + (local.isPresent() ? 1 : 0) > 1) {
            error = Optional.of(new BrokerError(
                    ErrorCode.ILLEGAL_TOPIC,
                    "topic " + name + " spans several broker groups, which each number their queues from 0; use a"
                            + " topic that is hosted on one broker group"));
        }
        return new Location(
                error.isPresent() ? Optional.empty() : copies.stream().findFirst(), error, false);
    }
}
