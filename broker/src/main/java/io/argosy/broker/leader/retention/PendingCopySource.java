package io.argosy.broker.leader.retention;

import io.argosy.broker.state.command.Command;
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
import org.jspecify.annotations.Nullable;

/** Builds the KEEP commands that copy pending messages (delayed or uncommitted transactional messages). */
record PendingCopySource(PendingMessageTable pendingTable, PendingMessageReader pendingReader, InstantSource clock)
        implements CopySource {

    /** The target number of message bytes per log entry. The last message or batch may exceed it. */
    private static final long ENTRY_BYTES = 2 << 20;

    /**
     * The largest producer batch that is copied to the state store as a unit, measured by its size after unpacking. The
     * state machine unpacks a batch in one step, so the messages of a larger batch are copied individually.
     */
    private static final long UNPACKED_BATCH_BYTES_MAX = 32 << 20;

    @Override
    public Step nextCopyStep(long fromIndex, long upToIndex, long bytesMax) {
        CopyCommandBuilder step = new CopyCommandBuilder(upToIndex, bytesMax);
        Optional<String> problem = Optional.empty();
        try {
            pendingTable.scanMessagesInLog(fromIndex, upToIndex + 1, step::add);
        } catch (StoreClosedException e) {
            throw e;
        } catch (RuntimeException e) {
            problem = Optional.of("cannot trim the log past unreadable delayed or half messages. If no replica has"
                    + " them, find them with 'argosy timer list' and 'argosy txn list', then cancel them or roll them"
                    + " back. Cause: " + e);
            step.trimmableUpToIndex = Math.min(step.trimmableUpToIndex, Math.max(fromIndex, step.currentLogIndex) - 1);
        }
        Optional<Command> command = step.bytes == 0
                ? Optional.empty()
                : Optional.of(new CopyPendingToStore(clock.millis(), step.messages, step.batches));
        return new Step(
                command,
                step.bytes,
                Math.min(step.trimmableUpToIndex, step.firstIndex - 1),
                step.trimmableUpToIndex,
                problem);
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

        private long stateStoreBytes;
        private long firstIndex = Long.MAX_VALUE;
        /** The index up to which the log can be trimmed once this command is applied. */
        private long trimmableUpToIndex;

        // The following fields describe the log entry whose messages are currently being added to the command.
        private long currentLogIndex;
        private @Nullable PendingMessageBatch currentBatch;
        private Optional<StorePendingBatch> compactBatch = Optional.empty();
        private int messageCountBeforeBatch;
        private long bytesBeforeBatch;
        private boolean wholeBatchCopied;

        CopyCommandBuilder(long upToIndex, long bytesMax) {
            this.trimmableUpToIndex = upToIndex;
            this.bytesMax = bytesMax;
        }

        /** Adds the message to the copy command that is being built. Returns false if the command is full. */
        boolean add(PendingMessage message) {
            boolean sameEntry = message.logIndex() == currentLogIndex;
            // Never split a producer's batch across two commands, even if this command is full. A command copies either
            // the whole batch or its individual messages, whichever is smaller. After a split, each command could
            // choose individual messages, although together they are larger than the batch.
            if ((bytes >= bytesMax || stateStoreBytes >= ENTRY_BYTES) && !(sameEntry && compactBatch.isPresent())) {
                trimmableUpToIndex = message.logIndex() - 1;
                return false;
            }
            PendingMessageBatch batch = sameEntry && currentBatch != null ? currentBatch : read(message.logIndex());
            if (wholeBatchCopied) {
                return true;
            }
            PendingMessage whole = PendingMessageReader.loadPayload(message, batch);
            messages.add(new CopyPendingToStore.Message(whole.ticket(), whole.tagHash(), whole.bytes()));
            bytes += CopyPendingToStore.MESSAGE_OVERHEAD_BYTES + whole.bytes().remaining();
            stateStoreBytes +=
                    CopyPendingToStore.MESSAGE_OVERHEAD_BYTES + whole.bytes().remaining();
            if (compactBatch.isPresent() && bytes - bytesBeforeBatch > batch.sizeBytes()) {
                messages.subList(messageCountBeforeBatch, messages.size()).clear();
                batches.add(new CopyPendingToStore.Batch(currentLogIndex, compactBatch.get()));
                stateStoreBytes += batch.expandedBytes() - (bytes - bytesBeforeBatch);
                bytes = bytesBeforeBatch + batch.sizeBytes();
                wholeBatchCopied = true;
            }
            return true;
        }

        private PendingMessageBatch read(long logIndex) {
            currentLogIndex = logIndex;
            PendingMessageBatch batch = pendingReader.batch(logIndex);
            currentBatch = batch;
            compactBatch = batch.compactCommand().filter(any -> batch.expandedBytes() <= UNPACKED_BATCH_BYTES_MAX);
            firstIndex = Math.min(firstIndex, logIndex);
            messageCountBeforeBatch = messages.size();
            bytesBeforeBatch = bytes;
            wholeBatchCopied = false;
            return batch;
        }
    }
}
