package io.argosy.broker.leader.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.wire.route.PartitionMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Locates the topic "t" from a broker group that has no part of it. A map is written with one letter per partition. */
final class TopicLocatorTest {
    private static final UUID OLD = ClusterMetadataApi.topicUuid(new UUID('a', 0), 1);
    private static final UUID NEW = new UUID(7, 7);

    @Test
    void unknownOwnerCostsOnlyItsOwnPartitions() {
        TopicLocation location = locate(part("b", OLD, "abab", 4));

        assertThat(location.partitionCount(true)).hasValue(4);
        assertThat(hostsOf(location)).isEqualTo("?b?b");
        assertThat(location.errorOf(1)).isEmpty();
        assertThat(location.errorOf(2).map(BrokerError::code)).contains(ErrorCode.HA_NOT_AVAILABLE);
    }

    @Test
    void countNeverFallsWhileTheOwnerIsDown() {
        Peer pending = part("b", OLD, "abcabc", 3);
        Peer owner = part("a", OLD, "abcabc", 3);

        assertThat(locate(owner, pending).partitionCount(true)).hasValue(3);
        assertThat(locate(down(owner), pending).partitionCount(true)).isEmpty();
        assertThat(locate(pending, part("c", OLD, "abc", 3)).partitionCount(true))
                .hasValue(3);
        assertThat(locate(pending, down(part("c", OLD, "abc", 3))).partitionCount(true))
                .isEmpty();
        assertThat(locate(pending, down(part("c", OLD, "abcabc", 6))).partitionCount(true))
                .hasValue(6);
    }

    @Test
    void topicThatIsBeingCreatedIsNotServed() {
        assertThat(locate(part("a", NEW, "ab", 0)).isServed()).isFalse();
        assertThat(locate(part("b", NEW, "ab", 0), part("a", NEW, "ab", 2)).isServed())
                .isTrue();
        assertThat(locate(part("a", NEW, "ab", 0)).partitionCount(true)).isEmpty();
    }

    @Test
    void restoredPartServesOnlyThePartitionsThatItHas() {
        assertThat(hostsOf(locate(part("a", OLD, "ab", 2), part("b", OLD, "abab", 4))))
                .isEqualTo("ab?b");
    }

    @Test
    void restoredBrokerGroupPrecedesItsPredecessor() {
        Peer restored = part("a", OLD, "ab", 2);

        assertThat(locate(down(restored), restored).partOf(0).flatMap(Part::peer))
                .contains(restored);
    }

    @Test
    void longerPartThatMissedADeletionIsIgnored() {
        TopicLocation location = locate(part("a", NEW, "ab", 2), part("b", OLD, "abab", 4));

        assertThat(location.topicUuid()).contains(NEW);
        assertThat(hostsOf(location)).isEqualTo("a?");
    }

    @Test
    void twoOwnersAreNoFatalError() {
        assertThat(locate(part("a", OLD, "ab", 2), part("b", NEW, "ba", 2))
                        .error()
                        .map(BrokerError::code))
                .contains(ErrorCode.HA_NOT_AVAILABLE);
    }

    @Test
    void outdatedReportOfAPinMatchesItsMap() {
        Peer owner = peer("a", new HostedTopic(1, 2, true, Optional.empty()));

        assertThat(hostsOf(locate(down(owner), part("b", OLD, "aab", 3)))).isEqualTo("aab");
    }

    private static TopicLocation locate(Peer... peers) {
        var view = new ClusterView(BrokerGroupDirectory.EMPTY, List.of(peers));
        return new TopicLocator(
                        "own",
                        Optional.empty(),
                        new TopicTable(new InMemoryStateStore()),
                        Feature.LEVEL_SUPPORTED,
                        view)
                .locate("t");
    }

    private static String hostsOf(TopicLocation location) {
        return IntStream.range(0, location.partitionCount(true).orElseThrow())
                .mapToObj(index -> location.partOf(index).map(Part::brokerGroup).orElse("?"))
                .collect(Collectors.joining());
    }

    private static Peer part(String group, UUID uuid, String groups, int visibleCount) {
        var all = PartitionMap.of(
                uuid, groups.chars().mapToObj(Character::toString).toList());
        var map = new PartitionMap(
                all.toProto().toBuilder().setVisibleCount(visibleCount).build());
        return peer(group, new HostedTopic(1, map.partitionsOf(group).size(), true, Optional.of(map)));
    }

    private static Peer peer(String group, HostedTopic topic) {
        var listing = new Listing(new UUID(group.charAt(0), 0), group, 1, false, 0, List.of());
        return new Peer(listing, true, "", Optional.empty(), Map.of("t", topic));
    }

    private static Peer down(Peer peer) {
        return new Peer(peer.listing(), false, "", peer.report(), peer.topics());
    }
}
