package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.HoldCompact;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.message.Expansion;
import io.argosy.broker.state.message.MessageScan;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactCursor;
import java.nio.ByteBuffer;
import java.util.Optional;

/** The pending messages of a HOLD_COMPACT entry. Each message is expanded from the compact batch on demand. */
final class HeldCompact implements HeldBatch {

    /** The number of messages between saved cursors. Transactions end in any order, but a cursor only moves forward. */
    private static final int STRIDE = 32;

    private final HoldCompact hold;
    private final CompactBatch batch;
    private final Expansion messages;

    /** The saved cursors, one per {@link #STRIDE} messages. Callers advance only copies of them. */
    private final CompactCursor[] cursors;

    HeldCompact(HoldCompact hold) {
        this.hold = hold;
        batch = hold.batch();
        messages = new Expansion(batch, batch.openBodies().orElseThrow(), hold.topic());
        cursors = new CompactCursor[(batch.count() + STRIDE - 1) / STRIDE];
        CompactCursor cursor = batch.cursor();
        for (int i = 0; i < cursors.length; i++) {
            cursor.moveTo(i * STRIDE);
            cursors[i] = cursor.copy();
        }
    }

    private CompactCursor at(int ordinal) {
        CompactCursor cursor = cursors[ordinal / STRIDE].copy();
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
        return hold.user();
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
    public int singlesBytes() {
        return (int) Math.min(Integer.MAX_VALUE, messages.sizeBytes());
    }

    @Override
    public Until until(int ordinal) {
        return hold.until(ordinal);
    }

    @Override
    public int tagHash(int ordinal) {
        if (!batch.hasAttributes()) {
            return 0;
        }
        CompactCursor cursor = at(ordinal);
        MessageScan scan = new MessageScan();
        if (!scan.scanAttributes(batch.bytes(), 0, 0, cursor.systemPosition(), cursor.systemLength())) {
            throw new IllegalStateException("stored attributes are corrupt: " + scan.problem());
        }
        return scan.tagHash();
    }

    @Override
    public ByteBuffer message(int ordinal) {
        return messages.message(at(ordinal));
    }

    @Override
    public Optional<HoldCompact> compactCommand() {
        return Optional.of(hold);
    }
}
