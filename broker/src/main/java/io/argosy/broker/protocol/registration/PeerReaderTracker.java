package io.argosy.broker.protocol.registration;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.retention.PeerReaders;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.ListTopicUsesResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Derives the {@link PeerReaders} from the peers' reports. It replicates each topic's need, because a peer can be down when the leader
 * changes. Thread-safe.
 */
final class PeerReaderTracker implements PeerReaders {

    /** No user can have this name. A full table evicts records of their largest owner, so these displace none of a user. */
    private static final String OWNER = " peers";

    private record Subscription(String group, int topicId) {}

    private final LeaderWiring leader;
    private final ConsumerMetadataReplicator records;
    private final PeerReports reports;
    private volatile Set<Subscription> unstartedAtLastCopy = Set.of();

    /** @param reports updated by the caller */
    PeerReaderTracker(LeaderWiring leader, PeerReports reports) {
        this.leader = leader;
        this.records = leader.consumeService().metadataReplicator();
        this.reports = reports;
    }

    @Override
    public Readers of(TopicView topic) {
        if (topic.isDeleted()) {
            // No peer reports a deleted topic, but its readers return with it.
            return records.get(keyOf(topic)) == 0 ? Readers.NONE : new Readers(Need.LOSS_COUNT, List.of());
        }
        Set<String> names = new TreeSet<>();
        boolean hasExpired = false;
        boolean lacksReport = false;
        for (String peerName : leader.state().directory().peerNames()) {
            Map<String, ListTopicUsesResponse.Topic> report = reports.get(peerName);
            lacksReport |= report == null;
            ListTopicUsesResponse.Topic uses = report == null ? null : report.get(topic.name());
            if (uses != null) {
                names.addAll(unstarted(uses.getReadersList(), topic));
                hasExpired |= !unstarted(uses.getExpiredReadersList(), topic).isEmpty();
            }
        }
        Need reported = !names.isEmpty() ? Need.MESSAGES : hasExpired ? Need.LOSS_COUNT : Need.NOTHING;
        long stored = lacksReport ? records.get(keyOf(topic)) : 0;
        return new Readers(Need.ofCode(Math.max(reported.code(), stored)), List.copyOf(names));
    }

    private List<String> unstarted(List<String> groups, TopicView topic) {
        return groups.stream()
                .filter(group -> !leader.state().consumerGroups().hasProgress(group, topic.topicId()))
                .toList();
    }

    /** Call it after the peers have reported, from one thread at a time. */
    void onReported(List<Peer> peers) {
        Set<Subscription> unstartedNow = new HashSet<>();
        Set<Integer> recordedTopicIds = new HashSet<>();
        for (Peer peer : peers) {
            boolean isDraining =
                    peer.report().filter(report -> report.group().draining()).isPresent();
            Map<String, ListTopicUsesResponse.Topic> usesByTopic =
                    reports.get(peer.listing().name());
            if (usesByTopic == null) {
                continue;
            }
            for (ListTopicUsesResponse.Topic uses : usesByTopic.values()) {
                Optional<TopicView> topic = leader.state().topics().topic(uses.getName());
                if (topic.isEmpty()) {
                    continue;
                }
                if (recordedTopicIds.add(topic.get().topicId())) {
                    records.put(
                            OWNER, keyOf(topic.get()), of(topic.get()).need().code());
                }
                for (String group : unstarted(uses.getReadersList(), topic.get())) {
                    var subscription = new Subscription(group, topic.get().topicId());
                    unstartedNow.add(subscription);
                    // The removal of the peer would end the subscription. A single report can have overtaken its
                    // deletion.
                    if (isDraining && unstartedAtLastCopy.contains(subscription)) {
                        leader.consumeService().progress().adoptSubscription(group, subscription.topicId);
                    }
                }
            }
        }
        unstartedAtLastCopy = unstartedNow;
    }

    private static UUID keyOf(TopicView topic) {
        return PerUserLruCache.key("unstarted peer reader", Integer.toString(topic.topicId()))
                .digest();
    }
}
