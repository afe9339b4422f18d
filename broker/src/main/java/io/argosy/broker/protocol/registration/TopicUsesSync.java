package io.argosy.broker.protocol.registration;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ListTopicUsesRequest;
import io.argosy.proto.v1.ListTopicUsesResponse;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Learns from the other broker groups which consumer groups read each topic there, and which topics have undeletable messages (ADR 116).
 * It keeps each peer's last report in memory, and replicates only which {@code refuse} topics have a reader without progress here. Thread-safe.
 */
public final class TopicUsesSync {

    /** No user can have this name. A full table evicts records of their largest owner, so these displace none of a user. */
    private static final String OWNER = " peers";

    private final LeaderWiring leader;
    private final ConsumerMetadataReplicator records;
    private final BrokerGroupConnections connections;

    /** By the name of the broker group, and then by that of the topic. */
    private final Map<String, Map<String, ListTopicUsesResponse.Topic>> reports = new ConcurrentHashMap<>();

    public TopicUsesSync(LeaderWiring leader, BrokerGroupConnections connections) {
        this.leader = leader;
        this.records = leader.consumeService().metadataReplicator();
        this.connections = connections;
    }

    /** Returns whether the peer's topic may have undeletable messages. Without a report, each topic that it may host does. */
    public boolean mayProtect(String peerName, String topic) {
        Map<String, ListTopicUsesResponse.Topic> report = reports.get(peerName);
        if (report == null) {
            return leader.brokerGroups()
                    .map(cluster -> cluster.view().mayHost(peerName, topic))
                    .orElse(true);
        }
        ListTopicUsesResponse.Topic uses = report.get(topic);
        return uses != null && uses.getUndeletable();
    }

    /** Returns the sorted names of the consumer groups that read the topic in any peer. */
    public Set<String> readersOf(String topic) {
        Set<String> readers = new TreeSet<>();
        if (reports.isEmpty()) {
            return readers;
        }
        // A forgotten peer's report can outlast the last copy.
        for (String peerName : leader.state().directory().peerNames()) {
            ListTopicUsesResponse.Topic uses =
                    reports.getOrDefault(peerName, Map.of()).get(topic);
            if (uses != null) {
                readers.addAll(uses.getReadersList());
            }
        }
        return readers;
    }

    /** Implements {@link PeerSettingsCopier.Source}. */
    public CompletableFuture<Boolean> copyFromAll(List<Peer> peers) {
        reports.keySet().retainAll(leader.state().directory().peerNames());
        return CompletableFuture.allOf(peers.stream().map(this::copyFrom).toArray(CompletableFuture<?>[]::new))
                .thenApplyAsync(
                        done -> recordUnstartedReaders(),
                        leader.consumeService().progress().context().workers());
    }

    /** Returns whether an earlier report named a reader without progress here, and a peer has not reported to this process. */
    public boolean hasUnreportedReader(TopicView topic) {
        return !hasAllReports() && records.get(keyOf(topic)) != 0;
    }

    private boolean hasAllReports() {
        return reports.keySet().containsAll(leader.state().directory().peerNames());
    }

    private boolean recordUnstartedReaders() {
        boolean hasAllReports = hasAllReports();
        for (TopicView topic : leader.state().topics().topicsMatching(TopicView::rejectsWhenFull)) {
            if (!leader.backlogs().unstartedPeerReaders(topic).isEmpty()) {
                records.put(OWNER, keyOf(topic), 1);
            } else if (hasAllReports) {
                records.remove(keyOf(topic));
            }
        }
        return true;
    }

    private static UUID keyOf(TopicView topic) {
        return PerUserLruCache.key("unstarted peer reader", Integer.toString(topic.topicId()))
                .digest();
    }

    private CompletableFuture<Void> copyFrom(Peer peer) {
        String name = peer.listing().name();
        Map<String, ListTopicUsesResponse.Topic> report = new HashMap<>();
        return readPages(peer, "", report)
                .thenRun(() -> reports.put(name, report))
                .exceptionallyCompose(failure -> {
                    if (Status.fromThrowable(failure).getCode() != Status.Code.UNIMPLEMENTED) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    // The peer runs an earlier version, perhaps after a rollback.
                    reports.remove(name);
                    return completedFuture(null);
                });
    }

    private CompletableFuture<Void> readPages(
            Peer peer, String after, Map<String, ListTopicUsesResponse.Topic> report) {
        var request = ListTopicUsesRequest.newBuilder().setAfter(after).build();
        return connections
                .send(peer.address(), AdminGrpc.getListTopicUsesMethod(), request)
                .thenCompose(page -> {
                    page.getTopicsList().forEach(uses -> report.put(uses.getName(), uses));
                    return page.getNext().isEmpty() ? completedFuture(null) : readPages(peer, page.getNext(), report);
                });
    }
}
