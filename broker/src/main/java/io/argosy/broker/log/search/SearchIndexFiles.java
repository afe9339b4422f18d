package io.argosy.broker.log.search;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.argosy.broker.log.BloomFilter;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileNameDigitMigration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the Bloom filters of the search index on disk. One thread writes, and any thread reads. Files are not fsynced:
 * checksums detect partial writes after a crash, and the indexer rebuilds those filters.
 */
final class SearchIndexFiles implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SearchIndexFiles.class);

    private static final int MAGIC = 0x41525132;
    private static final int LEGACY_FORMAT_MAGIC = 0x41525131;
    private static final int HEADER_BYTES = 60;
    private static final int HEADER_CRC_OFFSET = 56;

    /** The maximum number of Bloom filters in one index file. Disk space is freed only by deleting whole files. */
    private static final int FILTERS_PER_FILE_MAX = 256;

    private static final String SUFFIX = ".filters";

    /** An open index file. Only the newest file is written to. */
    private static final class OpenFile {
        final Path path;
        final FileChannel channel;
        int rangeCount;
        long lastIndex;

        OpenFile(Path path, FileChannel channel) {
            this.path = path;
            this.channel = channel;
        }

        @Override
        public String toString() {
            return path.toString();
        }
    }

    private final Path directory;
    private final Map<Long, OpenFile> files = new HashMap<>();
    private final NavigableMap<Long, IndexedLogRange> ranges = new ConcurrentSkipListMap<>();
    private volatile long bloomFilterRemovalCount;
    private long newestFileNumber;
    /** Avoids appending the next Bloom filter to a file whose end may be corrupt. */
    private boolean needsNewFile = true;

    private SearchIndexFiles(Path directory) {
        this.directory = directory;
    }

    /** Opens the index and skips unreadable files, whose filters can be rebuilt. */
    static SearchIndexFiles open(Disk disk, Path directory) {
        SearchIndexFiles all = new SearchIndexFiles(directory);
        List<Path> found = List.of();
        try {
            disk.createDirectories(directory);
            FileNameDigitMigration.migrate(disk, directory);
            try (Stream<Path> paths = Files.list(directory)) {
                found = paths.filter(path -> path.getFileName().toString().matches("\\d{1,18}" + SUFFIX))
                        .sorted()
                        .toList();
            }
        } catch (IOException | UncheckedIOException e) {
            log.warn("cannot read the search index in {}; rebuilding it", directory, e);
        }
        for (Path path : found) {
            String name = path.getFileName().toString();
            try {
                all.load(Long.parseLong(name.substring(0, name.length() - SUFFIX.length())), path);
            } catch (IOException e) {
                log.warn("{} cannot be read: rebuilding that part of the search index", path, e);
            }
        }
        return all;
    }

    private synchronized void load(long number, Path path) throws IOException {
        newestFileNumber = Math.max(newestFileNumber, number);
        OpenFile file = new OpenFile(path, FileChannel.open(path, READ, WRITE));
        files.put(number, file);
        long at = 0;
        Optional<IndexedLogRange> part = readHeader(file, number, at);
        while (part.isPresent()) {
            register(file, part.get());
            IndexedLogRange.BloomFilterLocation location = part.get().location();
            at = location.position() + location.filterBytes() + location.commitTimesBytes();
            part = readHeader(file, number, at);
        }
    }

    /** Reads a Bloom filter's header; empty at the end of the file or if the header is invalid. */
    private static Optional<IndexedLogRange> readHeader(OpenFile file, long number, long at) throws IOException {
        ByteBuffer head = ByteBuffer.allocate(HEADER_BYTES);
        if (!readFully(file.channel, head, at)
                || (head.getInt(0) != MAGIC && head.getInt(0) != LEGACY_FORMAT_MAGIC)
                || head.getInt(HEADER_CRC_OFFSET) != crc(head.slice(0, HEADER_CRC_OFFSET))) {
            return Optional.empty();
        }
        return Optional.of(new IndexedLogRange(
                head.getLong(4),
                head.getLong(12),
                head.getLong(20),
                head.getLong(28),
                head.getLong(36),
                new IndexedLogRange.BloomFilterLocation(
                        number,
                        at + HEADER_BYTES,
                        head.getInt(44),
                        head.getInt(48),
                        head.getInt(52),
                        head.getInt(0) == LEGACY_FORMAT_MAGIC)));
    }

    private void register(OpenFile file, IndexedLogRange part) {
        file.rangeCount++;
        file.lastIndex = Math.max(file.lastIndex, part.toIndex());
        ranges.put(part.fromIndex(), part);
    }

    /** Returns a counter that changes whenever Bloom filters are removed from the index. */
    long bloomFilterRemovalCount() {
        return bloomFilterRemovalCount;
    }

    /** Returns the log ranges that have a Bloom filter, keyed by their first log index. */
    NavigableMap<Long, IndexedLogRange> ranges() {
        return ranges;
    }

    /** Appends to the newest index file. The file location in {@code part} is ignored. */
    synchronized void add(IndexedLogRange part, ByteBuffer filter, ByteBuffer commitTimes) throws IOException {
        OpenFile file = files.get(newestFileNumber);
        if (needsNewFile || file == null || file.rangeCount >= FILTERS_PER_FILE_MAX) {
            newestFileNumber++;
            Path path = directory.resolve(String.format(Locale.ROOT, "%010d%s", newestFileNumber, SUFFIX));
            file = new OpenFile(path, FileChannel.open(path, CREATE, READ, WRITE));
            files.put(newestFileNumber, file);
            needsNewFile = false;
        }
        ByteBuffer data = ByteBuffer.allocate(filter.remaining() + commitTimes.remaining())
                .put(filter.duplicate())
                .put(commitTimes.duplicate())
                .flip();
        long at = file.channel.size();
        IndexedLogRange.BloomFilterLocation location = new IndexedLogRange.BloomFilterLocation(
                newestFileNumber, at + HEADER_BYTES, filter.remaining(), commitTimes.remaining(), crc(data), false);
        ByteBuffer head = ByteBuffer.allocate(HEADER_BYTES)
                .putInt(MAGIC)
                .putLong(part.fromIndex())
                .putLong(part.toIndex())
                .putLong(part.firstMillis())
                .putLong(part.lastMillis())
                .putLong(part.logBytes())
                .putInt(location.filterBytes())
                .putInt(location.commitTimesBytes())
                .putInt(location.crc());
        head.putInt(crc(head.slice(0, HEADER_CRC_OFFSET))).flip();
        write(file.channel, data, location.position());
        // Write the header last, because a valid header tells readers that the Bloom filter after it is complete.
        write(file.channel, head, at);
        register(
                file,
                new IndexedLogRange(
                        part.fromIndex(),
                        part.toIndex(),
                        part.firstMillis(),
                        part.lastMillis(),
                        part.logBytes(),
                        location));
    }

    /** If the filter or its commit times are corrupt, removes the range from the index and returns empty. */
    synchronized Optional<BloomFilterData> readBloomFilter(IndexedLogRange part) {
        IndexedLogRange.BloomFilterLocation location = part.location();
        ByteBuffer data = ByteBuffer.allocate(location.filterBytes() + location.commitTimesBytes());
        if (!isIntact(location, data)) {
            ranges.remove(part.fromIndex(), part);
            bloomFilterRemovalCount++;
            return Optional.empty();
        }
        return Optional.of(new BloomFilterData(
                data.slice(0, location.filterBytes()),
                data.slice(location.filterBytes(), location.commitTimesBytes()),
                location.keyHashesIncludeTopic()));
    }

    private boolean isIntact(IndexedLogRange.BloomFilterLocation location, ByteBuffer data) {
        OpenFile file = files.get(location.fileNumber());
        try {
            return file != null && readFully(file.channel, data, location.position()) && crc(data) == location.crc();
        } catch (IOException e) {
            log.warn("{} cannot be read: rebuilding that part of the search index", file, e);
            needsNewFile = true;
            return false;
        }
    }

    /** The Bloom filter and commit times stored for one log range. */
    record BloomFilterData(ByteBuffer filter, ByteBuffer commitTimes, boolean keyHashesIncludeTopic) {

        boolean mightContainAny(Collection<Long> hashes) {
            return hashes.stream().anyMatch(mark -> BloomFilter.mightContain(filter, mark));
        }
    }

    /** Deletes the Bloom filters of the log ranges that end before the log's new first index. */
    synchronized void trim(long firstIndex) throws IOException {
        ranges.headMap(firstIndex, false).values().removeIf(part -> part.toIndex() < firstIndex);
        bloomFilterRemovalCount++;
        for (Map.Entry<Long, OpenFile> file : Map.copyOf(files).entrySet()) {
            if (file.getKey() != newestFileNumber && file.getValue().lastIndex < firstIndex) {
                files.remove(file.getKey());
                file.getValue().channel.close();
                Files.deleteIfExists(file.getValue().path);
            }
        }
    }

    @Override
    public synchronized void close() throws IOException {
        for (OpenFile file : files.values()) {
            file.channel.close();
        }
        files.clear();
    }

    private static boolean readFully(FileChannel channel, ByteBuffer target, long position) throws IOException {
        long at = position;
        while (target.hasRemaining()) {
            int read = channel.read(target, at);
            if (read < 0) {
                return false;
            }
            at += read;
        }
        target.flip();
        return true;
    }

    private static void write(FileChannel channel, ByteBuffer source, long position) throws IOException {
        long at = position;
        while (source.hasRemaining()) {
            at += channel.write(source, at);
        }
    }

    private static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }
}
