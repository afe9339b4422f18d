package io.argosy.broker.leader.history;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.SparsePayload;
import io.argosy.broker.state.topic.TopicView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/** Reads the messages of a topic on the calling thread, wherever they are stored. Thread-safe; it blocks on the disk. */
public record MessageScanner(ReplicatedState state, MessageLog log) {

    /** Fits into one run of the {@link PayloadSorter}, so that a scan writes no temporary file. */
    private static final long BYTES_MAX = 8 << 20;

    /** Receives a serialized message, which is valid only during the call. */
    @FunctionalInterface
    public interface Visitor {
        void visit(int queueId, long offset, ByteBuffer message) throws IOException;
    }

    /**
     * Visits the next few megabytes of messages, without lost and aborted ones.
     *
     * @param nextOffsets by queue ID, the offsets at which the scan begins. They are advanced past the visited messages
     */
    public void scan(TopicView topic, long[] nextOffsets, Visitor visitor) throws IOException {
        List<SelectedRange> ranges = select(topic, nextOffsets);
        try (var payloads = new PayloadSorter(
                ranges, state.queues(), log, state.localHistory().directory())) {
            while (payloads.hasUnreadEntries()) {
                payloads.readRun();
            }
            for (int i = 0; i < ranges.size(); i++) {
                SelectedRange selected = ranges.get(i);
                ConsecutiveMessageRange range = selected.range();
                if (range.hasMessages() && !state.queues().isAborted(topic.topicId(), selected.queueId(), range)) {
                    visit(selected, SparsePayload.batchOf(payloads.payloadAt(i)), nextOffsets, visitor);
                }
                nextOffsets[selected.queueId()] = range.endOffset();
            }
        }
    }

    /** Selects an offloaded extent alone. A scan that needs more files than the cache holds would download them more than once. */
    private List<SelectedRange> select(TopicView topic, long[] nextOffsets) {
        QueueIndex queues = state.queues();
        int topicId = topic.topicId();
        for (int id = 0; id < nextOffsets.length; id++) {
            int queueId = id;
            long from = Math.max(nextOffsets[queueId], queues.minOffset(topicId, queueId));
            HistoryExtent extent =
                    state.history().offloadedExtentAt(topicId, queueId, from).orElse(null);
            if (extent != null) {
                List<SelectedRange> ranges = new ArrayList<>();
                queues.visitStoredRanges(
                        topicId,
                        queueId,
                        from,
                        extent.endOffset(),
                        range -> ranges.add(new SelectedRange(topic, queueId, range)));
                return ranges;
            }
        }
        return new RangeSelector(queues)
                .fromOffsets(topic, nextOffsets, Long.MAX_VALUE, BYTES_MAX)
                .ranges();
    }

    private static void visit(SelectedRange selected, MessageEntry batch, long[] nextOffsets, Visitor visitor)
            throws IOException {
        if (batch.isLost()) {
            return;
        }
        ConsecutiveMessageRange range = selected.range();
        IntFunction<ByteBuffer> byOrdinal = batch.messages(selected.topic().name());
        int[] positions = range.positions();
        for (int i = 0; i < positions.length; i++) {
            long offset = range.baseOffset() + positions[i];
            if (offset >= nextOffsets[selected.queueId()]) {
                visitor.visit(selected.queueId(), offset, byOrdinal.apply(range.firstOrdinal() + i));
            }
        }
    }
}
