package io.argosy.broker.leader.backup;

import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.ChunkBuilder;
import io.argosy.archive.LogPosition;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;

/**
 * Reads consecutive log entries into a chunk for the backup. A backlog is read from the disk into reused buffers.
 * New buffers for each chunk would fill the old generation of the heap, and the resulting full garbage collections
 * would delay sends.
 */
final class ChunkReader {

    private static final int READ_BYTES = 256 << 10;
    private static final int BACKLOG_ENTRIES_PER_READ = 256;

    /** A history file that the entry at an index makes live, unless that entry has no effect. */
    record FileCommit(long index, long fileId) {}

    /**
     * The log entries that are uploaded together as one backup object.
     *
     * @param logBytes the size of these entries in the log
     * @param hasOnlyBackupProgressEntries whether all of these entries merely record the backup's own progress (BACKUP_PROGRESS
     *     commands)
     * @param buffer the reusable buffer that holds the payloads, if any
     */
    record Contents(
            ChunkBuilder entries,
            long logBytes,
            boolean hasOnlyBackupProgressEntries,
            List<FileCommit> fileCommits,
            Optional<ByteBuffer> buffer) {}

    private final SessionContext context;
    private final Queue<ByteBuffer> idleBuffers = new ConcurrentLinkedQueue<>();

    ChunkReader(SessionContext context) {
        this.context = context;
    }

    /**
     * Reads the entries after {@code previous}, until the chunk is full or ends at {@code lastIndex}. Runs on the I/O
     * executor.
     *
     * @param hasBacklog whether the entries are expected to fill the chunk
     */
    Contents read(LogPosition previous, long lastIndex, boolean hasBacklog) {
        MessageLog log = context.dependencies.log();
        long next = previous.index() + 1;
        Optional<ByteBuffer> buffer = Optional.empty();
        if (hasBacklog && log.cachedEntry(next).isEmpty()) {
            ByteBuffer idle = idleBuffers.poll();
            buffer = Optional.of(idle != null ? idle.clear() : ByteBuffer.allocate(ChunkBuilder.TARGET_BYTES));
        } else {
            idleBuffers.clear();
        }

        ChunkBuilder chunk = new ChunkBuilder(previous);
        long logBytes = 0;
        boolean onlyProgress = true;
        List<FileCommit> fileCommits = new ArrayList<>();
        while (next <= lastIndex && !chunk.isFull()) {
            List<LogEntry> entries = buffer.isPresent() && buffer.get().remaining() >= READ_BYTES
                    ? readInto(buffer.get(), next, lastIndex)
                    : log.readBlocking(next, READ_BYTES);
            for (LogEntry entry : entries) {
                if (next > lastIndex || chunk.isFull()) {
                    break;
                }
                boolean command = entry.type() == EntryType.COMMAND;
                chunk.add(new ArchivedEntry(
                        entry.index(),
                        entry.term(),
                        entry.type().code(),
                        command ? Command.timestampMillisOf(entry.payload()) : 0,
                        entry.payloadCrc(),
                        entry.payload()));
                logBytes += entry.frameBytes();
                onlyProgress =
                        onlyProgress && command && Command.kindOf(entry.payload()) == Command.Kind.BACKUP_PROGRESS;
                if (command && Command.kindOf(entry.payload()) == Command.Kind.COMMIT_FILES) {
                    CommitHistoryFiles.decode(entry.payload())
                            .stagedIds()
                            .forEach(id -> fileCommits.add(new FileCommit(entry.index(), id)));
                }
                next++;
            }
        }
        return new Contents(chunk, logBytes, onlyProgress, fileCommits, buffer);
    }

    /** Reads at least one entry into the free part of the buffer, and moves the buffer's position past the used bytes. */
    private List<LogEntry> readInto(ByteBuffer buffer, long fromIndex, long lastIndex) {
        long[] indexes = LongStream.rangeClosed(fromIndex, lastIndex)
                .limit(BACKLOG_ENTRIES_PER_READ)
                .toArray();
        ByteBuffer free = buffer.slice();
        List<LogEntry> entries = context.dependencies.log().readScattered(indexes, free);
        buffer.position(buffer.position() + free.position());
        return entries;
    }

    /** Allows the chunk's buffer to be reused. Its entries must not be read afterwards. */
    void release(Contents contents) {
        contents.buffer.ifPresent(idleBuffers::add);
    }
}
