package io.argosy.broker.state.history;

import io.argosy.broker.log.BloomFilter;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.raft.LogEntry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes one history file. Each queue's messages must be added together and in offset order. Not thread-safe. */
public final class HistoryFileWriter {

    /** A file of this size fits into one object of the backup. */
    public static final int FILE_BYTES_MAX = 24 << 20;

    /** Bounds the time that applying the file's commands takes. */
    private static final int EXTENTS_MAX = 4096;

    /** Tag hashes and times to live can make the index of a single batch larger than that of many batches. */
    private static final int PAGE_BYTES_MAX = 32 << 10;

    /** A file is full at half of this number. If one batch then exceeds it, the filter matches every search. */
    private static final int SEARCH_HASHES_MAX = 1 << 19;

    /** A filter beyond both limits is replaced likewise. Otherwise moving tiny compressed records could cause a cut. */
    private static final int SMALL_FILTER_BYTES = 1 << 10;

    private static final int DATA_BYTES_PER_FILTER_BYTE_MIN = 16;

    private static final long HEADER = 0x4152474800000001L;

    /** The fields of an index range that the extents repeat. */
    public interface IndexRange {
        long baseOffset();

        int count();

        long logIndex();

        long timestampMillis();

        long highestRecordTimeSoFarMillis();

        long cumulativeBytesAtStart();

        long cumulativeBytesAtEnd();

        /** Encodes the range for a row of the queue index. */
        byte[] encodeForRow(boolean beginsRow);
    }

    private record Run(int topicId, int queueId, int dataPosition, List<IndexRange> ranges) {

        IndexRange last() {
            return ranges.get(ranges.size() - 1);
        }
    }

    private record Page(Run run, int dataBytes, ByteBuffer bytes) {}

    private final HistoryDirectory.Draft draft;
    private final NavigableSet<Long> boundaries;
    private final List<Page> pages = new ArrayList<>();
    private int pagesBytes;
    private long[] searchHashes = new long[1024];
    private int searchHashCount;

    // The extent that is being written.
    private @Nullable Run run;
    private final ByteBuffer rowTable = ByteBuffer.allocate(HistoryPage.ROWS_MAX * HistoryPage.ROW_BYTES);
    private final ByteArrayOutputStream encodedRanges = new ByteArrayOutputStream();

    /** @param boundaries log indexes at which each extent ends, so that a search for one of them opens no file */
    public HistoryFileWriter(HistoryDirectory.Draft draft, NavigableSet<Long> boundaries) throws IOException {
        this.boundaries = boundaries;
        this.draft = draft;
        draft.append(ByteBuffer.allocate(Long.BYTES).putLong(0, HEADER));
    }

    /** Returns whether the payload belongs in this file. The first one always does. */
    public boolean hasRoomFor(MessagePayload payload) {
        return run == null
                || (draft.sizeBytes() + pagesBytes + encodedRanges.size() + payload.sizeBytes() <= FILE_BYTES_MAX
                        && pages.size() < EXTENTS_MAX
                        && searchHashCount < SEARCH_HASHES_MAX / 2);
    }

    /** Adds a whole range of the queue index, and the command that publishes its messages. */
    public void add(int topicId, int queueId, IndexRange range, MessagePayload payload) throws IOException {
        Run current = run;
        if (current == null
                || current.topicId != topicId
                || current.queueId != queueId
                || current.last().baseOffset() + current.last().count() != range.baseOffset()
                || !Objects.equals(boundaries.floor(current.last().logIndex()), boundaries.floor(range.logIndex()))
                || !rowTable.hasRemaining()
                || encodedRanges.size() >= PAGE_BYTES_MAX) {
            endExtent();
            current = new Run(topicId, queueId, draft.sizeBytes(), new ArrayList<>());
            run = current;
        }
        encodedRanges.writeBytes(range.encodeForRow(current.ranges.isEmpty()));
        current.ranges.add(range);
        HistoryPage.putRow(rowTable, range.count(), payload);
        draft.append(payload.bytes());
    }

    public void addSearchHash(long hash) {
        if (searchHashCount == searchHashes.length && searchHashCount < SEARCH_HASHES_MAX) {
            searchHashes = Arrays.copyOf(searchHashes, 2 * searchHashCount);
        }
        if (searchHashCount < searchHashes.length
                && (searchHashCount == 0 || searchHashes[searchHashCount - 1] != hash)) {
            searchHashes[searchHashCount++] = hash;
        }
    }

    private void endExtent() {
        if (run != null) {
            ByteBuffer page =
                    ByteBuffer.allocate(HistoryPage.HEADER_BYTES + rowTable.position() + encodedRanges.size());
            HistoryPage.putHeader(page, run.dataPosition, run.ranges.size());
            page.put(rowTable.flip()).put(encodedRanges.toByteArray()).flip();
            pages.add(new Page(run, draft.sizeBytes() - run.dataPosition, page));
            pagesBytes += page.remaining();
            rowTable.clear();
            encodedRanges.reset();
        }
    }

    /** Writes the index and the filter, and returns the command that stages the file. */
    public AddHistoryFile finish(long timestampMillis, boolean offloaded) throws IOException {
        endExtent();
        ByteBuffer filter = BloomFilter.of(searchHashes, searchHashCount);
        if (searchHashCount == SEARCH_HASHES_MAX
                || filter.remaining()
                        > Math.max(SMALL_FILTER_BYTES, draft.sizeBytes() / DATA_BYTES_PER_FILTER_BYTE_MIN)) {
            filter = BloomFilter.matchAll();
        }
        double withFilter = 1 + (double) filter.remaining() / (draft.sizeBytes() + pagesBytes);
        List<HistoryExtent> extents = new ArrayList<>();
        for (Page page : pages) {
            IndexRange first = page.run.ranges.get(0);
            IndexRange last = page.run.last();
            extents.add(new HistoryExtent(
                    page.run.topicId,
                    page.run.queueId,
                    first.baseOffset(),
                    last.baseOffset() + last.count(),
                    first.logIndex(),
                    last.logIndex(),
                    first.timestampMillis(),
                    last.timestampMillis(),
                    last.highestRecordTimeSoFarMillis(),
                    first.cumulativeBytesAtStart(),
                    last.cumulativeBytesAtEnd() - first.cumulativeBytesAtStart(),
                    (int) ((page.dataBytes + page.bytes.remaining()) * withFilter),
                    draft.sizeBytes(),
                    page.bytes.remaining(),
                    LogEntry.crcOf(page.bytes)));
            draft.append(page.bytes);
        }
        int filterPosition = draft.sizeBytes();
        draft.append(filter);
        draft.append(ByteBuffer.allocate(Integer.BYTES).putInt(0, LogEntry.crcOf(filter)));
        return new AddHistoryFile(
                timestampMillis, draft.sizeBytes(), draft.checksum(), filterPosition, extents, offloaded);
    }
}
