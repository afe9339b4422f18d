package io.argosy.client.internal.queues;

import io.argosy.client.QueueRef;
import io.argosy.client.QueuesChanged;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.Callbacks;
import io.argosy.client.internal.ClientIdentity;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.Route;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subscriptions of a pull consumer, with one {@link SharedClaim} per topic and broker group. Thread-safe, but only
 * one thread may poll.
 */
@SuppressWarnings("FutureReturnValueIgnored") // whenComplete handles both outcomes.
public final class SharedTopics {

    private static final Logger log = LoggerFactory.getLogger(SharedTopics.class);

    /** The maximum time between polls, so that a stalled application cannot keep its queues forever. */
    static final Duration POLL_PAUSE_MAX = Duration.ofMinutes(5);

    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(3);

    private record Place(String topic, String brokerGroup) {}

    private final ClusterLink link;
    private final ClientIdentity identity;
    private final SharedClaim.Member member;
    private final SharedOffsets offsets;
    private final QueuesChanged listener;
    private final QueueReader reader;
    private final Consumer<String> joined;
    private final Consumer<Route> routes = this::follow;

    private final Set<String> topics = ConcurrentHashMap.newKeySet();
    private final Map<Place, SharedClaim> claims = new ConcurrentHashMap<>();
    /** The first offset per queue of the last poll's messages, which are not yet known to be processed. */
    private final Map<QueueRef, Long> unfinished = new ConcurrentHashMap<>();

    private final AtomicBoolean changed = new AtomicBoolean();
    private volatile boolean polling;
    private volatile long polledNanos;

    /**
     * Creates an empty set of subscriptions.
     *
     * @param joined called with each broker group that may assign queues to this consumer
     */
    public SharedTopics(
            ClusterLink link,
            ClientIdentity identity,
            SharedClaim.Member member,
            SharedOffsets offsets,
            QueuesChanged listener,
            QueueReader reader,
            Consumer<String> joined) {
        this.link = link;
        this.identity = identity;
        this.member = member;
        this.offsets = offsets;
        this.listener = listener;
        this.reader = reader;
        this.joined = joined;
        this.polledNanos = link.nanoTime();
        link.onRoute(routes);
    }

    public Set<String> topics() {
        return topics;
    }

    /** Throws an {@link IllegalStateException} if the topic is subscribed, so that the cluster assigns its queues. */
    public void requireOwn(String topic) {
        if (topics.contains(topic)) {
            throw new IllegalStateException("topic " + topic + " is subscribed: the cluster assigns its queues");
        }
    }

    /**
     * Subscribes to a topic. Fails if it is unknown or a server rejects; unreachable broker groups are joined later.
     */
    public CompletableFuture<Void> subscribe(String topic) {
        if (!topics.add(topic)) {
            return CompletableFuture.allOf();
        }
        polledNanos = link.nanoTime();
        CompletableFuture<Void> subscribed = link.route(topic, link.settings().requestTimeout())
                .thenCompose(route -> CompletableFuture.allOf(
                        claim(route).stream().map(SharedClaim::begin).toArray(CompletableFuture<?>[]::new)));
        return subscribed.whenComplete((done, failure) -> {
            if (failure != null) {
                // The application has not been notified of any queue yet.
                drop(topic).forEach(claim -> claim.leave(false));
            }
        });
    }

    /** Creates and returns the assignments for the route's broker groups that have none yet. */
    private List<SharedClaim> claim(Route route) {
        List<SharedClaim> added = new ArrayList<>();
        for (String brokerGroup : route.groups()) {
            SharedClaim claim =
                    new SharedClaim(link, identity, member, route.topic(), brokerGroup, offsets, new Claimed());
            if (claims.putIfAbsent(new Place(route.topic(), brokerGroup), claim) == null) {
                joined.accept(brokerGroup);
                added.add(claim);
            }
        }
        return added;
    }

    /** Joins the broker groups in which a subscribed topic has gained queues. */
    private void follow(Route route) {
        boolean begun = claims.keySet().stream().anyMatch(place -> place.topic.equals(route.topic()));
        if (begun && topics.contains(route.topic())) {
            claim(route)
                    .forEach(claim -> claim.begin().whenComplete((done, failure) -> {
                        if (failure != null) {
                            log.warn(
                                    "topic {} is not shared everywhere reason={}", route.topic(), failure.getMessage());
                        }
                    }));
        }
    }

    // --- Called on the polling thread.

    /** Starts a poll. The messages that earlier polls returned now count as processed. */
    public void pollBegins() {
        unfinished.clear();
        polling = true;
        claims.values().forEach(SharedClaim::checkLease);
    }

    /** Records the messages that the application is about to process. */
    public void returned(List<ReceivedMessage> messages) {
        if (!topics.isEmpty()) {
            messages.forEach(message -> unfinished.putIfAbsent(message.queue(), message.queueOffset()));
        }
    }

    /** Records that the application has committed all polled messages. */
    public void committed() {
        unfinished.clear();
    }

    public void pollEnds() {
        polledNanos = link.nanoTime();
        polling = false;
    }

    /** Returns whether {@link #handOver} has work to do. */
    public boolean hasChanged() {
        return changed.get();
    }

    /**
     * Calls the rebalance listener and releases the revoked queues. Must not be called with the consumer's lock held.
     *
     * @throws CallFailure if a server rejected the assignment request
     */
    public void handOver() {
        if (!changed.getAndSet(false)) {
            return;
        }
        Collection<SharedClaim> all = claims.values();
        boolean finished = false;
        try {
            tellRevoked(all);
            finished = true;
        } finally {
            for (SharedClaim claim : all) {
                claim.putDown(finished);
            }
            if (!finished) {
                changed.set(true); // The remaining changes must still be reported.
            }
        }
        Set<QueueRef> arrived = new HashSet<>();
        all.forEach(claim -> arrived.addAll(claim.arrived()));
        if (!arrived.isEmpty()) {
            listener.assigned(Set.copyOf(arrived));
        }
        for (SharedClaim claim : all) {
            Optional<CallFailure> problem = claim.problem();
            if (problem.isPresent()) {
                changed.set(true); // Other assignments may have failed too.
                throw problem.get();
            }
        }
    }

    private void tellRevoked(Collection<SharedClaim> from) {
        Set<QueueRef> leaving = new HashSet<>();
        from.forEach(claim -> leaving.addAll(claim.leaving()));
        if (!leaving.isEmpty()) {
            listener.revoked(Set.copyOf(leaving));
        }
    }

    public void unsubscribe(String topic) {
        leave(drop(topic));
    }

    public void close() {
        link.removeRouteListener(routes);
        List<SharedClaim> all = new ArrayList<>();
        List.copyOf(topics).forEach(topic -> all.addAll(drop(topic)));
        leave(all);
    }

    /** Removes the topic, and returns its assignments, which stay active until they have left the group. */
    private List<SharedClaim> drop(String topic) {
        topics.remove(topic);
        List<SharedClaim> dropped = new ArrayList<>();
        claims.forEach((place, claim) -> {
            if (place.topic.equals(topic) && claims.remove(place, claim)) {
                dropped.add(claim);
            }
        });
        return dropped;
    }

    private void leave(List<SharedClaim> going) {
        if (going.isEmpty()) {
            return;
        }
        going.forEach(SharedClaim::go);
        boolean finished = false;
        try {
            tellRevoked(going);
            finished = true;
        } finally {
            boolean read = finished;
            CompletableFuture<?>[] left =
                    going.stream().map(claim -> claim.leave(read)).toArray(CompletableFuture<?>[]::new);
            if (!Callbacks.awaitEnd(CompletableFuture.allOf(left), CLOSE_PATIENCE)) {
                log.warn(
                        "the leave request did not reach the cluster in time, so queues are reassigned later member={}",
                        member.member());
            }
        }
    }

    private final class Claimed implements SharedClaim.Reading {

        @Override
        public void begin(QueueRef queue, long offset) {
            reader.begin(queue, offset);
        }

        @Override
        public OptionalLong end(QueueRef queue) {
            OptionalLong end = reader.end(queue);
            Long first = unfinished.get(queue);
            return first == null || end.isEmpty() ? end : OptionalLong.of(Math.min(first, end.getAsLong()));
        }

        @Override
        public void changed() {
            changed.set(true);
            reader.wake();
        }

        @Override
        public boolean isPolled() {
            return polling || link.nanoTime() - polledNanos < POLL_PAUSE_MAX.toNanos();
        }
    }
}
