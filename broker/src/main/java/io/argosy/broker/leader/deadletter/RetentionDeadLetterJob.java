package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveMode;
import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveOutcome;
import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveRequest;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.topic.TopicView;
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
 * Moves messages that retention is about to delete to the dead-letter queue, if a consumer group has received but not
 * acknowledged them. The job handles one consumer group and topic at a time. A message that is not moved before the job
 * times out is deleted. Runs on the event loop.
 *
 * <p>Consumer groups without connected consumers lose the most messages, so their delivery state is loaded just for
 * this job and dropped afterwards. Paused groups are included, because a pause stops delivery but not retention.
 */
public final class RetentionDeadLetterJob {

    private static final Logger log = LoggerFactory.getLogger(RetentionDeadLetterJob.class);

    static final String REASON = "expired";

    /** The maximum number of messages that are dead-lettered before each trim. */
    static final int MOVES_MAX = 10_000;

    /**
     * The maximum time for which retention postpones deleting old log segments while their unacknowledged messages are
     * moved to dead-letter queues. The wait is short because the log is at least 75 % full and keeps growing.
     */
    static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The maximum number of moves started at once. Their leases are replicated in one log entry. */
    private static final int BATCH_MAX = 64;

    /** Per consumer group and topic. Avoids trying every message if the dead-letter topic cannot be created. Unreadable messages do not count. */
    private static final int FAILURES_MAX = 10;

    /**
     * The number of passes over a consumer group's unacknowledged messages, to find those that must be dead-lettered.
     * The second pass finds messages that were delivered, or whose lease was extended, during the first pass.
     */
    private static final int SCANS_MAX = 2;

    private static final long LEASE_MILLIS = 60_000;

    private record QueueOffset(int queueId, long offset) {}

    private final LeaseContext leases;
    private final DeadLetterMover deadLetters;
    private final BooleanSupplier logFull;
    private final Runnable onDone;
    private final Deque<Map.Entry<GroupTopicKey, Map<Integer, Long>>> remainingSubscriptions = new ArrayDeque<>();
    private EventLoop.Timer timeout = () -> {};
    private boolean finished;
    private int startedMoveCount;
    private Optional<String> stopReason = Optional.empty();

    private RetentionDeadLetterJob(
            DeadLetterMover deadLetters, Map<GroupQueueKey, Long> deleted, BooleanSupplier logFull, Runnable onDone) {
        this.deadLetters = deadLetters;
        this.leases = deadLetters.leases;
        this.logFull = logFull;
        this.onDone = onDone;
        Map<GroupTopicKey, Map<Integer, Long>> byGroup = new HashMap<>();
        deleted.forEach((queue, stays) -> byGroup.computeIfAbsent(
                        new GroupTopicKey(queue.group(), queue.topicId()), key -> new HashMap<>())
                .put(queue.queueId(), stays));
        remainingSubscriptions.addAll(byGroup.entrySet());
    }

    /**
     * Starts moving the unacknowledged messages that retention is about to delete to dead-letter queues, and runs
     * {@code onDone} when that is done or has timed out. Thread-safe.
     */
    public static void begin(
            DeadLetterMover deadLetters, Map<GroupQueueKey, Long> deleted, BooleanSupplier logFull, Runnable onDone) {
        deadLetters.leases.loop().execute(new RetentionDeadLetterJob(deadLetters, deleted, logFull, onDone)::start);
    }

    private void start() {
        timeout = leases.loop().scheduleAt(leases.loop().nanoTime() + TIMEOUT_NANOS, this::onTimeout);
        continueIfLeader();
    }

    private void onTimeout() {
        giveUp("moving them takes too long");
    }

    private void giveUp(String reason) {
        log.warn(
                "unacknowledged messages are no longer moved to the dead-letter queue before this trim, because {};"
                        + " those that it deletes are counted as deleted unread begun={}",
                reason,
                startedMoveCount);
        finish();
    }

    private void finish() {
        if (!finished) {
            finished = true;
            timeout.cancel();
            onDone.run();
        }
    }

    /** Returns whether more messages may be moved. If not, it records why. */
    private boolean mayMoveMoreMessages() {
        if (startedMoveCount >= MOVES_MAX) {
            stopReason = Optional.of("there are too many");
        } else if (logFull.getAsBoolean()) {
            stopReason = Optional.of("the log is full");
        }
        return !finished && stopReason.isEmpty();
    }

    private void continueIfLeader() {
        deadLetters.term.whenLeading(this::processNextGroup, this::finish);
    }

    private void processNextGroup() {
        if (remainingSubscriptions.isEmpty() || !mayMoveMoreMessages()) {
            if (stopReason.isPresent() && !finished) {
                giveUp(stopReason.get());
            } else {
                finish();
            }
            return;
        }
        Map.Entry<GroupTopicKey, Map<Integer, Long>> group = remainingSubscriptions.removeFirst();
        GroupTopicKey key = group.getKey();
        Runnable onFinished = () -> leases.loop().execute(this::continueIfLeader);
        Optional<TopicView> topic = leases.topics().topic(key.topicId());
        if (topic.isEmpty()) {
            onFinished.run();
            return;
        }
        boolean known = deadLetters.term.isLoaded(key);
        deadLetters.term.withSubscription(
                key.group(),
                topic.get(),
                subscription -> new SubscriptionMoves(subscription, topic.get(), group.getValue(), known, onFinished)
                        .moveBatch(),
                onFinished);
    }

    /**
     * Moves one consumer group's unacknowledged messages in one topic to the dead-letter queue before retention deletes
     * them.
     */
    private final class SubscriptionMoves {

        private final ActiveSubscription active;
        private final TopicView topic;
        private final boolean subscriptionWasAlreadyLoaded;
        private final Map<Integer, Long> firstRetainedOffsets;
        private final Runnable onFinished;
        private final Deque<QueueOffset> remainingOffsets = new ArrayDeque<>();
        private int scanCount;
        private int inFlight;
        private int movedCount;
        private int failedCount;
        private String problem = "";

        /**
         * @param subscriptionWasAlreadyLoaded whether the consumer group's delivery state for the topic was already in memory; if not, it was
         *     loaded only for this job and is dropped afterwards
         */
        SubscriptionMoves(
                ActiveSubscription active,
                TopicView topic,
                Map<Integer, Long> firstRetainedOffsets,
                boolean subscriptionWasAlreadyLoaded,
                Runnable onFinished) {
            this.active = active;
            this.topic = topic;
            this.subscriptionWasAlreadyLoaded = subscriptionWasAlreadyLoaded;
            this.firstRetainedOffsets = firstRetainedOffsets;
            this.onFinished = onFinished;
        }

        private void scan() {
            scanCount++;
            // An earlier trim may have deleted messages that it could not move.
            firstRetainedOffsets
                    .keySet()
                    .forEach(queueId -> active.subscription.leases.dropBelow(
                            queueId, leases.queueMessages().minOffset(topic.topicId(), queueId)));
            active.subscription.leases.expire(leases.clock().millis());
            firstRetainedOffsets.forEach((queueId, stays) -> active.subscription
                    .leases
                    .unackedOffsets(queueId, stays)
                    .forEach(offset -> remainingOffsets.addLast(new QueueOffset(queueId, offset))));
        }

        private boolean shouldContinue() {
            return !active.closed() && failedCount < FAILURES_MAX && RetentionDeadLetterJob.this.mayMoveMoreMessages();
        }

        void moveBatch() {
            if (inFlight > 0) {
                return;
            }
            if (remainingOffsets.isEmpty() && scanCount < SCANS_MAX && shouldContinue()) {
                scan();
            }
            while (inFlight < BATCH_MAX && !remainingOffsets.isEmpty() && shouldContinue()) {
                move(remainingOffsets.removeFirst());
            }
            if (inFlight == 0) {
                finish();
            }
        }

        private void move(QueueOffset place) {
            Optional<Lease> lease = active.subscription.leases.leaseForDlqMove(
                    place.queueId, place.offset, leases.clock().millis() + LEASE_MILLIS);
            if (lease.isPresent()) {
                startedMoveCount++;
                inFlight++;
                GroupQueueKey queue = new GroupQueueKey(active.key.group(), active.key.topicId(), place.queueId);
                deadLetters.add(new MoveRequest(
                        active,
                        queue,
                        place.offset,
                        lease.get(),
                        REASON,
                        MoveMode.TO_DLQ_WITHOUT_RETRY,
                        this::onMoveDone));
            }
        }

        private void onMoveDone(MoveOutcome outcome) {
            inFlight--;
            switch (outcome.kind()) {
                case MOVED -> movedCount++;
                case CONCURRENT_CHANGE -> {}
                case UNREADABLE -> problem = outcome.problem();
                case FAILED -> {
                    failedCount++;
                    problem = outcome.problem();
                }
            }
            moveBatch();
        }

        private void finish() {
            if (movedCount > 0) {
                log.info(
                        "moved old messages to the dead-letter queue before deletion group={} topic={} messages={}",
                        active.key.group(),
                        topic.name(),
                        movedCount);
            }
            if (!problem.isEmpty()) {
                log.warn(
                        "old messages could not be moved to the dead-letter queue; retention deletes them unless they wait"
                                + " for the backup store group={} topic={} reason={}",
                        active.key.group(),
                        topic.name(),
                        problem);
            }
            boolean inUse = !active.waiters.isEmpty()
                    || active.subscription.leases.nextExpiryMillis().isPresent();
            if (!subscriptionWasAlreadyLoaded && !inUse && !active.closed()) {
                deadLetters.term.reopen(active.key);
            }
            onFinished.run();
        }
    }
}
