package io.argosy.broker.leader.publish;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.SerialRunner;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.queue.PublishOutcome;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ObjIntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Combines concurrent sends into shared log entries, because the entry is the main cost of a single message. Sends are
 * grouped into lanes: one lane per client and queue. A send to an idle lane is proposed immediately. Sends that arrive
 * while the lane has an entry in flight accumulate until that entry completes or they fill an entry. Thread-safe.
 *
 * <p>{@link SerialRunner} proposes the entries of a lane in order, on whichever thread is available. The class uses a
 * lock instead of an owner thread, so that a lone send does not pay for a thread hand-off.
 *
 * <p>The applier only passes the outcome of a committed entry to the lane's executor, normally the network thread of the
 * client's connection. That thread responds to the sends and proposes the lane's next entry (ADR 118).
 */
final class SendBatcher {

    private static final Logger log = LoggerFactory.getLogger(SendBatcher.class);

    /** The size limit of a log entry that combines several sends. A single send may exceed it. */
    static final int ENTRY_BYTES = 256 << 10;

    /** Above this total, sends are proposed immediately, and the log's own limits reject the excess. */
    static final int BUFFERED_BYTES_MAX = 8 << 20;

    /** The estimated heap overhead per message. It counts toward an entry's size, and so limits its messages. */
    private static final int OVERHEAD_BYTES = 512;

    /**
     * The maximum time that a send may wait to be batched. After that, it fails with "not the leader". Proposing it so
     * late could store a duplicate: the client may have retried at another leader, and deduplication covers only one
     * minute.
     */
    static final long WAIT_MILLIS_MAX = 10_000;

    /**
     * Identifies the sends of one client to one queue that may share log entries. They are stored in arrival order.
     *
     * @param client the user and client ID of the connection
     * @param batchingKey separates sends that must not share an entry. All messages for immediate delivery have the same
     *     value. Delayed and transactional messages have other values.
     */
    record BatchQueueKey(String client, int topicId, int queueId, long batchingKey) {}

    /**
     * The producer identity, which a log entry stores once for all its messages.
     *
     * @param hash the scope within which messages are deduplicated
     * @param user the producer's user; empty if it is unknown
     */
    record Producer(ClientHash hash, String user) {}

    /**
     * The messages of one send request that go into the same log entry. They are already validated, so they fail only
     * if the whole log entry fails.
     *
     * @param listener receives the entry's outcome and the position of the first of these messages in the entry; called
     *     once, on any thread
     */
    record RequestPart(
            List<IncomingMessage> messages, int messageBytes, ObjIntConsumer<Outcome<PublishOutcome>> listener) {

        private int estimatedBytes() {
            return messageBytes + messages.size() * OVERHEAD_BYTES;
        }
    }

    private final CommandProposer proposer;
    private final WriteGate gate;
    private final InstantSource clock;

    // This object's lock guards the following fields and their contents.
    /** The per-client, per-queue buffers (lanes) that have waiting sends or a log entry in flight. */
    private final Map<BatchQueueKey, BatchQueue> batchQueues = new HashMap<>();

    private long bufferedBytes;

    SendBatcher(CommandProposer proposer, WriteGate gate, InstantSource clock) {
        this.gate = gate;
        this.proposer = proposer;
        this.clock = clock;
    }

    /**
     * Adds the messages to the buffer of their client and queue. They are proposed immediately, unless that buffer has
     * a log entry in flight and can collect more. The caller must not hold a lock.
     *
     * @param executor runs tasks in order. A lane keeps the executor of its first send until it is idle, so that its
     *     outcomes stay in order.
     */
    void add(BatchQueueKey key, Producer producer, RequestPart part, long nowMillis, Executor executor) {
        BatchQueue lane;
        synchronized (this) {
            lane = batchQueues.computeIfAbsent(key, first -> new BatchQueue(key, executor));
            PendingEntry last = lane.queuedEntries.peekLast();
            if (last == null
                    || !last.producer.equals(producer)
                    || last.estimatedBytes + part.estimatedBytes() > ENTRY_BYTES) {
                last = new PendingEntry(producer, nowMillis);
                lane.queuedEntries.add(last);
            }
            last.parts.add(part);
            last.estimatedBytes += part.estimatedBytes();
            bufferedBytes += part.estimatedBytes();
        }
        lane.runner.run();
    }

    private final class BatchQueue {

        private final BatchQueueKey key;
        private final Executor executor;
        private final SerialRunner runner = new SerialRunner(SendBatcher.this, this::nextStep);
        /** The entries that are not proposed yet. Only the last one accepts more sends. */
        private final Deque<PendingEntry> queuedEntries = new ArrayDeque<>(2);

        private int inFlight;

        /** Once an entry fails for lost leadership, waiting sends fail too, so they cannot overtake its retry. */
        private boolean leadershipLost;

        BatchQueue(BatchQueueKey key, Executor executor) {
            this.key = key;
            this.executor = executor;
        }

        private Optional<Runnable> nextStep() {
            PendingEntry first = queuedEntries.peek();
            if (first == null) {
                if (inFlight == 0) {
                    batchQueues.remove(key, this);
                }
                return Optional.empty();
            }
            boolean takesMore = queuedEntries.size() == 1
                    && first.estimatedBytes < ENTRY_BYTES
                    && bufferedBytes < BUFFERED_BYTES_MAX;
            if (inFlight > 0 && takesMore && !leadershipLost) {
                return Optional.empty();
            }
            queuedEntries.remove();
            bufferedBytes -= first.estimatedBytes;
            long nowMillis = clock.millis();
            leadershipLost |= nowMillis - first.sinceMillis > WAIT_MILLIS_MAX;
            if (leadershipLost) {
                leadershipLost = !queuedEntries.isEmpty();
                return Optional.of(() -> first.complete(new Outcome.NotLeader<>(Optional.empty())));
            }
            inFlight++;
            return Optional.of(() -> proposer.propose(
                    first.toCommand(key, nowMillis), PublishOutcome.class, outcome -> dispatchOutcome(first, outcome)));
        }

        /** A failure is handled at once, because it must stop the sends that would overtake its retry. */
        private void dispatchOutcome(PendingEntry entry, Outcome<PublishOutcome> outcome) {
            if (!outcome.isDone()) {
                onOutcome(entry, outcome);
                return;
            }
            try {
                executor.execute(() -> onOutcome(entry, outcome));
            } catch (RejectedExecutionException stopped) {
                onOutcome(entry, outcome); // The lane may also hold sends from other connections.
            }
        }

        private void onOutcome(PendingEntry entry, Outcome<PublishOutcome> outcome) {
            synchronized (SendBatcher.this) {
                inFlight--;
                leadershipLost |= !queuedEntries.isEmpty()
                        && (outcome instanceof Outcome.NotLeader || outcome instanceof Outcome.Unknown);
            }
            gate.withThrottling(key.topicId, entry.estimatedBytes, entry::complete)
                    .accept(outcome);
            runner.run();
        }
    }

    /** The sends that will form one log entry. Not modified once the entry is taken for proposal. */
    private static final class PendingEntry {

        private final Producer producer;
        private final long sinceMillis;
        private final List<RequestPart> parts = new ArrayList<>(1);
        private int estimatedBytes;

        PendingEntry(Producer producer, long sinceMillis) {
            this.producer = producer;
            this.sinceMillis = sinceMillis;
        }

        Command toCommand(BatchQueueKey key, long nowMillis) {
            int count = 0;
            int bytes = 0;
            for (RequestPart part : parts) {
                count += part.messages.size();
                bytes += part.messageBytes;
            }
            PublishBatch.Builder batch =
                    new PublishBatch.Builder(key.topicId, key.queueId, nowMillis, producer.hash, count, bytes);
            List<PendingReleaseCondition> untils = new ArrayList<>(0);
            for (RequestPart part : parts) {
                for (IncomingMessage message : part.messages) {
                    batch.add(message.bytes, message.position, message.length, message.tagHash);
                    message.condition.ifPresent(untils::add);
                }
            }
            return untils.isEmpty()
                    ? batch.build()
                    : new StorePendingMessages(nowMillis, untils, batch.build(), producer.user);
        }

        /** Notifies each send of the outcome. An exception in one listener does not affect the others. */
        void complete(Outcome<PublishOutcome> outcome) {
            int first = 0;
            for (RequestPart part : parts) {
                try {
                    part.listener.accept(outcome, first);
                } catch (RuntimeException e) {
                    log.error("cannot respond to a send user={}", producer.user, e);
                }
                first += part.messages.size();
            }
        }
    }
}
