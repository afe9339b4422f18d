package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.history.HistoryTable.Located;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.VerifiedBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads history files, and verifies the checksum of every part. Thread-safe. Methods block on the disk, and throw {@link
 * CorruptEntryException} if this replica lacks the file or its copy is corrupt. For an offloaded file, that is normally a
 * {@link FileNotCachedException}.
 */
public final class HistoryReader {

    private static final long PAGE_CACHE_BYTES = 8 << 20;
    private static final int CACHE_OVERHEAD_BYTES = 160;

    private record CachedPage(HistoryFileName file, HistoryPage page) {}

    private final HistoryTable table;
    private final HistoryDirectory directory;
    private final LogIndexLruCache<CachedPage> pages =
            new LogIndexLruCache<>(PAGE_CACHE_BYTES, cached -> cached.page.sizeBytes() + CACHE_OVERHEAD_BYTES);

    private volatile OffloadedFileCache cache = OffloadedFileCache.NONE;

    public HistoryReader(HistoryTable table, HistoryDirectory directory) {
        this.table = table;
        this.directory = directory;
    }

    /** Sets the source of offloaded files, and forgets the pages that were read so far. */
    public void setCache(OffloadedFileCache cache) {
        this.cache = cache;
        pages.clear();
    }

    private <T> T withDirectoryOf(HistoryFile file, int topicId, Function<HistoryDirectory, T> read) {
        return file.isOffloaded() ? cache.read(file, topicId, read) : read.apply(directory);
    }

    private ByteBuffer readPart(Located located, int position, int length) {
        return withDirectoryOf(
                located.file(),
                located.extent().topicId(),
                files -> files.read(located.file().name(), position, length));
    }

    /** Tells the cache that the rows from {@code firstRow} up to {@code endRow} were read. */
    private void reportProgress(Located located, HistoryPage page, int firstRow, int endRow) {
        if (!located.file().isOffloaded()) {
            return;
        }
        if (endRow == page.rowCount()) {
            cache.onExtentFinished(located.file(), located.extent());
        }
        // A reader that passes the start of an extent reads in sequence. A lookup of one message rarely hits that row.
        if (firstRow == 0) {
            cache.readAheadAfter(located.file(), located.extent().topicId(), count -> table.filesAfter(located, count));
        }
    }

    /** Returns the extent's ranges, encoded as a row of the queue index. The file must not be lost. */
    public byte[] indexRanges(Located located) {
        return page(located).indexRanges();
    }

    /** Returns the Bloom filter of a live file. */
    public ByteBuffer filter(HistoryFile file) {
        int length = file.name().sizeBytes() - file.filterPosition() - Integer.BYTES;
        ByteBuffer bytes = withDirectoryOf(
                file,
                file.topics().get(0).topicId(),
                files -> files.read(file.name(), file.filterPosition(), length + Integer.BYTES));
        return verified(file, bytes.slice(0, length), bytes.getInt(length));
    }

    /**
     * Reads consecutive rows with one disk read. The first holds {@code fromOffset}. Further rows follow while they begin below
     * {@code toOffset} and fit into {@code bytesMax}. Their payloads share one buffer.
     *
     * @return no row if no live file holds the offset
     */
    public List<MessageRow> read(int topicId, int queueId, long fromOffset, long toOffset, long bytesMax) {
        return withExtentAt(topicId, queueId, fromOffset, located -> read(located, fromOffset, toOffset, bytesMax))
                .orElse(List.of());
    }

    /** Reads from the live extent that holds the offset, and looks again if its file is replaced meanwhile. */
    public <T> Optional<T> withExtentAt(int topicId, int queueId, long offset, Function<Located, T> read) {
        while (true) {
            Optional<Located> located = table.extentAtOrAfter(topicId, queueId, offset)
                    .filter(found -> found.extent().firstOffset() <= offset);
            try {
                return located.map(read);
            } catch (CorruptEntryException e) {
                HistoryFile file = located.orElseThrow().file();
                if (file.equals(table.manifest().files().get(file.id()))) {
                    throw e;
                }
            }
        }
    }

    private List<MessageRow> read(Located located, long fromOffset, long toOffset, long bytesMax) {
        HistoryExtent extent = located.extent();
        if (located.file().state() == HistoryFile.State.LOST) {
            var lost = new MarkLost(extent.firstMillis(), extent.firstLogIndex(), extent.lastLogIndex());
            return List.of(new MessageRow(
                    extent.topicId(),
                    extent.queueId(),
                    extent.firstOffset(),
                    extent.endOffset(),
                    new MessagePayload(lost.encode(), 0)));
        }
        HistoryPage page = page(located);
        RowStart start = rowContaining(extent, page, fromOffset);
        int first = start.row;
        long offset = start.offset;
        int end = first + 1;
        int length = page.length(first);
        long endOffset = offset + page.offsetCount(first);
        for (; end < page.rowCount() && endOffset < toOffset && length + page.length(end) <= bytesMax; end++) {
            length += page.length(end);
            endOffset += page.offsetCount(end);
        }
        ByteBuffer data = readPart(located, start.position, length);
        reportProgress(located, page, first, end);
        List<MessageRow> rows = new ArrayList<>(end - first);
        for (int row = first, at = 0; row < end; at += page.length(row++)) {
            ByteBuffer bytes = data.slice(at, page.length(row));
            rows.add(new MessageRow(
                    extent.topicId(),
                    extent.queueId(),
                    offset,
                    offset + page.offsetCount(row),
                    new MessagePayload(
                            bytes.hasRemaining() ? verified(located.file(), bytes, page.checksum(row)) : bytes,
                            page.firstOrdinal(row))));
            offset += page.offsetCount(row);
        }
        return rows;
    }

    private record RowStart(int row, int position, long offset) {}

    private static RowStart rowContaining(HistoryExtent extent, HistoryPage page, long wantedOffset) {
        int row = 0;
        int position = page.dataPosition();
        long offset = extent.firstOffset();
        for (; offset + page.offsetCount(row) <= wantedOffset; row++) {
            offset += page.offsetCount(row);
            position += page.length(row);
        }
        return new RowStart(row, position, offset);
    }

    /**
     * Verifies the row that holds the offset in its file, so that it can be sent without a copy.
     *
     * @return empty if the caller must {@link #read} the row instead, or if the row does not begin with the first message of its
     *     log entry
     */
    public Optional<VerifiedBytes> verifyRow(int topicId, int queueId, long offset, ByteBuffer scratch) {
        return withExtentAt(topicId, queueId, offset, located -> verifyRow(located, offset, scratch))
                .flatMap(Function.identity());
    }

    private Optional<VerifiedBytes> verifyRow(Located located, long offset, ByteBuffer scratch) {
        if (located.file().state() == HistoryFile.State.LOST) {
            return Optional.empty();
        }
        HistoryPage page = page(located);
        RowStart start = rowContaining(located.extent(), page, offset);
        if (page.firstOrdinal(start.row) != 0) {
            return Optional.empty();
        }
        Optional<VerifiedBytes> verified = withDirectoryOf(
                located.file(),
                located.extent().topicId(),
                files -> files.verifyPart(
                        located.file().name(),
                        start.position,
                        page.length(start.row),
                        page.checksum(start.row),
                        scratch));
        reportProgress(located, page, start.row, start.row + 1);
        return verified;
    }

    private HistoryPage page(Located located) {
        HistoryFileName name = located.file().name();
        HistoryExtent extent = located.extent();
        long key = name.id() * HistoryFileWriter.FILE_BYTES_MAX + extent.pagePosition();
        return pages.get(key)
                .filter(cached -> cached.file.equals(name))
                .map(CachedPage::page)
                .orElseGet(() -> {
                    ByteBuffer bytes = readPart(located, extent.pagePosition(), extent.pageBytes());
                    HistoryPage page = new HistoryPage(verified(located.file(), bytes, extent.pageChecksum()));
                    pages.put(key, new CachedPage(name, page));
                    return page;
                });
    }

    private ByteBuffer verified(HistoryFile file, ByteBuffer bytes, int checksum) {
        if (LogEntry.crcOf(bytes) != checksum) {
            return withDirectoryOf(file, file.topics().get(0).topicId(), files -> {
                throw files.markCorrupt(file.name(), "a part has a wrong checksum");
            });
        }
        return bytes;
    }
}
