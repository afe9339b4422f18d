package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.MessageRowCursor;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.raft.LogEntry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages of selected ranges, and returns them in the order of the selection. The log is read once, in its own order,
 * into sorted runs. All runs but the last wait in temporary files. Not thread-safe; it blocks on the disk.
 */
final class PayloadSorter implements Closeable {

    private static final int RUN_BYTES = 16 << 20;
    private static final int READ_BYTES = 1 << 20;
    private static final int SPILL_READ_BYTES = 128 << 10;
    private static final int ENTRIES_PER_READ_MAX = 2048;
    private static final int POSITION_BITS = 24;

    /** A temporary file with payloads in the order of the selection. Each follows its length, ordinal and checksum. */
    private static final class Run {

        static final int HEADER_BYTES = 12;

        final HistoryDirectory.Draft file;
        private ByteBuffer buffer = ByteBuffer.allocate(0);
        private int bufferEnd;

        Run(HistoryDirectory.Draft file) {
            this.file = file;
        }

        void write(MessagePayload payload) throws IOException {
            file.append(ByteBuffer.allocate(HEADER_BYTES)
                    .putInt(payload.sizeBytes())
                    .putInt(payload.firstOrdinal())
                    .putInt(LogEntry.crcOf(payload.bytes()))
                    .flip());
            file.append(payload.bytes());
        }

        /** The payload is valid until the next call. */
        MessagePayload next() throws IOException {
            ByteBuffer header = take(HEADER_BYTES);
            int firstOrdinal = header.getInt(4);
            int checksum = header.getInt(8);
            ByteBuffer bytes = take(header.getInt(0));
            if (LogEntry.crcOf(bytes) != checksum) {
                throw new IOException("a temporary file has a wrong checksum");
            }
            return new MessagePayload(bytes, firstOrdinal);
        }

        private ByteBuffer take(int length) throws IOException {
            if (buffer.remaining() < length) {
                int position = bufferEnd - buffer.remaining();
                int size = Math.min(Math.max(length, SPILL_READ_BYTES), file.sizeBytes() - position);
                buffer = size <= buffer.capacity() && buffer.capacity() <= SPILL_READ_BYTES
                        ? buffer.clear().limit(size)
                        : ByteBuffer.allocate(size);
                file.read(buffer, position);
                bufferEnd = position + size;
            }
            ByteBuffer taken = buffer.slice(buffer.position(), length);
            buffer.position(buffer.position() + length);
            return taken;
        }
    }

    private final List<SelectedRange> ranges;
    private final QueueIndex queues;
    private final MessageLog log;
    private final HistoryDirectory directory;

    /** The positions in the selection of the ranges that are in the log, in log order. */
    private final int[] logOrder;

    private int readCount;
    private final List<Run> runs = new ArrayList<>();

    // By position in the selection. A range that has neither is read from a history file or from the saved messages.
    private final @Nullable Run[] runOf;
    private final @Nullable MessagePayload[] inMemory;

    private @Nullable MessageRowCursor cursor;
    private int cursorEnd;

    PayloadSorter(List<SelectedRange> ranges, QueueIndex queues, MessageLog log, HistoryDirectory directory) {
        this.ranges = ranges;
        this.queues = queues;
        this.log = log;
        this.directory = directory;
        long base = queues.trimIndex();
        logOrder = IntStream.range(0, ranges.size())
                .filter(i -> !queues.isCopied(
                        ranges.get(i).topic().topicId(),
                        ranges.get(i).queueId(),
                        ranges.get(i).range()))
                .mapToLong(i -> (ranges.get(i).range().logIndex() - base) << POSITION_BITS | i)
                .sorted()
                .mapToInt(key -> (int) key & ((1 << POSITION_BITS) - 1))
                .toArray();
        runOf = new @Nullable Run[ranges.size()];
        inMemory = new @Nullable MessagePayload[ranges.size()];
    }

    /** Returns whether {@link #readRun} must be called again before {@link #payloadAt}. */
    boolean hasUnreadEntries() {
        return readCount < logOrder.length;
    }

    void readRun() throws IOException {
        int first = readCount;
        ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
        for (long bytes = 0; bytes < RUN_BYTES && hasUnreadEntries(); ) {
            long[] indexes = Arrays.stream(
                            logOrder, readCount, Math.min(logOrder.length, readCount + ENTRIES_PER_READ_MAX))
                    .mapToLong(this::logIndexAt)
                    .distinct()
                    .toArray();
            for (LogEntry entry : log.readScattered(indexes, buffer.clear())) {
                List<MessageEntry> batches = MessageEntry.allOf(entry);
                for (; hasUnreadEntries() && logIndexAt(logOrder[readCount]) == entry.index(); readCount++) {
                    SelectedRange selected = ranges.get(logOrder[readCount]);
                    int batch = batchOf(batches, selected.range().firstOrdinal());
                    MessagePayload payload = batches.get(batch)
                            .slice(selected.range(), selected.topic().name())
                            .copy();
                    inMemory[logOrder[readCount]] = payload;
                    bytes += payload.sizeBytes();
                }
            }
        }
        if (hasUnreadEntries()) {
            Run run = new Run(directory.newDraft());
            runs.add(run);
            for (int position :
                    Arrays.stream(logOrder, first, readCount).sorted().toArray()) {
                run.write(Objects.requireNonNull(inMemory[position]));
                inMemory[position] = null;
                runOf[position] = run;
            }
        }
    }

    /** Returns the last batch that begins at or before the ordinal. */
    private static int batchOf(List<MessageEntry> batches, int ordinal) {
        int low = 0;
        for (int high = batches.size() - 1; low < high; ) {
            int middle = (low + high + 1) / 2;
            if (batches.get(middle).firstOrdinal() <= ordinal) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    private long logIndexAt(int position) {
        return ranges.get(position).range().logIndex();
    }

    /** Returns the messages of a range. Ask for each position once, in order. The result is valid until the next call. */
    MessagePayload payloadAt(int position) throws IOException {
        MessagePayload payload = inMemory[position];
        Run run = runOf[position];
        if (payload != null || run != null) {
            inMemory[position] = null;
            return run != null ? run.next() : Objects.requireNonNull(payload);
        }
        SelectedRange selected = ranges.get(position);
        if (cursor == null || position >= cursorEnd) {
            cursorEnd = position + 1;
            while (cursorEnd < ranges.size() && ranges.get(cursorEnd).isInQueueOf(selected)) {
                cursorEnd++;
            }
            List<ConsecutiveMessageRange> ofQueue = ranges.subList(position, cursorEnd).stream()
                    .map(SelectedRange::range)
                    .toList();
            cursor = new MessageRowCursor(queues, selected.topic().topicId(), selected.queueId(), ofQueue, READ_BYTES);
        }
        return cursor.rowOf(selected.range())
                .orElseThrow(() -> new IOException("the copy of " + selected.range() + " was deleted"))
                .payload();
    }

    @Override
    public void close() throws IOException {
        for (Run run : runs) {
            run.file.close();
        }
    }
}
