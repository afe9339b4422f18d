package io.argosy.broker.protocol.registration;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.consume.SharedSubscriptions;
import io.argosy.broker.leader.consume.SharedSubscriptions.Subscription;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ListRemovedSubscriptionsRequest;
import io.argosy.proto.v1.ListTopicUsesRequest;
import io.argosy.proto.v1.ListTopicUsesResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * Learns from the other broker groups which consumer groups read this broker group's topics, and which of their own topics have
 * undeletable messages (ADR 116). Thread-safe.
 */
public final class TopicUsesSync {

    /** Further unused copies wait for a later attempt. */
    private static final int REMOVAL_LOOKUPS_MAX = 2000;

    private final LeaderWiring leader;
    private final SharedSubscriptions subscriptions;
    private final BrokerGroupConnections connections;
    private final Executor workers;

    /** As last reported, by the name of the broker group. */
    private final Map<String, Set<String>> undeletableTopicsByPeer = new ConcurrentHashMap<>();

    public TopicUsesSync(LeaderWiring leader, BrokerGroupConnections connections) {
        this.leader = leader;
        this.subscriptions = leader.consumeService().sharedSubscriptions();
        this.connections = connections;
        this.workers = leader.consumeService().progress().context().workers();
    }

    /** Returns whether the peer's topic may have undeletable messages. Without a report, each topic that it may host does. */
    public boolean mayProtect(String peerName, String topic) {
        Set<String> undeletable = undeletableTopicsByPeer.get(peerName);
        return undeletable != null
                ? undeletable.contains(topic)
                : leader.brokerGroups()
                        .map(cluster -> cluster.view().mayHost(peerName, topic))
                        .orElse(true);
    }

    /** Implements {@link PeerSettingsCopier.Source}. */
    public CompletableFuture<Boolean> copyFromAll(List<Peer> peers) {
        undeletableTopicsByPeer.keySet().retainAll(leader.state().directory().peerNames());
        // A topic that is created during the attempt must not get the readers of a deleted topic with its name.
        Map<String, TopicView> topics = leader.state().topics().topicsMatching(any -> true).stream()
                .collect(Collectors.toMap(TopicView::name, topic -> topic, (first, second) -> second));
        CompletableFuture<Boolean> all = completedFuture(true);
        for (Peer peer : peers) {
            all = all.thenCombine(copyFrom(peer, topics), Boolean::logicalAnd);
        }
        return all;
    }

    private CompletableFuture<Boolean> copyFrom(Peer peer, Map<String, TopicView> topics) {
        return readPages(peer, "", new ArrayList<>())
                .thenComposeAsync(uses -> apply(peer, uses, topics), workers)
                .exceptionallyCompose(failure -> {
                    if (Status.fromThrowable(failure).getCode() != Status.Code.UNIMPLEMENTED) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    // The peer runs an earlier version, perhaps after a rollback.
                    undeletableTopicsByPeer.remove(peer.listing().name());
                    return completedFuture(true);
                });
    }

    private CompletableFuture<List<ListTopicUsesResponse.Topic>> readPages(
            Peer peer, String after, List<ListTopicUsesResponse.Topic> uses) {
        var request = ListTopicUsesRequest.newBuilder().setAfter(after).build();
        return connections
                .send(peer.address(), AdminGrpc.getListTopicUsesMethod(), request)
                .thenCompose(page -> {
                    uses.addAll(page.getTopicsList());
                    return page.getNext().isEmpty() ? completedFuture(uses) : readPages(peer, page.getNext(), uses);
                });
    }

    private CompletableFuture<Boolean> apply(
            Peer peer, List<ListTopicUsesResponse.Topic> uses, Map<String, TopicView> topics) {
        Set<String> undeletable = new HashSet<>();
        List<Subscription> listed = new ArrayList<>();
        List<Subscription> unlistedCopies = new ArrayList<>();
        for (ListTopicUsesResponse.Topic use : uses) {
            if (use.getUndeletable()) {
                undeletable.add(use.getName());
            }
            TopicView topic = topics.get(use.getName());
            if (topic != null) {
                Set<String> groups = new HashSet<>();
                for (ListTopicUsesResponse.Reader reader : use.getReadersList()) {
                    groups.add(reader.getGroup());
                    listed.add(new Subscription(
                            reader.getGroup(), topic, reader.getSinceMillis(), reader.getStartedAtLatest()));
                }
                unlistedCopies.addAll(subscriptions.unusedCopiesOf(topic, groups));
            }
        }
        undeletableTopicsByPeer.put(peer.listing().name(), undeletable);
        return subscriptions
                .copy(listed)
                .thenCombine(endRemovedCopies(peer, unlistedCopies), (copied, ended) -> copied);
    }

    /** A peer can also lack a subscription because it has not copied it yet, or because the consumer group has expired there. */
    private CompletableFuture<Void> endRemovedCopies(Peer peer, List<Subscription> unlistedCopies) {
        if (unlistedCopies.isEmpty()) {
            return completedFuture(null);
        }
        var request = ListRemovedSubscriptionsRequest.newBuilder();
        unlistedCopies.stream()
                .limit(REMOVAL_LOOKUPS_MAX)
                .forEach(copy -> request.addSubscriptionsBuilder()
                        .setGroup(copy.group())
                        .setTopic(copy.topic().name()));
        return connections
                .send(peer.address(), AdminGrpc.getListRemovedSubscriptionsMethod(), request.build())
                .thenCompose(response -> {
                    // One at a time, so that the last subscription of a consumer group is recognized.
                    CompletableFuture<Void> ended = completedFuture(null);
                    for (int i = 0; i < response.getRemovedMillisCount(); i++) {
                        Subscription copy = unlistedCopies.get(i);
                        long millis = response.getRemovedMillis(i);
                        if (millis != 0) {
                            ended = ended.thenComposeAsync(any -> subscriptions.onRemovedInPeer(copy, millis), workers);
                        }
                    }
                    return ended;
                });
    }
}
