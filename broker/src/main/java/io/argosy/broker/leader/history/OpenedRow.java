package io.argosy.broker.leader.history;

import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.RangeRecordCursor;
import io.argosy.broker.state.queue.SparsePayload;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.RecordCursor;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;

/** A row whose records a compaction pass examines, and which it rewrites without the removed ones. Not thread-safe. */
final class OpenedRow {

    /** Survivors are compressed harder if they exceed the size of the batch that was sent by more than this factor. */
    private static final double GROWTH_MAX = 1.05;

    private final JobRow row;
    private final SelectedRange selected;
    private final ConsecutiveMessageRange range;
    private final MessageEntry batch;
    private final int[] positions;
    private final BitSet removed = new BitSet();

    OpenedRow(JobRow row) {
        this.row = row;
        selected = row.selected();
        range = selected.range();
        batch = SparsePayload.batchOf(row.payload());
        positions = range.positions();
    }

    /** Passes each record and its offset to the action. */
    void forEachRecord(ObjLongConsumer<RecordCursor> action) {
        long base = range.baseOffset();
        for (RangeRecordCursor cursor = batch.records(range.subRange(base, base + positions.length)); cursor.next(); ) {
            action.accept(cursor.record(), base + positions[(int) (cursor.offset() - base)]);
        }
    }

    void remove(long offset) {
        removed.set((int) (offset - range.baseOffset()));
    }

    /** Returns the rows that replace this one. */
    List<JobRow> remainder(boolean mayBeSparse) {
        if (removed.isEmpty()) {
            return List.of(row);
        }
        if (removed.cardinality() == positions.length) {
            return List.of(JobRow.ofGap(selected.with(range.toGap())));
        }
        RecordCodec codec = SparsePayload.codecOf(row.payload());
        return mayBeSparse ? List.of(sparseRow(codec)) : rowPerRun(codec);
    }

    private JobRow sparseRow(RecordCodec codec) {
        int[] kept = IntStream.range(0, positions.length)
                .filter(i -> !removed.get(positions[i]))
                .toArray();
        MessagePayload command =
                batch.slicer(range, selected.topic().name(), RecordCodec.NONE).copy(kept, 0);
        long wantedBytes =
                Math.max((long) (GROWTH_MAX * range.sizeBytes()), row.payload().sizeBytes());
        MessagePayload payload = SparsePayload.encode(command, kept.length, codec, wantedBytes);
        return new JobRow(
                selected.with(range.toSparseRange(kept, MessageEntry.of(command), payload.sizeBytes())), payload);
    }

    private List<JobRow> rowPerRun(RecordCodec codec) {
        MessageEntry.Slicer slicer = batch.slicer(range, selected.topic().name(), codec);
        List<JobRow> rows = new ArrayList<>();
        for (int first = 0, end; first < range.count(); first = end) {
            end = removed.get(first) ? removed.nextClearBit(first) : removed.nextSetBit(first);
            end = end < 0 ? range.count() : end;
            ConsecutiveMessageRange part = range.subRange(range.baseOffset() + first, range.baseOffset() + end);
            if (removed.get(first)) {
                rows.add(JobRow.ofGap(selected.with(part.toGap())));
            } else {
                MessagePayload payload = slicer.copy(IntStream.range(first, end).toArray(), first);
                rows.add(new JobRow(selected.with(part.toWholeRange(MessageEntry.of(payload))), payload));
            }
        }
        return rows;
    }
}
