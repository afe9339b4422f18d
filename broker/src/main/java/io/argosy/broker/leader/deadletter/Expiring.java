package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetters.Dead;
import io.argosy.broker.leader.deadletter.DeadLetters.Way;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.Leases;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.LiveTerm.Room;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dead-letters the messages that retention is about to delete, if a consumer group has received but not acknowledged
 * them. It processes one subscription at a time. A message that is not moved in time is deleted. Runs on the event
 * loop.
 *
 * <p>Groups without consumers lose the most messages, so their state is loaded for this purpose and dropped afterwards.
 * A pause stops delivery but not retention, so paused groups are included.
 */
public final class Expiring {

    private static final Logger log = LoggerFactory.getLogger(Expiring.class);

    static final String REASON = "expired";

    /** Maximum number of moves before one trim of the log. */
    static final int MOVES_MAX = 10_000;

    /** Maximum delay of the trim. The log is at least 75 % full and keeps growing in the meantime. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Maximum number of messages in one batch of moves. Their leases are replicated in one entry. */
    private static final int AT_ONCE = 64;

    /** Maximum number of failed moves per subscription. If the dead-letter topic cannot be created, all moves fail. */
    private static final int FAILURES_MAX = 10;

    /**
     * The number of scans. The second finds messages that were delivered, or whose lease was extended, during the
     * first.
     */
    private static final int LOOKS = 2;

    private static final long RESERVED_MILLIS = 60_000;

    private record Place(int queueId, long offset) {}

    private final Leases leases;
    private final DeadLetters deadLetters;
    private final BooleanSupplier full;
    private final Runnable then;
    private final Deque<Map.Entry<LiveTerm.Key, Map<Integer, Long>>> groups = new ArrayDeque<>();
    private EventLoop.Timer timeout = () -> {};
    private boolean over;
    private int begun;

    private Expiring(DeadLetters deadLetters, Map<QueueRef, Long> deleted, BooleanSupplier full, Runnable then) {
        this.deadLetters = deadLetters;
        this.leases = deadLetters.leases;
        this.full = full;
        this.then = then;
        Map<LiveTerm.Key, Map<Integer, Long>> byGroup = new HashMap<>();
        deleted.forEach((queue, stays) -> byGroup.computeIfAbsent(
                        new LiveTerm.Key(queue.group(), queue.topicId()), key -> new HashMap<>())
                .put(queue.queueId(), stays));
        groups.addAll(byGroup.entrySet());
    }

    /** Starts the moves. Thread-safe. */
    public static void begin(
            DeadLetters deadLetters, Map<QueueRef, Long> deleted, BooleanSupplier full, Runnable then) {
        deadLetters.leases.loop().execute(new Expiring(deadLetters, deleted, full, then)::start);
    }

    private void start() {
        timeout = leases.loop().at(leases.loop().nanoTime() + PATIENCE_NANOS, this::outOfTime);
        next();
    }

    private void outOfTime() {
        log.warn("log trimming no longer waits for messages to move to the dead-letter queue begun={}", begun);
        end();
    }

    private void end() {
        if (!over) {
            over = true;
            timeout.cancel();
            then.run();
        }
    }

    private boolean goesOn() {
        return !over && begun < MOVES_MAX && !full.getAsBoolean();
    }

    private void next() {
        deadLetters.term.whenLeading(this::nextGroup, this::end);
    }

    private void nextGroup() {
        if (groups.isEmpty() || !goesOn()) {
            end();
            return;
        }
        Map.Entry<LiveTerm.Key, Map<Integer, Long>> group = groups.removeFirst();
        LiveTerm.Key key = group.getKey();
        Runnable whenOver = () -> leases.loop().execute(this::next);
        // A dead-letter message that has reached the end of its retention is deleted.
        Optional<TopicView> topic = leases.topics()
                .topic(key.topicId())
                .filter(known -> !known.name().startsWith(ResourceNames.DEAD_LETTER_PREFIX));
        if (topic.isEmpty()) {
            whenOver.run();
            return;
        }
        boolean known = deadLetters.term.knows(key);
        deadLetters.term.enter(
                key.group(),
                topic.get(),
                room -> new Moves(room, topic.get(), group.getValue(), known, whenOver).go(),
                whenOver);
    }

    /** The moves of one consumer group in one topic. */
    private final class Moves {

        private final Room room;
        private final TopicView topic;
        private final boolean known;
        private final Map<Integer, Long> deleted;
        private final Runnable whenOver;
        private final Deque<Place> left = new ArrayDeque<>();
        private int looks;
        private int underWay;
        private int moved;
        private int failed;
        private String problem = "";

        /** @param known whether the subscription was already open */
        Moves(Room room, TopicView topic, Map<Integer, Long> deleted, boolean known, Runnable whenOver) {
            this.room = room;
            this.topic = topic;
            this.known = known;
            this.deleted = deleted;
            this.whenOver = whenOver;
        }

        private void look() {
            looks++;
            room.subscription.held.expire(leases.clock().millis());
            deleted.forEach((queueId, stays) -> room.subscription
                    .held
                    .attempted(queueId, stays)
                    .forEach(offset -> left.addLast(new Place(queueId, offset))));
        }

        private boolean goesOn() {
            return !room.closed() && failed < FAILURES_MAX && Expiring.this.goesOn();
        }

        void go() {
            if (underWay > 0) {
                return;
            }
            if (left.isEmpty() && looks < LOOKS && goesOn()) {
                look();
            }
            while (underWay < AT_ONCE && !left.isEmpty() && goesOn()) {
                move(left.removeFirst());
            }
            if (underWay == 0) {
                end();
            }
        }

        private void move(Place place) {
            Optional<Lease> lease = room.subscription.held.reserve(
                    place.queueId, place.offset, leases.clock().millis() + RESERVED_MILLIS);
            if (lease.isPresent()) {
                begun++;
                underWay++;
                QueueRef queue = new QueueRef(room.key.group(), room.key.topicId(), place.queueId);
                deadLetters.add(
                        new Dead(room, queue, place.offset, lease.get(), REASON, Way.THERE_AT_ONCE, this::oneIsOver));
            }
        }

        private void oneIsOver(String failure) {
            underWay--;
            if (failure.isEmpty()) {
                moved++;
            } else {
                failed++;
                problem = failure;
            }
            go();
        }

        private void end() {
            if (moved > 0) {
                log.info(
                        "moved old messages to the dead-letter queue before deletion group={} topic={} messages={}",
                        room.key.group(),
                        topic.name(),
                        moved);
            }
            if (failed > 0) {
                log.warn(
                        "deleting old messages that could not be moved to the dead-letter queue group={} topic={}"
                                + " reason={}",
                        room.key.group(),
                        topic.name(),
                        problem);
            }
            boolean inUse = !room.waiters.isEmpty()
                    || room.subscription.held.nextExpiryMillis().isPresent();
            if (!known && !inUse && !room.closed()) {
                deadLetters.term.reopen(room.key);
            }
            whenOver.run();
        }
    }
}
