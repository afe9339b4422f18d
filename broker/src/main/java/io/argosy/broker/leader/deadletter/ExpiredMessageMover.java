package io.argosy.broker.leader.deadletter;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.LeaseTable;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConditionalEnqueue.LeasedMessage;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.LeaseRanges.Range;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.message.DeadLetterSplicer;
import io.argosy.broker.state.message.DeadLetterSplicer.Copy;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves messages whose time to live has ended to their consumer group's dead-letter queue. One log entry appends a batch
 * of copies and acknowledges the originals, so each message moves exactly once. Queues take turns, and each has at most
 * one batch in flight, which keeps its order. Runs on the event loop; worker threads load and encode the messages.
 */
public final class ExpiredMessageMover {

    private static final Logger log = LoggerFactory.getLogger(ExpiredMessageMover.class);

    private static final String REASON = "ttl-expired";
    private static final int BATCHES_IN_FLIGHT_MAX = 2;
    private static final int BATCH_OFFSETS_MAX = 2048;
    /** Only a batch of one message can be larger. */
    private static final int BATCH_BYTES_MAX = 2 << 20;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Source(ActiveSubscription active, int queueId) {}

    private final DeadLetterMover deadLetters;
    private final LeaseContext context;
    /** The queues that wait for their turn, have a batch in flight, or wait for a retry. */
    private final Set<Source> sources = new HashSet<>();

    private final Deque<Source> waiting = new ArrayDeque<>();
    private int batchesInFlight;
    private long lastLogNanos;

    public ExpiredMessageMover(DeadLetterMover deadLetters) {
        this.deadLetters = deadLetters;
        this.context = deadLetters.leases;
        this.lastLogNanos = context.loop().nanoTime() - LOG_INTERVAL_NANOS;
    }

    /** Moves the queue's {@linkplain LeaseTable#reservedExpired reserved messages} until none is left. */
    public void add(ActiveSubscription active, int queueId) {
        Source source = new Source(active, queueId);
        if (sources.add(source)) {
            context.loop().execute(() -> enqueue(source));
        }
    }

    private void enqueue(Source source) {
        waiting.addLast(source);
        startBatches();
    }

    private void startBatches() {
        while (batchesInFlight < BATCHES_IN_FLIGHT_MAX && !waiting.isEmpty()) {
            Source source = waiting.removeFirst();
            List<Range> reserved = source.active.subscription.leases.reservedExpired(source.queueId, BATCH_OFFSETS_MAX);
            if (source.active.closed() || reserved.isEmpty()) {
                sources.remove(source);
                source.active.wake(); // Retention or an operator may have removed the messages that blocked delivery.
            } else {
                batchesInFlight++;
                new Batch(source, reserved).start();
            }
        }
    }

    private CompletableFuture<Void> propose(Command command) {
        CompletableFuture<Outcome<?>> outcome = new CompletableFuture<>();
        context.proposer().propose(command, outcome::complete);
        return outcome.thenAccept(ExpiredMessageMover::requireDone);
    }

    private static void requireDone(Outcome<?> outcome) {
        if (!outcome.isDone()) {
            throw new IllegalStateException("the log entry was not committed: " + outcome);
        }
    }

    private final class Batch {

        private final Source source;
        private final GroupQueueKey queue;
        private final String dlqName;
        private final List<Range> leases;
        private final long firstOffset;
        /** The messages that were lost in a damaged backup, and have no content to move. */
        private final Set<Long> lostOffsets = new HashSet<>();

        Batch(Source source, List<Range> leases) {
            this.source = source;
            this.queue = new GroupQueueKey(source.active.key.group(), source.active.key.topicId(), source.queueId);
            this.dlqName = ResourceNames.DEAD_LETTER_PREFIX + queue.group();
            this.leases = leases;
            this.firstOffset = leases.get(0).first();
        }

        void start() {
            // The log entry refers to the leases, so they must be committed first.
            CompletableFuture<Outcome<?>> leased = new CompletableFuture<>();
            context.replicator().onCommit(leased::complete);
            int span = (int) (leases.get(leases.size() - 1).end() - firstOffset);
            CompletableFuture<Void> _ = leased.thenAccept(ExpiredMessageMover::requireDone)
                    .thenCompose(done -> context.topics().topic(dlqName).isPresent()
                            ? CompletableFuture.<Void>completedFuture(null)
                            : propose(deadLetters.creationCommand(dlqName)))
                    .thenComposeAsync(
                            done -> context.queueMessages()
                                    .read(queue.topicId(), queue.queueId(), firstOffset, span, BATCH_BYTES_MAX),
                            context.workers())
                    .thenComposeAsync(this::move, context.workers())
                    .whenComplete((done, failure) -> context.loop().execute(() -> finish(failure)));
        }

        private CompletableFuture<Void> move(List<StoredMessage> messages) {
            TopicView dlq = context.topics()
                    .topic(dlqName)
                    .orElseThrow(() -> new IllegalStateException("topic " + dlqName
                            + " cannot be created: the broker group has reached its maximum number of queues"));
            // The copies pass the same gate as sends, because they fill the log as quickly.
            WriteGate gate = deadLetters.gate();
            gate.rejectionReason()
                    .or(() ->
                            gate.deadLetterRejectionReason(dlq, context.topics().nameOf(queue.topicId())))
                    .ifPresent(reason -> {
                        throw new IllegalStateException(reason);
                    });
            List<Copy> copies = new ArrayList<>();
            List<LeasedMessage> originals = new ArrayList<>();
            int bytes = 0;
            int rangeIndex = 0;
            Lease lease = leases.get(0).lease();
            DeadLetterSplicer splicer = splicer(lease);
            long expected = Math.max(firstOffset, context.queueMessages().minOffset(queue.topicId(), queue.queueId()));
            for (StoredMessage message : messages) {
                long offset = message.offset();
                // Compaction has removed the messages in between.
                LongStream.range(
                                expected,
                                Math.min(offset, leases.get(leases.size() - 1).end()))
                        .forEach(lostOffsets::add);
                expected = Math.max(expected, offset + 1);
                while (rangeIndex < leases.size() && leases.get(rangeIndex).end() <= offset) {
                    rangeIndex++;
                }
                if (message.isLost()) {
                    lostOffsets.add(offset);
                } else if (rangeIndex < leases.size() && leases.get(rangeIndex).first() <= offset) {
                    if (!lease.equals(leases.get(rangeIndex).lease())) {
                        lease = leases.get(rangeIndex).lease();
                        splicer = splicer(lease);
                    }
                    Copy copy = splicer.copy(message.bytes(), offset);
                    if (!copies.isEmpty() && bytes + copy.bytes().remaining() > BATCH_BYTES_MAX) {
                        break;
                    }
                    copies.add(copy);
                    originals.add(new LeasedMessage(
                            queue.group(), queue.topicId(), queue.queueId(), offset, lease.receiptNonce()));
                    bytes += copy.bytes().remaining();
                }
            }
            if (copies.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            long nowMillis = context.clock().millis();
            var batch = new PublishBatch.Builder(
                    dlq.topicId(), 0, nowMillis, PublishBatch.ClientHash.NONE, copies.size(), bytes);
            copies.forEach(copy -> batch.add(copy.bytes(), 0, copy.bytes().remaining(), copy.tagHash()));
            var cause = new ConditionalEnqueue.Expired(originals);
            int writtenBytes = bytes;
            return propose(new ConditionalEnqueue(nowMillis, cause, batch.build()))
                    .thenCompose(done -> {
                        CompletableFuture<Void> throttled = new CompletableFuture<>();
                        deadLetters
                                .gate()
                                .respondWithThrottling(dlq.topicId(), writtenBytes, () -> throttled.complete(null));
                        return throttled;
                    });
        }

        private DeadLetterSplicer splicer(Lease lease) {
            String topic = context.topics()
                    .topic(queue.topicId())
                    .orElseThrow(() -> new IllegalStateException("the topic was deleted"))
                    .name();
            return new DeadLetterSplicer(
                    dlqName,
                    topic,
                    DeadLetterMover.sharedProperties(topic, queue, lease, REASON),
                    DeadLetterMover.REPLACED_PROPERTIES);
        }

        private void finish(@Nullable Throwable failure) {
            batchesInFlight--;
            if (source.active.closed() || updateLeases()) {
                source.active.wake();
                enqueue(source);
                return;
            }
            FileNotCachedException miss = FileNotCachedException.in(failure).orElse(null);
            if (miss != null) {
                // Other queues continue meanwhile, because the store may be down.
                var _ = miss.download().thenRunAsync(() -> enqueue(source), context.loop()::execute);
                startBatches();
                return;
            }
            long nowNanos = context.loop().nanoTime();
            if (nowNanos - lastLogNanos >= LOG_INTERVAL_NANOS) {
                lastLogNanos = nowNanos;
                log.warn(
                        "cannot move expired messages to the dead-letter queue, retrying group={} topicId={} queueId={}"
                                + " offset={}",
                        queue.group(),
                        queue.topicId(),
                        queue.queueId(),
                        firstOffset,
                        failure);
            }
            context.loop().scheduleAt(nowNanos + RETRY_NANOS, () -> enqueue(source));
            startBatches();
        }

        /**
         * Takes the result from the applied state, which also covers an earlier attempt whose outcome was unknown.
         *
         * @return whether any message of the batch is no longer reserved
         */
        private boolean updateLeases() {
            LeaseTable table = source.active.subscription.leases;
            int queueId = queue.queueId();
            // An operator can change the setting to get past messages that cannot be moved.
            boolean discard = context.groupTable().settings(queue.group()).discardsExpired();
            for (Range range : leases) {
                long from = range.first();
                while (from < range.end()) {
                    long unacked = Math.min(range.end(), context.groupTable().nextUnacked(queue, from));
                    if (from < unacked) {
                        table.onRangeMoved(queueId, from, unacked);
                    } else if ((discard || lostOffsets.contains(from)) && table.isReservedExpired(queueId, from)) {
                        table.discardExpired(queueId, from, 1);
                    }
                    from = Math.max(unacked, from + 1);
                }
            }
            if (table.isReservedExpired(queueId, firstOffset)) {
                table.dropBelow(queueId, context.queueMessages().minOffset(queue.topicId(), queueId));
            }
            return leases.stream()
                    .flatMapToLong(Range::offsets)
                    .anyMatch(offset -> !table.isReservedExpired(queueId, offset));
        }
    }
}
