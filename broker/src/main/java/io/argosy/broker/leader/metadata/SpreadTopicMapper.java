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
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.PassedOnBy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has a topic pinned at a Kafka client's first use, which stores the provisional map of a spread one (ADR 126). The client can reach any broker group,
 * which asks that of partition 0. No future fails: a request that still finds no map gets a retriable error. Thread-safe.
 */
record SpreadTopicMapper(
        BrokerGroupCluster cluster,
        LeadershipView leadership,
        TopicCatalog topics,
        TopicPinner pinner,
        Function<ClusterView, TopicLocator> locators) {
    private static final Logger log = LoggerFactory.getLogger(SpreadTopicMapper.class);

    /** The client's retry maps the remaining topics. */
    private static final int TOPICS_PER_REQUEST_MAX = 100;

    /**
     * Pins the topics that only this broker group has, and then those of the others that are selected. The future completes once
     * the view shows the result.
     */
    CompletableFuture<?> pin(
            PassedOnBy client, List<String> names, Predicate<TopicLocation> selected, Executor executor) {
        return pinLocalTopics(client, names, executor)
                .thenComposeAsync(view -> pinThroughOwners(client, names, selected, view), executor);
    }

    /** Returns a future of the new view, which completes once the attempts have ended. */
    private CompletableFuture<ClusterView> pinLocalTopics(PassedOnBy client, List<String> names, Executor executor) {
        // Only a survey that begins after a topic's creation proves that no other broker group can pin its name.
        List<TopicView> existing =
                names.stream().flatMap(name -> topics.topic(name).stream()).toList();
        return cluster.announce()
                .thenComposeAsync(
                        view -> {
                            List<CompletableFuture<?>> attempts = new ArrayList<>();
                            for (TopicView topic : existing) {
                                if (mayPinAlone(view, topic)) {
                                    attempts.add(pinner.pin(client, topic));
                                }
                            }
                            return allOf(attempts).thenApply(done -> view);
                        },
                        executor);
    }

    private boolean mayPinAlone(ClusterView view, TopicView topic) {
        Optional<TopicView> current = topics.topic(topic.topicId()).filter(now -> !now.pinned());
        TopicLocation location = locators.apply(view).locate(topic.name());
        return current.isPresent()
                && location.hasLocalPart()
                && !location.isProvisional()
                && topic.missingHostText(host -> false).isEmpty()
                && cluster.ownUuid().filter(view::isKnownToAll).isPresent();
    }

    private CompletableFuture<?> pinThroughOwners(
            PassedOnBy client, List<String> names, Predicate<TopicLocation> selected, ClusterView view) {
        Map<String, List<String>> namesByOwner = new TreeMap<>();
        names.stream()
                .map(locators.apply(view)::locate)
                .filter(selected)
                .limit(TOPICS_PER_REQUEST_MAX)
                .forEach(location -> namesByOwner
                        .computeIfAbsent(location.owner(), owner -> new ArrayList<>())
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
        return pinLocalTopics(request.client(), request.topicsToMap(), Runnable::run)
                .thenCompose(view -> mapOwn(request.client(), request.topicsToMap(), view));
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
                    && location.owner().equals(locator.ownGroup())) {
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
