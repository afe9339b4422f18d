package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.state.command.CopyPendingToStore;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageBatch;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.store.StoreClosedException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies pending messages (delayed or uncommitted transactional messages) from the log into the state store before
 * their log entries are trimmed. It runs on the leader and proposes one log entry at a time, so that producers and
 * consumers are not blocked.
 *
 * @param workers the threads that may read the state store and the log
 */
public record PreTrimPendingCopier(
        CommandProposer proposals,
        PendingMessageTable waiting,
        PendingMessageReader bodies,
        Executor workers,
        InstantSource clock) {

    private static final Logger log = LoggerFactory.getLogger(PreTrimPendingCopier.class);

    /**
     * The target number of message bytes that one log entry copies into the state store. The last message or batch in
     * the entry may exceed it.
     */
    private static final long ENTRY_BYTES = 2 << 20;

    /**
     * The largest producer batch that is copied to the state store as a unit, measured by its size after unpacking. The
     * state machine unpacks a batch in one step, so the messages of a larger batch are copied individually.
     */
    private static final long BATCH_SINGLES_BYTES_MAX = 32 << 20;

    /**
     * Copies the delayed and uncommitted transactional messages in the log range [fromIndex, upToIndex] to the state
     * store. May block on disk I/O.
     *
     * @param bytesMax the number of log bytes after which copying stops; at least one message or batch is copied
     * @param then called once, on a thread that may read the state store, with the index up to which the log can now be
     *     trimmed; this is {@code upToIndex} unless copying stopped early
     */
    void keep(long fromIndex, long upToIndex, long bytesMax, LongConsumer then) {
        CopyCommandBuilder step = new CopyCommandBuilder(upToIndex, Math.max(1, bytesMax));
        try {
            waiting.scanInLog(fromIndex, upToIndex + 1, step::add);
        } catch (StoreClosedException e) {
            throw e;
        } catch (RuntimeException e) {
            log.error(
                    "cannot trim the log past unreadable delayed or half messages. If no replica has them,"
                            + " find them with 'argosy timer list' and 'argosy txn list', then cancel them or roll them"
                            + " back reason={}",
                    e.toString());
            step.clearUpTo = Math.min(step.clearUpTo, Math.max(fromIndex, step.readingIndex) - 1);
        }
        if (step.bytes == 0) {
            then.accept(step.clearUpTo);
            return;
        }
        long clearBefore = step.firstIndex - 1;
        long clearAfter = step.clearUpTo;
        long bytesLeft = bytesMax - step.bytes;
        proposals.propose(
                new CopyPendingToStore(clock.millis(), step.messages, step.batches),
                outcome -> workers.execute(() -> {
                    if (!outcome.isDone()) {
                        log.warn(
                                "cannot trim the log past delayed or half messages, retrying at the next check result={}",
                                outcome);
                    }
                    if (outcome.isDone() && clearAfter < upToIndex && bytesLeft > 0) {
                        keep(clearAfter + 1, upToIndex, bytesLeft, then);
                    } else {
                        then.accept(outcome.isDone() ? clearAfter : clearBefore);
                    }
                }));
    }

    /**
     * Builds one command that copies delayed and uncommitted transactional messages to the state store. For a producer
     * batch, the command contains either the whole batch or only the messages that are still waiting, whichever is
     * smaller. The command is therefore never much larger than the log entries that it frees.
     */
    private final class CopyCommandBuilder {

        private final long bytesMax;
        private final List<CopyPendingToStore.Message> messages = new ArrayList<>();
        private final List<CopyPendingToStore.Batch> batches = new ArrayList<>();
        /** The size of the command in the log. */
        private long bytes;

        private long stateBytes;
        private long firstIndex = Long.MAX_VALUE;
        /**
         * The index up to which the log can be trimmed once this command has copied its messages to the state store.
         */
        private long clearUpTo;

        // The following fields describe the log entry whose messages are currently being added to the command.
        private long readingIndex;
        private @Nullable PendingMessageBatch reading;
        private Optional<StorePendingBatch> compact = Optional.empty();
        private int messagesBefore;
        private long bytesBefore;
        private boolean takenWhole;

        CopyCommandBuilder(long upToIndex, long bytesMax) {
            this.clearUpTo = upToIndex;
            this.bytesMax = bytesMax;
        }

        /** Adds the message to the copy command that is being built. Returns false if the command is full. */
        boolean add(PendingMessage message) {
            boolean sameEntry = message.logIndex() == readingIndex;
            // Never split a producer's batch across two commands, even if this command is full. A command copies either
            // the whole batch or its individual messages, whichever is smaller. After a split, each command could
            // choose individual messages, although together they are larger than the batch.
            if ((bytes >= bytesMax || stateBytes >= ENTRY_BYTES) && !(sameEntry && compact.isPresent())) {
                clearUpTo = message.logIndex() - 1;
                return false;
            }
            PendingMessageBatch batch = sameEntry && reading != null ? reading : read(message.logIndex());
            if (takenWhole) {
                return true;
            }
            PendingMessage whole = PendingMessageReader.withBytes(message, batch);
            messages.add(new CopyPendingToStore.Message(whole.ticket(), whole.tagHash(), whole.bytes()));
            bytes += CopyPendingToStore.MESSAGE_OVERHEAD_BYTES + whole.bytes().remaining();
            stateBytes +=
                    CopyPendingToStore.MESSAGE_OVERHEAD_BYTES + whole.bytes().remaining();
            if (compact.isPresent() && bytes - bytesBefore > batch.sizeBytes()) {
                messages.subList(messagesBefore, messages.size()).clear();
                batches.add(new CopyPendingToStore.Batch(readingIndex, compact.get()));
                stateBytes += batch.expandedBytes() - (bytes - bytesBefore);
                bytes = bytesBefore + batch.sizeBytes();
                takenWhole = true;
            }
            return true;
        }

        private PendingMessageBatch read(long logIndex) {
            readingIndex = logIndex;
            PendingMessageBatch batch = bodies.batch(logIndex);
            reading = batch;
            compact = batch.compactCommand().filter(any -> batch.expandedBytes() <= BATCH_SINGLES_BYTES_MAX);
            firstIndex = Math.min(firstIndex, logIndex);
            messagesBefore = messages.size();
            bytesBefore = bytes;
            takenWhole = false;
            return batch;
        }
    }
}
