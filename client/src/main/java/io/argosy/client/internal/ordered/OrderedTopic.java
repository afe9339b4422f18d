package io.argosy.client.internal.ordered;

import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.Queue;
import io.argosy.client.internal.Route;
import io.argosy.client.internal.send.MissingQueue;
import io.argosy.client.internal.send.Partition;
import io.argosy.client.internal.send.ProtocolMessage;
import io.argosy.wire.batch.GroupQueues;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses the queue and lane for the ordered and unbatched messages of one topic. Fields that are neither final nor
 * volatile are guarded by the lock of {@link OrderedSender}.
 */
final class OrderedTopic {

    /** The number of lanes per broker group. More would give smaller requests; fewer would leave the cluster idle. */
    static final int LANES = 4;

    /** A route, with its writable queues and their broker groups. */
    private record Places(Route route, List<Queue> queues, List<String> groups) {

        static Places of(Route route) {
            List<Queue> writable = route.writable();
            return new Places(
                    route,
                    writable,
                    writable.stream().map(Queue::group).distinct().toList());
        }
    }

    final String name;
    private final Predicate<String> isDown;
    private volatile Places places;

    /**
     * The round-robin position for messages that may go to any queue. It advances once per request, so that a request
     * covers few queues: the cluster stores a request's messages for one queue as one log entry.
     */
    private volatile int turn;

    private final Map<String, List<GroupLane>> lanes = new HashMap<>();

    /** The number of accepted messages that have no outcome yet. */
    int open;

    /** The time at which the last request was sent. */
    long departedNanos;

    /**
     * Creates the state of a topic without messages.
     *
     * @param firstQueue the initial round-robin position
     * @param isDown tests whether a broker group is unreachable
     */
    OrderedTopic(Route route, int firstQueue, long nowNanos, Predicate<String> isDown) {
        this.name = route.topic();
        this.places = Places.of(route);
        this.turn = firstQueue;
        this.departedNanos = nowNanos;
        this.isDown = isDown;
    }

    void learn(Route route) {
        if (!route.equals(places.route)) {
            places = Places.of(route);
        }
    }

    /**
     * Chooses the message's queue. Called without the lock, because the message is encoded before its lane is known.
     */
    QueueRef place(Message message) {
        Places now = places;
        List<Queue> queues = now.queues;
        if (queues.isEmpty()) {
            throw MissingQueue.any(name);
        }
        if (message.messageGroup().isPresent()) {
            return new QueueRef(name, home(message.messageGroup().get(), now.groups), ProtocolMessage.CHOSEN_THERE);
        }
        OptionalInt wanted = Partition.of(message, queues.size());
        if (wanted.isEmpty()) {
            return Partition.ref(next(now));
        }
        if (wanted.getAsInt() >= queues.size()) {
            throw MissingQueue.at(wanted.getAsInt(), name, queues.size());
        }
        return Partition.ref(queues.get(wanted.getAsInt()));
    }

    /** Returns a queue in a reachable broker group, if the given group is unreachable. Called without the lock. */
    Optional<QueueRef> insteadOf(String brokerGroup) {
        Places now = places;
        if (now.queues.isEmpty() || !isDown.test(brokerGroup)) {
            return Optional.empty();
        }
        return Optional.of(Partition.ref(next(now))).filter(queue -> !isDown.test(queue.group()));
    }

    /** Returns the next queue round-robin. Skips unreachable broker groups, unless all of them are unreachable. */
    private Queue next(Places now) {
        int first = turn;
        for (int i = 0; i < now.queues.size() && now.groups.size() > 1; i++) {
            Queue queue = now.queues.get(Math.floorMod(first + i, now.queues.size()));
            if (!isDown.test(queue.group())) {
                return queue;
            }
        }
        return now.queues.get(Math.floorMod(first, now.queues.size()));
    }

    /**
     * Chooses a message group's broker group by rendezvous hashing. All producers thus agree, and adding or removing a
     * broker group moves only the message groups of that broker group.
     */
    static String home(String messageGroup, List<String> brokerGroups) {
        String best = brokerGroups.get(0);
        for (String each : brokerGroups) {
            int order = Long.compareUnsigned(rank(messageGroup, each), rank(messageGroup, best));
            if (order > 0 || (order == 0 && each.compareTo(best) < 0)) {
                best = each;
            }
        }
        return best;
    }

    private static long rank(String messageGroup, String brokerGroup) {
        long mixed = ((long) messageGroup.hashCode() << 32) ^ (brokerGroup.hashCode() * 0x9E3779B97F4A7C15L);
        mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return mixed ^ (mixed >>> 31);
    }

    /**
     * Chooses a lane, with the lock held. A message group always uses the same lane; other messages use the least
     * loaded one. Lanes use the same hash as queues, so they share few or no queues, which gives the largest batches.
     *
     * @param groupHash the hash of the message group, or 0 if there is none
     */
    GroupLane lane(int groupHash, String brokerGroup) {
        List<GroupLane> all = lanes.computeIfAbsent(brokerGroup, group -> {
            List<GroupLane> fresh = new ArrayList<>();
            for (int i = 0; i < LANES; i++) {
                fresh.add(new GroupLane(this, group, i));
            }
            return fresh;
        });
        if (groupHash != 0) {
            return all.get(GroupQueues.queueOf(groupHash, LANES));
        }
        GroupLane best = all.get(0);
        for (GroupLane lane : all) {
            if (lane.load() < best.load()) {
                best = lane;
            }
        }
        return best;
    }

    /**
     * Returns whether a broker group that is up but no longer in the route has unfinished messages in the lane of the
     * same number. Those messages are older, and move to this lane if they are rejected. Called with the lock held.
     */
    boolean awaitsFormerLane(GroupLane lane) {
        List<String> current = places.route.groups();
        if (lanes.size() == 1 || !current.contains(lane.brokerGroup)) {
            return false;
        }
        for (Map.Entry<String, List<GroupLane>> other : lanes.entrySet()) {
            if (other.getValue().get(lane.number).load() > 0
                    && !current.contains(other.getKey())
                    && !isDown.test(other.getKey())) {
                return true;
            }
        }
        return false;
    }

    /** Returns all lanes. Called with the lock held. */
    Stream<GroupLane> lanes() {
        return lanes.values().stream().flatMap(List::stream);
    }

    /** Records that a request was sent. Called with the lock held. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void departed(long nowNanos) {
        departedNanos = nowNanos;
        turn++;
    }
}
