package io.argosy.broker.leader.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.wire.route.PartitionMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides which of the topics of one name Kafka clients use, from this broker group's topics and a view of the others.
 *
 * @param featureLevel that of this broker group
 */
public record TopicLocator(
        String ownGroup, Optional<UUID> ownUuid, TopicCatalog topics, int featureLevel, ClusterView view) {

    /** Returns the ID by which Kafka clients know a broker group's topic. */
    public static Optional<UUID> uuidOf(Optional<UUID> brokerGroup, HostedTopic topic) {
        return topic.partitionMap()
                .map(PartitionMap::topicUuid)
                .or(() -> brokerGroup.map(group -> ClusterMetadataApi.topicUuid(group, topic.topicId())));
    }

    /** Pins with one topic UUID decide. Without a pin, all broker groups must have responded, because any of them could hold it. */
    public TopicLocation locate(String name) {
        List<Part> copies = copiesOf(name);
        List<Part> pins = copies.stream().filter(copy -> copy.topic().pinned()).toList();
        List<Part> served = isOneTopic(pins)
                ? pins
                : pins.stream().filter(pin -> !isDisowned(pin, pins)).toList();
        if (isOneTopic(served)) {
            TopicLocation location = TopicLocation.of(name, served);
            return location.isServed() ? location : whileMapIsStored(location, copies);
        }
        Optional<BrokerError> outage = pins.isEmpty()
                ? view.unavailable()
                : ClusterView.unavailable(
                        pins.stream().flatMap(pin -> pin.peer().stream()).toList());
        if (outage.isPresent()) {
            return TopicLocation.failed(name, outage.get());
        }
        if (copies.size() <= 1) {
            return TopicLocation.of(name, copies);
        }
        // Reports from before and after a re-creation also differ, so maps never cause a fatal error.
        // Neither do those of a broker group and its replacement.
        if (copies.stream().map(Part::brokerGroup).distinct().count() < copies.size()
                || pins.stream().anyMatch(pin -> pin.topic().partitionMap().isPresent())) {
            return TopicLocation.failed(
                    name,
                    new BrokerError(
                            ErrorCode.HA_NOT_AVAILABLE,
                            "the broker groups have different topics named " + name
                                    + "; if this persists, run: argosy cluster status"));
        }
        return pins.isEmpty()
                ? locateSpread(name, copies)
                : unusable(name, "more than one of them has pinned it; run: argosy cluster status");
    }

    private TopicLocation locateSpread(String name, List<Part> copies) {
        Optional<String> obstacle = ProvisionalMap.obstacle(copies);
        if (obstacle.isPresent()) {
            return unusable(name, obstacle.get());
        }
        if (!mapsOnFirstUse()) {
            return unusable(
                    name,
                    "not all broker groups have feature level " + Feature.FIRST_USE_MAPS.level()
                            + "; finish the upgrade, or run 'argosy topic alter --pin'");
        }
        return ProvisionalMap.locationOf(name, copies);
    }

    /** Clients have seen the provisional map, so its partitions must not disappear while the parts store it. */
    private TopicLocation whileMapIsStored(TopicLocation stored, List<Part> copies) {
        if (copies.size() > 1 && view.unavailable().isEmpty()) {
            TopicLocation provisional = locateSpread(stored.name(), copies);
            if (provisional.topicUuid().equals(stored.topicUuid())) {
                return provisional;
            }
        }
        return stored;
    }

    private static TopicLocation unusable(String name, String reason) {
        return TopicLocation.failed(
                name,
                new BrokerError(
                        ErrorCode.ILLEGAL_TOPIC,
                        "Kafka clients cannot use topic " + name + ", because it spans several broker groups and "
                                + reason));
    }

    /** Returns whether all broker groups understand provisional maps. */
    public boolean mapsOnFirstUse() {
        int needed = Feature.FIRST_USE_MAPS.level();
        return featureLevel >= needed
                && view.peers().stream()
                        .flatMap(peer -> peer.report().stream())
                        .allMatch(report -> report.featureLevel() >= needed);
    }

    /** A restored broker group has the name of its unresponsive predecessor, and must precede it. */
    private List<Part> copiesOf(String name) {
        List<Part> copies = new ArrayList<>();
        topics.topic(name)
                .map(HostedTopic::of)
                .ifPresent(topic -> copies.add(new Part(ownGroup, ownUuid, Optional.empty(), topic)));
        for (Peer peer : view.peers()) {
            HostedTopic topic = peer.topics().get(name);
            if (topic != null) {
                copies.add(new Part(
                        peer.listing().name(), Optional.of(peer.listing().uuid()), Optional.of(peer), topic));
            }
        }
        copies.sort(
                Comparator.comparing(copy -> !copy.peer().map(Peer::responsive).orElse(true)));
        return copies;
    }

    private static boolean isOneTopic(List<Part> parts) {
        return !parts.isEmpty()
                && parts.stream()
                        .allMatch(part -> part.topicUuid().equals(parts.get(0).topicUuid()));
    }

    /** Returns whether the part's owner has responded without the topic, as it does if the part has missed a deletion. */
    private boolean isDisowned(Part part, List<Part> pins) {
        String owner = part.topic().partitionMap().map(PartitionMap::owner).orElse(part.brokerGroup());
        return (owner.equals(ownGroup)
                        || view.peers().stream()
                                .anyMatch(peer -> peer.responsive()
                                        && peer.listing().name().equals(owner)))
                && pins.stream()
                        .noneMatch(pin -> pin.brokerGroup().equals(owner)
                                && pin.topicUuid().equals(part.topicUuid()));
    }

    /** Returns the partitions that this broker group serves. */
    public LocalPartitions localPartitions(String name) {
        if (!view.peers().isEmpty()) {
            TopicLocation location = locate(name);
            if (location.isProvisional()) {
                return LocalPartitions.of(ownGroup, location.map().orElseThrow());
            }
            if (location.isPinned() && !location.hasLocalPart()) {
                return LocalPartitions.NONE;
            }
        }
        return topics.topic(name)
                .map(topic -> LocalPartitions.of(ownGroup, topic))
                .orElse(LocalPartitions.ALL);
    }

    /** Like {@link #localPartitions}, for requests that do not pin. They must not guess the numbers of a topic that may be spread. */
    public LocalPartitions partitionsForLookups(String name) {
        boolean isUnpinned = topics.topic(name).filter(topic -> !topic.pinned()).isPresent();
        return isUnpinned && locate(name).error().isPresent() ? LocalPartitions.NONE : localPartitions(name);
    }
}
