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
 * Copies pending (delayed and half) messages from the log into the state store before their entries are trimmed. It
 * runs on the leader and proposes one entry at a time, so that producers and consumers are not blocked.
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
     * The target size of the data that one entry adds to the state store. The last message or compact batch may exceed
     * it.
     */
    private static final long ENTRY_BYTES = 2 << 20;

    /**
     * The size limit for copying a compact batch as a whole, measured after conversion to individual messages. The
     * state machine converts the whole batch in one step, so a larger batch is copied message by message instead.
     */
    private static final long BATCH_SINGLES_BYTES_MAX = 32 << 20;

    /**
     * Copies the pending messages of the entries in [fromIndex, upToIndex]. May block on disk I/O.
     *
     * @param bytesMax the number of log bytes after which copying stops; at least one message or batch is copied
     * @param then called once, on a thread that may read the state, with the index up to which the log can now be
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
     * Collects the content of one {@link CopyPendingToStore} command. A compact batch is copied either whole or as its still pending
     * messages, whichever is smaller, so the command is never much larger than the entries that it frees.
     */
    private final class CopyCommandBuilder {

        private final long bytesMax;
        private final List<CopyPendingToStore.Message> messages = new ArrayList<>();
        private final List<CopyPendingToStore.Batch> batches = new ArrayList<>();
        /** The size of the command in the log. */
        private long bytes;

        private long stateBytes;
        private long firstIndex = Long.MAX_VALUE;
        /** The index up to which the log has no pending messages once this command is applied. */
        private long clearUpTo;

        // The following fields describe the entry that is being read.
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

        /** Adds the message, or returns false if it must wait for the next command. */
        boolean add(PendingMessage message) {
            boolean sameEntry = message.logIndex() == readingIndex;
            // Never split a compact batch across commands. Each part on its own could look cheaper to copy as
            // individual messages, while all parts together are larger than the batch.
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
