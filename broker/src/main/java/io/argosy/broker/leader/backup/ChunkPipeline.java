package io.argosy.broker.leader.backup;

import io.argosy.archive.ChunkRef;
import io.argosy.archive.JournalWriter;
import io.argosy.archive.LogPosition;
import io.argosy.broker.leader.backup.ChunkReader.Contents;
import io.argosy.broker.leader.backup.ChunkReader.FileCommit;
import io.argosy.broker.leader.backup.SessionContext.AppliedEnd;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.raft.RaftStatus;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Copies applied Raft log entries to the backup. It reads them sequentially into chunks, each of which becomes one
 * object, and uploads the chunks in parallel. {@link ArchiveSession} then commits the chunks in log order. At most
 * {@link #UPLOADS_MAX} chunks are in memory; later entries wait in the log.
 *
 * <p>A chunk can be committed only after the history files that its entries make live are uploaded too.
 *
 * <p>While the backup is current, an upload pauses after each short step, so that it does not delay sends. A backlog is
 * uploaded at full speed (docs/adr/0054).
 */
final class ChunkPipeline {

    static final int UPLOADS_MAX = 4;

    /** Limits the chunks read but not committed. It can be high, because uploaded chunks free their entries. */
    private static final int UNCOMMITTED_CHUNKS_MAX = 32;

    /** A backlog of this size is uploaded without waiting for {@code backup.interval}. */
    private static final long CHUNK_BYTES = 8 << 20;

    /**
     * The minimum time between commits, unless half of {@link #UNCOMMITTED_CHUNKS_MAX} chunks are waiting. A commit costs four
     * requests to the store and a Raft entry, regardless of the number of chunks.
     */
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(1);

    /**
     * A batch of log entries that is not yet committed to the backup. It holds the entries until their upload succeeds,
     * and afterwards only a reference to the stored object.
     */
    private final class Chunk {
        final TaskSlot uploadTask = new TaskSlot(context);
        final long pendingSinceMillis = oldestUnreadEntryMillis;
        final long logBytes;
        final boolean hasOnlyBackupProgressEntries;
        final Deque<FileCommit> filesToUpload;

        /** Whether a file is gone, because a trim has passed the entry that made it live. */
        boolean lacksFile;

        Optional<Contents> entries;
        Optional<ChunkRef> uploadedRef = Optional.empty();

        Chunk(Contents contents) {
            logBytes = contents.logBytes();
            hasOnlyBackupProgressEntries = contents.hasOnlyBackupProgressEntries();
            filesToUpload = new ArrayDeque<>(contents.fileCommits());
            entries = Optional.of(contents);
        }
    }

    private final SessionContext context;
    private final JournalWriter writer;
    private final ChunkReader source;
    private final TaskSlot readTask;
    private final HistoryUploader history;
    private final TaskSlot historyTask;
    private final Deque<Chunk> chunks = new ArrayDeque<>();

    private LogPosition lastRead;
    private long lastReadNanos;
    private long lastCommitNanos;

    /** The bytes read for upload, counted like {@link AppliedEnd#bytes}. An estimate until the first catch-up. */
    private long readBytes;

    /** The commit time of the oldest entry not yet read for upload, or slightly earlier; 0 if there is none. */
    private long oldestUnreadEntryMillis;

    /** Whether the initial backlog is being read, continuously instead of once per {@code backup.interval}. */
    private boolean catchingUp = true;

    /** @param last the last log entry that the backup already contains */
    ChunkPipeline(SessionContext context, JournalWriter writer, LogPosition last) {
        this.context = context;
        this.writer = writer;
        this.source = new ChunkReader(context);
        this.readTask = new TaskSlot(context);
        this.history = new HistoryUploader(context.dependencies.state(), writer);
        this.historyTask = new TaskSlot(context);
        this.lastRead = last;
        this.lastCommitNanos = context.nowNanos() - COMMIT_INTERVAL.toNanos();
        this.readBytes = context.appliedEnd().bytes()
                - estimateBytesAfter(context.dependencies.raft().status(), last.index());
        this.oldestUnreadEntryMillis = last.index() < context.appliedEnd().index() ? last.timeMillis() : 0;
    }

    /** Estimates the size of the applied entries after an index from the average size of an entry. */
    static long estimateBytesAfter(RaftStatus status, long index) {
        long entries = Math.max(0, status.appliedIndex() - Math.max(index, status.firstIndex() - 1));
        return (long)
                ((double) status.logBytes() * entries / Math.max(1, status.lastIndex() - status.firstIndex() + 1));
    }

    /**
     * Starts pending uploads, and reads the next chunk from the log if one is due.
     *
     * @param urgent whether to upload new entries without waiting for {@code backup.interval}, and without pauses
     */
    void startDueTasks(boolean urgent) {
        AppliedEnd end = context.appliedEnd();
        boolean hasBacklog = end.bytes() - readBytes >= CHUNK_BYTES;
        Runnable pause = urgent || hasBacklog ? () -> {} : context.environment.yieldCpu();
        for (Chunk chunk : chunks) {
            if (chunk.entries.isPresent() && chunk.uploadTask.isReady()) {
                Contents contents = chunk.entries.get();
                chunk.uploadTask.run(
                        "upload log entries", () -> writer.upload(contents.entries(), context.term, pause), stored -> {
                            source.release(contents);
                            chunk.entries = Optional.empty();
                            chunk.uploadedRef = Optional.of(stored);
                        });
            }
        }
        uploadNextHistoryFile();
        if (end.index() <= lastRead.index()) {
            return;
        }
        if (oldestUnreadEntryMillis == 0) {
            oldestUnreadEntryMillis = context.nowMillis();
        }
        boolean due = urgent
                || catchingUp
                || hasBacklog
                || context.hasElapsed(
                        lastReadNanos, context.environment.config().interval());
        boolean hasRoom = chunks.size() < UNCOMMITTED_CHUNKS_MAX
                && chunks.stream().filter(chunk -> chunk.entries.isPresent()).count() < UPLOADS_MAX;
        if (due && hasRoom && !isNextEntryTrimmed() && readTask.isReady() && context.mayUpload()) {
            readChunk(end, hasBacklog);
        }
    }

    private void uploadNextHistoryFile() {
        for (Chunk chunk : chunks) {
            while (!chunk.filesToUpload.isEmpty()) {
                if (chunk.lacksFile || !historyTask.isReady()) {
                    return;
                }
                FileCommit commit = chunk.filesToUpload.getFirst();
                Optional<HistoryFile> committed = history.committedFile(commit.fileId());
                Optional<HistoryFileName> file = committed.map(HistoryFile::name);
                if (committed.filter(HistoryFile::isOffloaded).isPresent()) {
                    // Its job has uploaded it before the commit.
                    chunk.filesToUpload.removeFirst();
                } else if (commit.index() <= context.trimIndex()
                        && file.filter(history::hasIntactCopy).isEmpty()) {
                    chunk.lacksFile = true;
                } else if (file.isEmpty()) {
                    // The commit had no effect, or precedes all checkpoints of the timeline. Any other file is kept
                    // until
                    // its commit is backed up or trimmed.
                    chunk.filesToUpload.removeFirst();
                } else if (context.mayUpload()) {
                    historyTask.run("upload a history file", () -> history.uploadIfAbsent(file.get()), bytes -> {
                        chunk.filesToUpload.removeFirst();
                        context.chargeUploadRateLimit(bytes);
                    });
                } else {
                    return;
                }
            }
        }
    }

    private void readChunk(AppliedEnd end, boolean hasBacklog) {
        LogPosition previous = lastRead;
        long startMillis = context.nowMillis();
        lastReadNanos = context.nowNanos();
        String what = "read log entry " + (previous.index() + 1);
        readTask.run(what, () -> source.read(previous, end.index(), hasBacklog), contents -> {
            chunks.add(new Chunk(contents));
            context.chargeUploadRateLimit(contents.logBytes());
            lastRead = contents.entries().lastPosition();
            if (lastRead.index() < end.index()) {
                readBytes += contents.logBytes();
                oldestUnreadEntryMillis = lastRead.timeMillis();
            } else {
                catchingUp = false;
                readBytes = end.bytes();
                oldestUnreadEntryMillis = context.appliedEnd().index() > end.index() ? startMillis : 0;
            }
        });
    }

    private boolean isNextEntryTrimmed() {
        return lastRead.index() < context.trimIndex();
    }

    /** Returns whether a trim has made the next entry impossible to back up, and all earlier entries are backed up. */
    boolean mustRecordLogGap() {
        return chunks.isEmpty() ? isNextEntryTrimmed() && !readTask.isRunning() : chunks.getFirst().lacksFile;
    }

    /**
     * Returns the uploaded chunks (batches of log entries) that can be committed to the backup. Chunks are committed in
     * log order, so the list ends before the first unfinished upload.
     *
     * @param urgent whether to return the chunks even if the last commit was less than {@link #COMMIT_INTERVAL} or
     *     {@code backup.interval} ago
     */
    List<ChunkRef> committableChunks(boolean urgent) {
        boolean due = urgent
                || chunks.size() >= UNCOMMITTED_CHUNKS_MAX / 2
                || context.hasElapsed(lastCommitNanos, COMMIT_INTERVAL)
                || context.hasElapsed(
                        lastCommitNanos, context.environment.config().interval());
        if (!due) {
            return List.of();
        }
        return chunks.stream()
                .takeWhile(chunk -> chunk.uploadedRef.isPresent() && chunk.filesToUpload.isEmpty())
                .map(chunk -> chunk.uploadedRef.orElseThrow())
                .toList();
    }

    /**
     * Removes the oldest {@code count} chunks, which have been committed to the backup.
     *
     * @return false if they contain only the backup's own progress reports
     */
    boolean removeCommitted(int count) {
        lastCommitNanos = context.nowNanos();
        boolean onlyProgress = true;
        for (int i = 0; i < count; i++) {
            onlyProgress &= chunks.removeFirst().hasOnlyBackupProgressEntries;
        }
        return !onlyProgress;
    }

    /** Returns the commit time of the oldest log entry that is not backed up yet; 0 if there is none. */
    long pendingSinceMillis() {
        return chunks.isEmpty() ? oldestUnreadEntryMillis : chunks.getFirst().pendingSinceMillis;
    }

    long pendingBytes() {
        return Math.max(0, context.appliedEnd().bytes() - readBytes)
                + chunks.stream().mapToLong(chunk -> chunk.logBytes).sum();
    }

    Optional<String> problem() {
        Stream<TaskSlot> uploads = chunks.stream()
                .flatMap(chunk -> chunk.filesToUpload.isEmpty()
                        ? Stream.of(chunk.uploadTask)
                        : Stream.of(chunk.uploadTask, historyTask));
        return Stream.concat(uploads, Stream.of(readTask))
                .flatMap(slot -> slot.problem().stream())
                .findFirst();
    }
}
