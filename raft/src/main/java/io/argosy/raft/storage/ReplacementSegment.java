package io.argosy.raft.storage;

import io.argosy.raft.LogEntry;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A replacement for a corrupt or missing segment, built from fetched entries and readable local entries. It is a
 * separate log in a temporary directory until {@link ReplicaStore#insertSegment} renames its file into place, so a crash
 * leaves the log unchanged. Not thread-safe.
 */
public final class ReplacementSegment implements Closeable {

    static final String DIRECTORY = "patch";

    /**
     * The number of written bytes after which the replacement segment is fsynced, so that one large fsync does not
     * delay those of the log writer.
     */
    private static final long FSYNC_INTERVAL_BYTES = 4 << 20;

    private final Disk disk;
    private final Path directory;
    private final IndexRange range;
    private final SegmentedLog stagingLog;
    private final long truncationCountAtStart;
    private long dirtyBytes;

    private ReplacementSegment(
            Disk disk, Path directory, IndexRange range, SegmentedLog stagingLog, long truncationCountAtStart) {
        this.disk = disk;
        this.directory = directory;
        this.range = range;
        this.stagingLog = stagingLog;
        this.truncationCountAtStart = truncationCountAtStart;
    }

    static ReplacementSegment begin(
            SegmentedLog.LogDirectory files,
            IndexRange range,
            long prevTerm,
            Optional<IndexedMembership> config,
            long truncationsBefore)
            throws IOException {
        Path directory = files.directory().resolve(DIRECTORY);
        IncomingSnapshot.deleteDirectory(files.disk(), directory);
        files.disk().createDirectories(directory);
        SegmentedLog stagingLog = SegmentedLog.createAfter(
                new SegmentedLog.LogDirectory(
                        files.disk(),
                        directory,
                        Long.MAX_VALUE / 2,
                        files.segmentEpochGenerator(),
                        new SpareSegmentPool(files.disk(), directory, files.segmentBytes())),
                range.from() - 1,
                prevTerm,
                SegmentHeader.PreviousSegment.REPLACEMENT_MARKER,
                config);
        return new ReplacementSegment(files.disk(), directory, range, stagingLog, truncationsBefore);
    }

    public IndexRange range() {
        return range;
    }

    /** Returns the index of the next entry to add, or the index just after the range once it is complete. */
    public long nextIndex() {
        return stagingLog.lastIndex() + 1;
    }

    public boolean isComplete() {
        return nextIndex() > range.to();
    }

    /** Appends the next entries, ignoring those beyond the range. */
    public void add(List<LogEntry> entries) throws IOException {
        int count = (int) Math.min(entries.size(), range.to() - nextIndex() + 1);
        List<LogEntry> wanted = entries.subList(0, count);
        stagingLog.append(wanted);
        for (LogEntry entry : wanted) {
            dirtyBytes += entry.frameBytes();
        }
        if (dirtyBytes >= FSYNC_INTERVAL_BYTES) {
            stagingLog.sync();
            dirtyBytes = 0;
        }
    }

    /** Finishes the replacement segment and fsyncs it. */
    public void seal() throws IOException {
        stagingLog.seal();
    }

    SegmentedLog log() {
        return stagingLog;
    }

    long truncationCountAtStart() {
        return truncationCountAtStart;
    }

    /** Deletes the temporary files. */
    @Override
    public void close() throws IOException {
        try {
            stagingLog.close();
        } finally {
            IncomingSnapshot.deleteDirectory(disk, directory);
        }
    }
}
