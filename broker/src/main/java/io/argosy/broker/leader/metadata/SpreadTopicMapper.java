package io.argosy.broker.leader.metadata;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.leader.cluster.TopicLocator;
import io.argosy.broker.leader.cluster.TopicPreparation;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.PassedOnBy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the provisional map of a spread topic stored at a Kafka client's first use (ADR 126). The client can reach any broker group,
 * which asks that of partition 0. No future fails: a request that still finds no map gets a retriable error. Thread-safe.
 */
record SpreadTopicMapper(
        BrokerGroupCluster cluster,
        LeadershipView leadership,
        TopicPinner pinner,
        Function<ClusterView, TopicLocator> locators) {
    private static final Logger log = LoggerFactory.getLogger(SpreadTopicMapper.class);

    /** The client's retry maps the remaining topics. */
    private static final int TOPICS_PER_REQUEST_MAX = 100;

    /** Maps those of the topics that are provisional in the view. The future completes once the next view shows the result. */
    CompletableFuture<?> map(PassedOnBy client, List<String> names, ClusterView view) {
        Map<String, List<String>> namesByOwner = new TreeMap<>();
        names.stream()
                .map(locators.apply(view)::locate)
                .filter(TopicLocation::isProvisional)
                .limit(TOPICS_PER_REQUEST_MAX)
                .forEach(location -> namesByOwner
                        .computeIfAbsent(location.map().orElseThrow().owner(), owner -> new ArrayList<>())
                        .add(location.name()));
        if (namesByOwner.isEmpty()) {
            return completedFuture(null);
        }
        List<CompletableFuture<?>> attempts = new ArrayList<>();
        attempts.add(mapOwn(client, names, view));
        for (Peer peer : view.peers()) {
            List<String> owned = namesByOwner.get(peer.listing().name());
            if (owned != null) {
                attempts.add(ask(peer, owned, client));
            }
        }
        return allOf(attempts).thenCompose(done -> cluster.survey());
    }

    /** Lets the other hosts of unpinned topics survey, because each translates partitions with its own view. */
    CompletableFuture<?> refreshHosts(List<String> names, ClusterView view) {
        TopicLocator locator = locators.apply(view);
        if (!locator.mapsOnFirstUse()) {
            return completedFuture(null);
        }
        Map<String, Peer> hosts = new TreeMap<>();
        for (String name : names) {
            TopicLocation location = locator.locate(name);
            if (!location.isPinned()) {
                for (Part part : location.parts()) {
                    part.peer().ifPresent(peer -> hosts.put(part.brokerGroup(), peer));
                }
            }
        }
        List<CompletableFuture<?>> surveys = new ArrayList<>();
        hosts.values().forEach(host -> surveys.add(ask(host, List.of(), PassedOnBy.getDefaultInstance())));
        return allOf(surveys);
    }

    /** Responds to another broker group. This future does fail unless this replica leads the addressed one. */
    CompletableFuture<Void> serve(TopicPreparation request) {
        if (!leadership.view().isLeader() || !cluster.ownUuid().equals(Optional.of(request.target()))) {
            return CompletableFuture.failedFuture(
                    BrokerError.retryLater("this replica does not serve the addressed broker group"));
        }
        return cluster.announce().thenCompose(view -> mapOwn(request.client(), request.topicsToMap(), view));
    }

    private CompletableFuture<Void> mapOwn(PassedOnBy client, List<String> names, ClusterView view) {
        TopicLocator locator = locators.apply(view);
        List<CompletableFuture<?>> attempts = new ArrayList<>();
        for (String name : names) {
            TopicLocation location = locator.locate(name);
            TopicView topic = locator.topics().topic(name).orElse(null);
            if (topic != null
                    && attempts.size() < TOPICS_PER_REQUEST_MAX
                    && location.isProvisional()
                    && location.map().orElseThrow().owner().equals(locator.ownGroup())) {
                attempts.add(pinner.map(client, topic, () -> cluster.maps().pin(topic)));
            }
        }
        return allOf(attempts);
    }

    private CompletableFuture<?> ask(Peer peer, List<String> topicsToMap, PassedOnBy client) {
        var request = new TopicPreparation(peer.listing().uuid(), topicsToMap, client);
        return cluster.network().prepareTopics(peer.address(), request).exceptionally(failure -> {
            log.debug(
                    "a broker group has not prepared topics group={}",
                    peer.listing().name(),
                    failure);
            return null;
        });
    }

    private static CompletableFuture<Void> allOf(List<CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new));
    }
}
