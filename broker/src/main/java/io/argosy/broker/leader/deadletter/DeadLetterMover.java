package io.argosy.broker.leader.deadletter;

import static io.argosy.wire.name.DeadLetterProperties.ATTEMPTS;
import static io.argosy.wire.name.DeadLetterProperties.FAILURE;
import static io.argosy.wire.name.DeadLetterProperties.FAILURE_KIND;
import static io.argosy.wire.name.DeadLetterProperties.ORIGIN_MESSAGE_ID;
import static io.argosy.wire.name.DeadLetterProperties.ORIGIN_OFFSET;
import static io.argosy.wire.name.DeadLetterProperties.ORIGIN_QUEUE;
import static io.argosy.wire.name.DeadLetterProperties.ORIGIN_TOPIC;
import static io.argosy.wire.name.DeadLetterProperties.REASON;
import static io.argosy.wire.name.DeadLetterProperties.REDRIVE_COUNT;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.DownloadAttempts;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveGuard;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.LeaseTable;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.log.EditableMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.release.ConditionalEnqueueApplier;
import io.argosy.broker.state.topic.TopicCommandOutcome;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.name.DeadLetterProperties;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ConsumerFailureText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves messages to their consumer group's dead-letter queue, which is an ordinary topic. Also redrives them, which
 * means moving them back to their original topic. A single log entry both appends the copy and acknowledges the source
 * message, so a move happens exactly once, even across a leader change. If a message has used up its delivery attempts
 * and its move fails, the move is retried, and the message is not delivered in the meantime. Runs on the event loop;
 * worker threads load and encode the messages.
 */
public final class DeadLetterMover {

    private static final Logger log = LoggerFactory.getLogger(DeadLetterMover.class);

    /** The maximum number of concurrent moves. Each keeps a message of up to 4 MiB in memory. */
    private static final int IN_FLIGHT_MAX = 8;

    /** The properties that describe a move. Values from an earlier move, or from a producer, are removed. */
    static final Set<String> REPLACED_PROPERTIES = Set.of(
            REASON,
            ATTEMPTS,
            FAILURE,
            FAILURE_KIND,
            ORIGIN_TOPIC,
            ORIGIN_MESSAGE_ID,
            ORIGIN_QUEUE,
            ORIGIN_OFFSET,
            DeadLetterProperties.RETRY_TOPIC);

    private static final String LEADER_CHANGED_TEXT = "the leader changed";
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Whether a message is moved into or out of the dead-letter queue, and what happens if the move fails. */
    public enum MoveMode {
        /** Moves to the dead-letter queue, and retries until the move succeeds. */
        TO_DLQ_WITH_RETRY,
        /** Moves to the dead-letter queue without retries, because retention is about to delete the message. */
        TO_DLQ_WITHOUT_RETRY,
        /** Moves to the dead-letter queue for an operator, without retries. A concurrent change is reported. */
        BY_OPERATOR,
        /** Moves a message from the dead-letter queue back to its original topic (a redrive), without retries. */
        REDRIVE,
        /** Redrives a message so that only the consumer group that dead-lettered it receives it again. */
        REDRIVE_TO_GROUP;

        boolean isRedrive() {
            return this == REDRIVE || this == REDRIVE_TO_GROUP;
        }

        boolean isManual() {
            return this == BY_OPERATOR || isRedrive();
        }
    }

    /** @param problem why the message was not moved, or an empty string if it was */
    public record MoveOutcome(Kind kind, String problem) {

        public enum Kind {
            MOVED,
            /** Another request has just changed the message, or retention has deleted it. */
            CONCURRENT_CHANGE,
            /** The message could not be read, which says nothing about other messages. */
            UNREADABLE,
            FAILED
        }

        static final MoveOutcome MOVED = new MoveOutcome(Kind.MOVED, "");
        static final MoveOutcome CONCURRENT_CHANGE =
                new MoveOutcome(Kind.CONCURRENT_CHANGE, "another request changed this message concurrently");

        static MoveOutcome failed(String problem) {
            return new MoveOutcome(Kind.FAILED, problem);
        }

        static MoveOutcome unreadable(@Nullable Throwable failure) {
            return new MoveOutcome(Kind.UNREADABLE, FileNotCachedException.describe(failure));
        }

        boolean isMoved() {
            return kind == Kind.MOVED;
        }

        boolean isConcurrentChange() {
            return kind == Kind.CONCURRENT_CHANGE;
        }
    }

    /**
     * A request to move one message into or out of a dead-letter queue.
     *
     * @param guard checks whether a message may be moved back to its original topic
     */
    public record MoveRequest(
            ActiveSubscription active,
            GroupQueueKey queue,
            long offset,
            Lease lease,
            String reason,
            MoveMode mode,
            RedriveGuard guard,
            Consumer<MoveOutcome> onDone) {

        public MoveRequest(
                ActiveSubscription active,
                GroupQueueKey queue,
                long offset,
                Lease lease,
                String reason,
                MoveMode mode,
                Consumer<MoveOutcome> onDone) {
            this(active, queue, offset, lease, reason, mode, RedriveGuard.NONE, onDone);
        }
    }

    final LeaseContext leases;
    final LeaderSubscriptions term;
    private final Duration retention;
    private final Deque<MoveRequest> queuedMoves = new ArrayDeque<>();
    private final IdentityHashMap<MoveRequest, DownloadAttempts> downloadsByMove = new IdentityHashMap<>();
    private final Supplier<WriteGate> gate;
    private final Predicate<Feature> features;
    private int inFlight;
    private long lastLogNanos;

    /** @param gate keeps messages from being moved to a dead-letter queue that rejects sends */
    public DeadLetterMover(
            LeaseContext leases,
            LeaderSubscriptions term,
            Duration retention,
            Supplier<WriteGate> gate,
            Predicate<Feature> features) {
        this.gate = gate;
        this.features = features;
        this.leases = leases;
        this.term = term;
        this.retention = retention;
        this.lastLogNanos = leases.loop().nanoTime() - LOG_INTERVAL_NANOS;
    }

    WriteGate gate() {
        return gate.get();
    }

    public void add(MoveRequest move) {
        queuedMoves.addLast(move);
        leases.loop().execute(this::startMoves);
    }

    private void startMoves() {
        while (inFlight < IN_FLIGHT_MAX && !queuedMoves.isEmpty()) {
            MoveRequest next = queuedMoves.removeFirst();
            if (next.active.closed()) {
                downloadsByMove.remove(next);
                next.onDone.accept(MoveOutcome.failed(LEADER_CHANGED_TEXT));
                continue; // The next leader will dead-letter this message instead.
            }
            inFlight++;
            // The move's log entry refers to the message's current lease, so wait until that lease is committed.
            leases.replicator().onCommit(outcome -> {
                if (outcome.isDone()) {
                    leases.workers().execute(() -> move(next));
                } else {
                    finish(
                            next,
                            MoveOutcome.failed(
                                    outcome.isBusy() ? "the log accepts no entries now" : LEADER_CHANGED_TEXT));
                }
            });
        }
    }

    /** Retries a move or reports its outcome. Then starts the next queued move. */
    private void finish(MoveRequest move, MoveOutcome outcome) {
        inFlight--;
        downloadsByMove.remove(move);
        boolean isSettled = outcome.isMoved() || outcome.isConcurrentChange();
        if (move.mode != MoveMode.TO_DLQ_WITH_RETRY || isSettled || move.active.closed()) {
            move.onDone.accept(outcome);
        } else {
            long nowNanos = leases.loop().nanoTime();
            if (nowNanos - lastLogNanos >= LOG_INTERVAL_NANOS) {
                lastLogNanos = nowNanos;
                log.warn(
                        "cannot move a message to the dead-letter queue, retrying group={} topicId={} queueId={}"
                                + " offset={} reason={}",
                        move.queue.group(),
                        move.queue.topicId(),
                        move.queue.queueId(),
                        move.offset,
                        outcome.problem());
            }
            leases.loop().scheduleAt(nowNanos + RETRY_NANOS, () -> add(move));
        }
        startMoves();
    }

    /** Lets other moves run during a download, so that an outage of the store holds back only the messages that need it. */
    private void awaitDownload(MoveRequest move, FileNotCachedException miss) {
        DownloadAttempts downloads = downloadsByMove.computeIfAbsent(move, _ -> new DownloadAttempts());
        if (downloads.isExhausted()) {
            finish(move, MoveOutcome.unreadable(miss));
            return;
        }
        inFlight--;
        var _ = miss.download()
                .thenAcceptAsync(
                        succeeded -> {
                            downloads.add(succeeded);
                            add(move);
                        },
                        leases.loop()::execute);
        startMoves();
    }

    private void finishOnLoop(MoveRequest move, String problem) {
        leases.loop().execute(() -> finish(move, MoveOutcome.failed(problem)));
    }

    // ---- on workers ----

    private void move(MoveRequest move) {
        if (move.mode.isRedrive()) {
            load(move, Optional.empty());
            return;
        }
        String name = ResourceNames.DEAD_LETTER_PREFIX + move.queue.group();
        Optional<TopicView> deadLetters = leases.topics().topic(name);
        if (deadLetters.isEmpty()) {
            createDlqAndMove(move, name);
        } else {
            load(move, deadLetters);
        }
    }

    CreateTopic creationCommand(String name) {
        return new CreateTopic(leases.clock().millis(), name, 1, retention);
    }

    private void createDlqAndMove(MoveRequest move, String name) {
        propose(move, creationCommand(name), TopicCommandOutcome.class, outcome -> {
            if (leases.topics().topic(name).isPresent()) {
                leases.workers().execute(() -> move(move));
            } else {
                finishOnLoop(
                        move,
                        "topic " + name
                                + " cannot be created: the broker group has reached its maximum number of queues");
            }
        });
    }

    /** Reads the message, and continues the move on a worker thread. For a redrive, {@code deadLetters} is empty. */
    private void load(MoveRequest move, Optional<TopicView> deadLetters) {
        CompletableFuture<?> _ = CompletableFuture.completedFuture(move.queue)
                .thenCompose(queue -> leases.queueMessages().read(queue.topicId(), queue.queueId(), move.offset, 1, 1))
                .whenCompleteAsync(
                        (messages, failure) -> onLoaded(move, deadLetters, messages, failure), leases.workers());
    }

    private void onLoaded(
            MoveRequest move,
            Optional<TopicView> deadLetters,
            @Nullable List<StoredMessage> messages,
            @Nullable Throwable failure) {
        FileNotCachedException miss = FileNotCachedException.in(failure).orElse(null);
        if (miss != null) {
            leases.loop().execute(() -> awaitDownload(move, miss));
            return;
        }
        if (messages == null) {
            leases.loop().execute(() -> finish(move, MoveOutcome.unreadable(failure)));
            return;
        }
        if (messages.isEmpty() || messages.get(0).offset() != move.offset) {
            leases.loop().execute(() -> onMessageDeleted(move, !messages.isEmpty()));
            return;
        }
        if (!move.mode.isRedrive() && !messages.get(0).isVisibleTo(move.queue.group())) {
            leases.loop().execute(() -> skip(move));
            return;
        }
        ConditionalEnqueue release;
        int destinationId;
        try {
            EditableMessage message = EditableMessage.parse(messages.get(0).bytes());
            Optional<TopicView> topic = deadLetters.or(() -> leases.topics().topic(destination(move, message)));
            if (topic.isEmpty()
                    && destination(move, message).equals(ResourceNames.RETRY_PREFIX + dlqOwnerGroup(move))) {
                // The message goes back to the consumer group's retry topic, so create that topic first. It may not
                // exist, because RocketMQ remoting consumers that process messages in order never use a retry topic.
                createDlqAndMove(move, destination(move, message));
                return;
            }
            if (topic.isEmpty()) {
                String name = message.property(ORIGIN_TOPIC, "?");
                finishOnLoop(
                        move,
                        "topic " + name
                                + ", the origin of a dead-letter message, no longer exists: exclude its messages with --where \""
                                + ORIGIN_TOPIC + " <> '" + name + "'\"");
                return;
            }
            Optional<String> rejection = move.mode.isRedrive()
                    ? move.guard
                            .problem(topic.get().name(), isForOneGroup(move, message))
                            .or(() -> gate().redriveRejectionReason(move.queue.topicId(), topic.get()))
                    : gate().deadLetterRejectionReason(
                                    topic.get(), leases.topics().nameOf(move.queue.topicId()));
            if (rejection.isPresent()) {
                finishOnLoop(move, rejection.get());
                return;
            }
            destinationId = topic.get().topicId();
            release = move.mode.isRedrive()
                    ? redriveCommand(move, topic.get(), message)
                    : deadLetterCommand(move, topic.get(), message);
        } catch (IOException e) {
            finishOnLoop(move, "it cannot be read: " + e.getMessage());
            return;
        }
        int bytes = LogWriteMeter.entryBytes(move.lease.failure())
                + messages.get(0).bytes().remaining();
        propose(move, release, ConditionalEnqueueApplier.Outcome.class, outcome -> {
            Runnable finish = () -> leases.loop().execute(() -> {
                if (move.mode == MoveMode.TO_DLQ_WITH_RETRY || move.mode == MoveMode.BY_OPERATOR) {
                    move.active.chargeConsumingUser(bytes);
                }
                onMoved(move, outcome);
            });
            // A redrive fills the log as a producer does, and its next move waits for this one.
            if (move.mode.isRedrive()) {
                gate().respondWithThrottling(destinationId, bytes, finish);
            } else {
                finish.run();
            }
        });
    }

    /**
     * Skips a message instead of dead-lettering it, because an operator re-published it for another consumer group
     * only. Such a message is normally skipped at delivery. It gets here if the previous leader marked it as in flight
     * and then failed before skipping it.
     */
    private void skip(MoveRequest move) {
        updateLeases(move, leases -> leases.skip(move.queue.queueId(), move.offset));
        finish(
                move,
                move.mode.isManual()
                        ? MoveOutcome.failed("the message was redriven to another consumer group; this group skips it")
                        : MoveOutcome.CONCURRENT_CHANGE);
    }

    /** Abandons a move, because retention or compaction has already deleted the message. */
    private void onMessageDeleted(MoveRequest move, boolean laterMessageExists) {
        int queueId = move.queue.queueId();
        updateLeases(move, held -> {
            held.dropBelow(queueId, leases.queueMessages().minOffset(move.queue.topicId(), queueId));
            if (laterMessageExists) {
                held.skip(queueId, move.offset);
            }
        });
        finish(move, MoveOutcome.CONCURRENT_CHANGE);
    }

    /** Changes the leases and wakes waiting requests, unless the subscription's state has been discarded. */
    private static void updateLeases(MoveRequest move, Consumer<LeaseTable> change) {
        if (!move.active.closed()) {
            change.accept(move.active.subscription.leases);
            move.active.wake();
        }
    }

    private void onMoved(MoveRequest move, ConditionalEnqueueApplier.Outcome outcome) {
        if (outcome == ConditionalEnqueueApplier.Outcome.NO_SUCH_QUEUE) {
            finish(move, MoveOutcome.failed("their topic was deleted meanwhile"));
            return;
        }
        if (outcome == ConditionalEnqueueApplier.Outcome.DONE) {
            updateLeases(move, leases -> leases.onDlqMoveCompleted(move.queue.queueId(), move.offset));
        } else {
            updateLeases(
                    move,
                    leases -> leases.onDlqMoveCompleted(move.queue.queueId(), move.offset, move.lease.receiptNonce()));
        }
        finish(
                move,
                outcome == ConditionalEnqueueApplier.Outcome.DONE ? MoveOutcome.MOVED : MoveOutcome.CONCURRENT_CHANGE);
    }

    /** Proposes one step of a move, and fails the move if that fails. The callback runs on the applier thread. */
    private <R> void propose(MoveRequest move, Command command, Class<R> type, Consumer<R> applied) {
        leases.proposer().propose(command, type, outcome -> {
            if (outcome instanceof CommandProposer.Outcome.Done<R> done) {
                applied.accept(done.result());
            } else {
                finishOnLoop(move, outcome.toString());
            }
        });
    }

    /** Returns the consumer group from whose dead-letter queue the message is being redriven. */
    private static String dlqOwnerGroup(MoveRequest move) {
        return move.queue.group().substring(ResourceNames.REDRIVE_PREFIX.length());
    }

    private static String destination(MoveRequest move, EditableMessage deadLetter) {
        return RedriveJob.destination(dlqOwnerGroup(move), deadLetter);
    }

    /** Removes the dead-letter properties, and increments the redrive count. A non-numeric count is treated as 0. */
    private ConditionalEnqueue redriveCommand(MoveRequest move, TopicView origin, EditableMessage deadLetter) {
        int queueId = redriveQueueOf(origin, deadLetter);
        boolean isForOneGroup = isForOneGroup(move, deadLetter);
        deadLetter.putProperty(REDRIVE_COUNT, Integer.toString(numericProperty(deadLetter, REDRIVE_COUNT) + 1));
        DeadLetterProperties.PROPERTIES_REMOVED_ON_REDRIVE.forEach(deadLetter::removeProperty);
        deadLetter.markRedriven(origin.name());
        return enqueueCommand(move, origin, Math.min(queueId, origin.queueCount() - 1), deadLetter, isForOneGroup);
    }

    /** In RocketMQ, an imported message was for one consumer group, whose consumers could also forge its origin. */
    private boolean isForOneGroup(MoveRequest move, EditableMessage deadLetter) {
        return move.mode == MoveMode.REDRIVE_TO_GROUP || isImported(deadLetter);
    }

    /** Returns whether a migration has copied the dead-letter message from RocketMQ, which records no origin queue. */
    boolean isImported(EditableMessage deadLetter) {
        return features.test(Feature.IMPORT)
                && !deadLetter.property(ORIGIN_MESSAGE_ID, "").isEmpty()
                && deadLetter.property(ORIGIN_QUEUE, "").isEmpty();
    }

    private int redriveQueueOf(TopicView origin, EditableMessage deadLetter) {
        // Consumers read only queue 0 of a retry topic.
        if (ResourceNames.isRetryTopic(origin.name())) {
            return 0;
        }
        if (isImported(deadLetter) && !deadLetter.messageGroup().isEmpty()) {
            return origin.queueOfMessageGroup(BytesHash.ofTag(deadLetter.messageGroup()));
        }
        return numericProperty(deadLetter, ORIGIN_QUEUE);
    }

    private static int numericProperty(EditableMessage deadLetter, String property) {
        String text = deadLetter.property(property, "0");
        return text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
    }

    private ConditionalEnqueue deadLetterCommand(MoveRequest move, TopicView deadLetters, EditableMessage deadLetter) {
        // Prefer the topic's full name from the broker's metadata. The message itself has the name that its producer
        // used, which may lack the namespace.
        String topic =
                leases.topics().topic(move.queue.topicId()).map(TopicView::name).orElseGet(deadLetter::topic);
        REPLACED_PROPERTIES.forEach(deadLetter::removeProperty);
        sharedProperties(topic, move.queue, move.lease, move.reason).forEach(deadLetter::putProperty);
        deadLetter
                .putProperty(ORIGIN_MESSAGE_ID, deadLetter.id())
                .putProperty(ORIGIN_OFFSET, Long.toString(move.offset))
                .markDeadLettered(deadLetters.name(), topic);
        return enqueueCommand(move, deadLetters, 0, deadLetter, /* isForOneGroup= */ false);
    }

    /** Returns the dead-letter properties that are the same for all messages of a lease. */
    static Map<String, String> sharedProperties(String topic, GroupQueueKey queue, Lease lease, String reason) {
        Map<String, String> properties = new LinkedHashMap<>();
        properties.put(REASON, reason);
        properties.put(ATTEMPTS, Integer.toString(lease.attempt()));
        properties.put(ORIGIN_TOPIC, topic);
        properties.put(ORIGIN_QUEUE, Integer.toString(queue.queueId()));
        if (!lease.failure().isEmpty()) {
            properties.put(FAILURE, lease.failure());
            properties.put(FAILURE_KIND, ConsumerFailureText.failureKindOf(lease.failure()));
        }
        return properties;
    }

    private ConditionalEnqueue enqueueCommand(
            MoveRequest move, TopicView to, int queueId, EditableMessage message, boolean isForOneGroup) {
        ByteBuffer bytes = message.serialize();
        String tag = message.tag();
        long nowMillis = leases.clock().millis();
        PublishBatch batch = new PublishBatch.Builder(
                        to.topicId(), queueId, nowMillis, ClientHash.NONE, 1, bytes.remaining())
                .add(bytes, 0, bytes.remaining(), tag.isEmpty() ? 0 : BytesHash.ofTag(tag))
                .build();
        ConditionalEnqueue.LeasedMessage source = new ConditionalEnqueue.LeasedMessage(
                move.queue.group(), move.queue.topicId(), move.queue.queueId(), move.offset, move.lease.receiptNonce());
        if (isForOneGroup) {
            return new ConditionalEnqueue(
                    nowMillis, new ConditionalEnqueue.RedriveToGroup(dlqOwnerGroup(move), source), batch);
        }
        return new ConditionalEnqueue(nowMillis, source, batch);
    }
}
