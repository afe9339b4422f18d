package io.argosy.client.internal.queues;

import com.google.protobuf.ByteString;
import io.argosy.client.QueueRef;
import io.argosy.client.RebalanceListener;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.TopicRoute;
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
 * The subscriptions of a pull consumer, with one {@link QueueAssignmentPoller} per topic and broker group. Thread-safe, but only
 * one thread may poll.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class TopicSubscriptions {

    private static final Logger log = LoggerFactory.getLogger(TopicSubscriptions.class);

    /** The maximum time between polls, so that a stalled application cannot keep its queues forever. */
    static final Duration POLL_INTERVAL_MAX = Duration.ofMinutes(5);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

    private record AssignmentKey(String topic, String brokerGroup) {}

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final QueueAssignmentPoller.Member member;
    private final OffsetClient offsets;
    private final RebalanceListener listener;
    private final PullQueuePrefetcher prefetcher;
    private final Consumer<String> onJoined;
    private final Consumer<TopicRoute> routeListener = this::applyRoute;

    private final Set<String> topics = ConcurrentHashMap.newKeySet();
    private final Map<AssignmentKey, QueueAssignmentPoller> pollers = new ConcurrentHashMap<>();

    /** The pollers of ended subscriptions, until they leave. The rebalance listener may still commit their queues. */
    private final Map<AssignmentKey, QueueAssignmentPoller> leavingPollers = new ConcurrentHashMap<>();
    /** The first offset that the last poll returned from each queue. Those messages may not be processed yet. */
    private final Map<QueueRef, Long> firstUnprocessedOffsets = new ConcurrentHashMap<>();

    private final AtomicBoolean assignmentChanged = new AtomicBoolean();
    private volatile boolean polling;
    private volatile long lastPollNanos;

    /**
     * Creates an empty set of subscriptions.
     *
     * @param onJoined called with each broker group that may assign queues to this consumer
     */
    public TopicSubscriptions(
            ClusterLink link,
            RequestHeaderSigner signer,
            QueueAssignmentPoller.Member member,
            OffsetClient offsets,
            RebalanceListener listener,
            PullQueuePrefetcher prefetcher,
            Consumer<String> onJoined) {
        this.link = link;
        this.signer = signer;
        this.member = member;
        this.offsets = offsets;
        this.listener = listener;
        this.prefetcher = prefetcher;
        this.onJoined = onJoined;
        this.lastPollNanos = link.nanoTime();
        link.addRouteListener(routeListener);
    }

    public Set<String> topics() {
        return topics;
    }

    /**
     * Throws an {@link IllegalStateException} if the consumer has subscribed to the topic. The cluster assigns the
     * queues of a subscribed topic, so the application may not assign them itself.
     */
    public void requireUnsubscribed(String topic) {
        if (topics.contains(topic)) {
            throw new IllegalStateException("topic " + topic + " is subscribed: the cluster assigns its queues");
        }
    }

    /**
     * Subscribes to a topic. The future fails if the topic is unknown or a server rejects the request. A broker group
     * that is unreachable does not fail it, and is retried later.
     */
    public CompletableFuture<Void> subscribe(String topic) {
        if (!topics.add(topic)) {
            return CompletableFuture.allOf();
        }
        lastPollNanos = link.nanoTime();
        CompletableFuture<Void> subscribed = link.route(topic)
                .thenCompose(route -> CompletableFuture.allOf(createPollers(route).stream()
                        .map(QueueAssignmentPoller::start)
                        .toArray(CompletableFuture<?>[]::new)));
        return subscribed.whenComplete((done, failure) -> {
            if (failure != null) {
                // The application has not been given any queue of this topic yet, so there is no offset to commit.
                removeSubscription(topic).forEach(claim -> leave(claim, false));
            }
        });
    }

    /** Creates and returns a poller for each broker group in the route that has none yet. */
    private List<QueueAssignmentPoller> createPollers(TopicRoute route) {
        List<QueueAssignmentPoller> added = new ArrayList<>();
        for (String brokerGroup : route.brokerGroups()) {
            QueueAssignmentPoller claim = new QueueAssignmentPoller(
                    link, signer, member, route.topic(), brokerGroup, offsets, new ReaderAdapter());
            if (pollers.putIfAbsent(new AssignmentKey(route.topic(), brokerGroup), claim) == null) {
                onJoined.accept(brokerGroup);
                added.add(claim);
            }
        }
        return added;
    }

    /** Starts requesting assignments from the broker groups that are new in a subscribed topic's route. */
    private void applyRoute(TopicRoute route) {
        boolean begun = pollers.keySet().stream().anyMatch(place -> place.topic.equals(route.topic()));
        if (begun && topics.contains(route.topic())) {
            createPollers(route)
                    .forEach(claim -> claim.start().whenComplete((done, failure) -> {
                        if (failure != null) {
                            log.warn(
                                    "topic {} is not shared everywhere reason={}", route.topic(), failure.getMessage());
                        }
                    }));
        }
    }

    // --- Methods called on the application thread that polls the consumer.

    /** From now on, the messages of earlier polls count as processed. */
    public void onPollStarted() {
        firstUnprocessedOffsets.clear();
        polling = true;
        pollers.values().forEach(QueueAssignmentPoller::checkLease);
    }

    /** Records the messages that the application is about to process. */
    public void onPolled(List<ReceivedMessage> messages) {
        if (!topics.isEmpty()) {
            messages.forEach(message -> firstUnprocessedOffsets.putIfAbsent(message.queue(), message.queueOffset()));
        }
    }

    /** Commits an offset. The queue of a subscribed topic is committed only while this consumer owns it. */
    public CompletableFuture<?> commit(QueueRef queue, long offset, ByteString groupUuid) {
        AssignmentKey key = new AssignmentKey(queue.topic(), queue.group());
        QueueAssignmentPoller poller = pollers.getOrDefault(key, leavingPollers.get(key));
        return poller == null
                ? offsets.commit(queue, offset, groupUuid, offsets.defaultTimeout(), () -> false)
                : poller.commitWhileOwned(queue, offset, groupUuid, offsets.defaultTimeout());
    }

    /** Records that the application has committed all polled messages. */
    public void onCommitted() {
        firstUnprocessedOffsets.clear();
    }

    public void onPollFinished() {
        lastPollNanos = link.nanoTime();
        polling = false;
    }

    /** Returns whether a queue assignment has changed or failed, so that {@link #rebalance} must be called. */
    public boolean needsRebalance() {
        return assignmentChanged.get();
    }

    /**
     * Calls the rebalance listener and releases the revoked queues. Must not be called with the consumer's lock held.
     *
     * @throws CallFailure if a server rejected the assignment request
     */
    public void rebalance() {
        if (!assignmentChanged.getAndSet(false)) {
            return;
        }
        Collection<QueueAssignmentPoller> all = pollers.values();
        boolean finished = false;
        try {
            notifyRevoked(all);
            finished = true;
        } finally {
            for (QueueAssignmentPoller claim : all) {
                claim.releaseRevokedQueues(finished);
            }
            if (!finished) {
                assignmentChanged.set(true); // The next poll must report the remaining assignment changes.
            }
        }
        Set<QueueRef> arrived = new HashSet<>();
        all.forEach(claim -> arrived.addAll(claim.takeNewlyAssignedQueues()));
        if (!arrived.isEmpty()) {
            listener.assigned(Set.copyOf(arrived));
        }
        for (QueueAssignmentPoller claim : all) {
            Optional<CallFailure> problem = claim.takeUnreportedRejection();
            if (problem.isPresent()) {
                assignmentChanged.set(true); // Check again on the next poll: there may be more errors to report.
                throw problem.get();
            }
        }
    }

    private void notifyRevoked(Collection<QueueAssignmentPoller> from) {
        Set<QueueRef> leaving = new HashSet<>();
        from.forEach(claim -> leaving.addAll(claim.takeRevokedQueues()));
        if (!leaving.isEmpty()) {
            listener.revoked(Set.copyOf(leaving));
        }
    }

    public void unsubscribe(String topic) {
        leaveGroup(removeSubscription(topic));
    }

    public void close() {
        link.removeRouteListener(routeListener);
        List<QueueAssignmentPoller> all = new ArrayList<>();
        List.copyOf(topics).forEach(topic -> all.addAll(removeSubscription(topic)));
        leaveGroup(all);
    }

    /** Returns the topic's pollers, which keep running until the caller makes them leave the consumer group. */
    private List<QueueAssignmentPoller> removeSubscription(String topic) {
        topics.remove(topic);
        List<QueueAssignmentPoller> dropped = new ArrayList<>();
        pollers.forEach((place, claim) -> {
            if (place.topic.equals(topic) && pollers.remove(place, claim)) {
                leavingPollers.put(place, claim);
                dropped.add(claim);
            }
        });
        return dropped;
    }

    private void leaveGroup(List<QueueAssignmentPoller> going) {
        if (going.isEmpty()) {
            return;
        }
        going.forEach(QueueAssignmentPoller::startLeavingGroup);
        boolean finished = false;
        try {
            notifyRevoked(going);
            finished = true;
        } finally {
            boolean read = finished;
            CompletableFuture<?>[] left =
                    going.stream().map(claim -> leave(claim, read)).toArray(CompletableFuture<?>[]::new);
            if (!CallbackDeadlockGuard.awaitCompletion(CompletableFuture.allOf(left), CLOSE_TIMEOUT)) {
                log.warn(
                        "the leave request did not reach the cluster in time, so queues are reassigned later member={}",
                        member.memberId());
            }
        }
    }

    private CompletableFuture<?> leave(QueueAssignmentPoller poller, boolean finished) {
        CompletableFuture<?> left = poller.leave(finished);
        leavingPollers.values().remove(poller);
        return left;
    }

    private final class ReaderAdapter implements QueueAssignmentPoller.AssignmentOwner {

        @Override
        public void start(QueueRef queue, long offset) {
            prefetcher.startQueue(queue, offset);
        }

        @Override
        public OptionalLong stopQueue(QueueRef queue) {
            OptionalLong end = prefetcher.stopQueue(queue);
            Long first = firstUnprocessedOffsets.get(queue);
            return first == null || end.isEmpty() ? end : OptionalLong.of(Math.min(first, end.getAsLong()));
        }

        @Override
        public void onAssignmentChanged() {
            assignmentChanged.set(true);
            prefetcher.wakeUpPoll();
        }

        @Override
        public boolean wasPolledRecently() {
            return polling || link.nanoTime() - lastPollNanos < POLL_INTERVAL_MAX.toNanos();
        }
    }
}
