package io.argosy.client.internal.ordered;

import static io.argosy.client.internal.send.GrpcMessageEncoder.ANY_QUEUE_ID;

import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.MissingQueueErrors;
import io.argosy.client.internal.send.Partitioner;
import io.argosy.wire.batch.MessageGroupPartitioner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the queue and the lane for the ordered and unbatched messages of one topic. A lane is a send pipeline with
 * one request in flight at a time. Fields that are neither final nor volatile are guarded by the lock of
 * {@link OrderedSender}.
 */
final class TopicLaneSelector {

    /**
     * The number of parallel send pipelines (lanes) per broker group, each with one request in flight. More would give
     * smaller requests; fewer would leave the cluster idle.
     */
    static final int LANES_PER_BROKER_GROUP = 4;

    private record WritableQueues(
            TopicRoute route,
            List<RouteQueue> queues,
            List<String> brokerGroups,
            Map<String, List<RouteQueue>> byBrokerGroup) {
        static WritableQueues of(TopicRoute route) {
            List<RouteQueue> writable = route.writableQueues();
            return new WritableQueues(
                    route,
                    writable,
                    writable.stream().map(RouteQueue::group).distinct().toList(),
                    writable.stream().collect(Collectors.groupingBy(RouteQueue::group)));
        }
    }

    final String name;
    private final Predicate<String> isGroupDown;
    private volatile WritableQueues writableQueues;

    /**
     * The round-robin position for messages that may go to any queue. It advances once per request, not once per
     * message, so that each request covers few queues. That saves log entries, because brokers write one entry per
     * queue in a request.
     */
    private volatile int roundRobinCounter;

    private final Map<String, List<OrderedLane>> lanesByBrokerGroup = new HashMap<>();

    /** The accepted messages of this topic that have no outcome yet. */
    int pendingMessages;

    long lastSentNanos;

    /**
     * Creates the selector for one topic, with no messages queued.
     *
     * @param firstQueue the initial round-robin position among the topic's queues
     * @param isGroupDown tests whether a broker group is unreachable
     */
    TopicLaneSelector(TopicRoute route, int firstQueue, long nowNanos, Predicate<String> isGroupDown) {
        this.name = route.topic();
        this.writableQueues = WritableQueues.of(route);
        this.roundRobinCounter = firstQueue;
        this.lastSentNanos = nowNanos;
        this.isGroupDown = isGroupDown;
    }

    void updateRoute(TopicRoute route) {
        if (!route.equals(writableQueues.route)) {
            writableQueues = WritableQueues.of(route);
        }
    }

    /**
     * Chooses the queue for a message. Called without the sender's lock, because the chosen queue is needed to encode
     * the message, which happens before that lock is taken.
     */
    QueueRef chooseQueue(Message message) {
        WritableQueues now = writableQueues;
        List<RouteQueue> queues = now.queues;
        if (queues.isEmpty()) {
            throw MissingQueueErrors.noWritableQueue(name);
        }
        if (message.messageGroup().isPresent()) {
            return new QueueRef(name, brokerGroupOf(message.messageGroup().get(), now.brokerGroups), ANY_QUEUE_ID);
        }
        OptionalInt wanted = Partitioner.queueIndexOf(message, queues.size());
        if (wanted.isEmpty()) {
            RouteQueue queue =
                    message.id().isPresent() ? nextQueueForId(message.id().get(), now) : nextQueue(now);
            return new QueueRef(name, queue.group(), message.priority().isPresent() ? ANY_QUEUE_ID : queue.queueId());
        }
        if (wanted.getAsInt() >= queues.size()) {
            throw MissingQueueErrors.noSuchQueue(wanted.getAsInt(), name, queues.size());
        }
        return Partitioner.toQueueRef(queues.get(wanted.getAsInt()));
    }

    /**
     * Chooses a queue to fail over to if the given broker group is down. Returns empty if it is up, or if no other
     * broker group is reachable. Called without the sender's lock.
     */
    Optional<QueueRef> failoverTarget(String brokerGroup) {
        WritableQueues now = writableQueues;
        if (now.queues.isEmpty() || !isGroupDown.test(brokerGroup)) {
            return Optional.empty();
        }
        return Optional.of(Partitioner.toQueueRef(nextQueue(now))).filter(queue -> !isGroupDown.test(queue.group()));
    }

    /** Returns the next queue of the only broker group that can recognize a duplicate, even if that group is down. */
    private RouteQueue nextQueueForId(String id, WritableQueues now) {
        List<RouteQueue> queues = Objects.requireNonNull(now.byBrokerGroup.get(brokerGroupOf(id, now.brokerGroups)));
        return queues.get(Math.floorMod(roundRobinCounter, queues.size()));
    }

    boolean spansBrokerGroups() {
        return writableQueues.brokerGroups.size() > 1;
    }

    /** Returns the next queue round-robin. Skips unreachable broker groups, unless all of them are unreachable. */
    private RouteQueue nextQueue(WritableQueues now) {
        int first = roundRobinCounter;
        for (int i = 0; i < now.queues.size() && now.brokerGroups.size() > 1; i++) {
            RouteQueue queue = now.queues.get(Math.floorMod(first + i, now.queues.size()));
            if (!isGroupDown.test(queue.group())) {
                return queue;
            }
        }
        return now.queues.get(Math.floorMod(first, now.queues.size()));
    }

    /**
     * Chooses the broker group (Raft group) that stores the messages with the given ordering key
     * ({@code messageGroup}). It uses rendezvous hashing, so all producers make the same choice. Adding or removing a
     * broker group moves only the keys of that broker group.
     */
    static String brokerGroupOf(String messageGroup, List<String> brokerGroups) {
        String best = brokerGroups.get(0);
        for (String each : brokerGroups) {
            int order = Long.compareUnsigned(rendezvousHash(messageGroup, each), rendezvousHash(messageGroup, best));
            if (order > 0 || (order == 0 && each.compareTo(best) < 0)) {
                best = each;
            }
        }
        return best;
    }

    private static long rendezvousHash(String messageGroup, String brokerGroup) {
        long mixed = ((long) messageGroup.hashCode() << 32) ^ (brokerGroup.hashCode() * 0x9E3779B97F4A7C15L);
        mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return mixed ^ (mixed >>> 31);
    }

    /**
     * Chooses the send pipeline (lane) for a message. Called with the lock held. All messages of a message group
     * (ordering key) use the same lane. So do all messages of one priority, and those with chosen IDs or Kafka attributes for one queue.
     * Other messages use the least loaded lane.
     *
     * <p>The same hash selects a key's lane and its queue. The messages for one queue therefore mostly share a lane,
     * and form large batches.
     */
    OrderedLane chooseLane(OrderedMessage send, QueueRef queue) {
        List<OrderedLane> all = lanesByBrokerGroup.computeIfAbsent(queue.group(), group -> {
            List<OrderedLane> fresh = new ArrayList<>();
            for (int i = 0; i < LANES_PER_BROKER_GROUP; i++) {
                fresh.add(new OrderedLane(this, group, i));
            }
            return fresh;
        });
        if (send.messageGroupHash != 0) {
            return all.get(MessageGroupPartitioner.queueOf(send.messageGroupHash, LANES_PER_BROKER_GROUP));
        }
        OptionalInt priority = send.originalMessage.priority();
        if (priority.isPresent()) {
            // The lowest priorities have their own lanes, so that their backlog does not delay urgent messages.
            return all.get(Math.min(priority.getAsInt(), LANES_PER_BROKER_GROUP - 1));
        }
        if (send.hasChosenId() || send.originalMessage.kafkaAttributes().isPresent()) {
            return all.get(queue.queueId() % LANES_PER_BROKER_GROUP);
        }
        OrderedLane best = all.get(0);
        for (OrderedLane lane : all) {
            if (lane.outstandingWorkCount() < best.outstandingWorkCount()) {
                best = lane;
            }
        }
        return best;
    }

    /**
     * Returns whether the given lane (a FIFO list of unsent messages) must pause to preserve message order. Called with
     * the lock held.
     *
     * <p>After a topic has moved, older messages may still be on their way to its previous broker group. If that broker
     * group rejects them, they are rerouted to the given lane and must be sent first. The lane therefore waits for
     * their outcome, unless the previous broker group is down.
     */
    boolean mustPauseToPreserveOrder(OrderedLane lane) {
        List<String> current = writableQueues.route.brokerGroups();
        if (lanesByBrokerGroup.size() == 1 || !current.contains(lane.brokerGroup)) {
            return false;
        }
        for (Map.Entry<String, List<OrderedLane>> other : lanesByBrokerGroup.entrySet()) {
            if (other.getValue().get(lane.laneIndex).outstandingWorkCount() > 0
                    && !current.contains(other.getKey())
                    && !isGroupDown.test(other.getKey())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the topic's send pipelines (lanes) to all broker groups. Called with the lock held. */
    Stream<OrderedLane> lanesByBrokerGroup() {
        return lanesByBrokerGroup.values().stream().flatMap(List::stream);
    }

    /** Records that a request was sent. Called with the lock held. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void recordSent(long nowNanos) {
        lastSentNanos = nowNanos;
        roundRobinCounter++;
    }
}
