package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The delayed or transactional messages of a log entry that stores them in the batch format of the Argosy client (a
 * HOLD_COMPACT command). Each message is extracted from the batch on demand.
 */
final class CompactPendingBatch implements PendingMessageBatch {

    /** Saved cursors give fast random access: a cursor only moves forward, but transactions end in any order. */
    private static final int MESSAGES_PER_CURSOR = 32;

    private final StorePendingBatch command;
    private final CompactBatch batch;
    private final CompactBatchExpander expander;

    /** One cursor per {@link #MESSAGES_PER_CURSOR} messages. They are never moved; a reader advances a copy. */
    private final CompactBatchCursor[] cursors;

    CompactPendingBatch(StorePendingBatch command) {
        this.command = command;
        batch = command.batch();
        expander = new CompactBatchExpander(batch, batch.decompressBodies().orElseThrow(), command.topic());
        cursors = new CompactBatchCursor[(batch.count() + MESSAGES_PER_CURSOR - 1) / MESSAGES_PER_CURSOR];
        CompactBatchCursor cursor = batch.cursor();
        for (int i = 0; i < cursors.length; i++) {
            cursor.moveTo(i * MESSAGES_PER_CURSOR);
            cursors[i] = cursor.copy();
        }
    }

    private CompactBatchCursor cursorAt(int ordinal) {
        CompactBatchCursor cursor = cursors[ordinal / MESSAGES_PER_CURSOR].copy();
        cursor.moveTo(ordinal);
        return cursor;
    }

    @Override
    public int topicId() {
        return batch.topicId();
    }

    @Override
    public int queueId() {
        return batch.queueId();
    }

    @Override
    public String user() {
        return command.user();
    }

    @Override
    public int count() {
        return batch.count();
    }

    @Override
    public int sizeBytes() {
        return batch.sizeBytes();
    }

    @Override
    public int expandedBytes() {
        return (int) Math.min(Integer.MAX_VALUE, expander.sizeBytes());
    }

    @Override
    public PendingReleaseCondition releaseCondition(int ordinal) {
        return command.releaseCondition(ordinal);
    }

    @Override
    public int tagHash(int ordinal) {
        if (!batch.hasAttributes()) {
            return 0;
        }
        CompactBatchCursor cursor = cursorAt(ordinal);
        ProtoMessageValidator scan = new ProtoMessageValidator();
        if (!scan.scanAttributes(
                batch.bytes(), 0, 0, cursor.systemPropertiesPosition(), cursor.systemPropertiesLength())) {
            throw new IllegalStateException("stored attributes are corrupt: " + scan.problem());
        }
        return scan.tagHash();
    }

    @Override
    public ByteBuffer message(int ordinal) {
        return expander.message(cursorAt(ordinal));
    }

    @Override
    public Optional<StorePendingBatch> compactCommand() {
        return Optional.of(command);
    }
}
