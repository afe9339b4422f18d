package io.argosy.raft.transport;

import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The messages for transferring snapshots and missing log entries between peers. The receiver pulls the data in chunks.
 * It can therefore resume after a failure and control the rate, and the sender keeps no state except the snapshot's
 * files.
 */
public final class BulkTransferMessages {

    /** The maximum bytes of snapshot or log data that one request may ask for. */
    public static final int CHUNK_BYTES_MAX = 1 << 20;

    private BulkTransferMessages() {}

    public sealed interface Request {}

    /** Requests the manifest of the peer's snapshot. The peer takes a snapshot if it has no usable one. */
    public record OpenSnapshot() implements Request {}

    /**
     * Requests a chunk of a snapshot file.
     *
     * @param snapshotId the ID from the {@link OpenedSnapshot} response
     */
    public record ReadSnapshot(long snapshotId, int fileIndex, long offset, int bytes) implements Request {}

    /**
     * Requests consecutive log entries.
     *
     * @param toIndex the last index requested
     * @param bytesMax the size limit; at least one entry is returned regardless
     */
    public record ReadLog(long fromIndex, long toIndex, int bytesMax) implements Request {}

    /** Requests a part of one of the {@link io.argosy.raft.SharedFiles}. The response is a {@link SnapshotChunk}. */
    public record ReadFile(String name, long offset, int bytes) implements Request {}

    public sealed interface Response {}

    /**
     * The response to {@link OpenSnapshot}.
     *
     * @param manifest the encoded snapshot manifest
     */
    public record OpenedSnapshot(long id, ByteBuffer manifest) implements Response {}

    /**
     * A chunk of a snapshot file.
     *
     * @param crc the CRC-32C of the bytes as read from the sender's disk
     */
    public record SnapshotChunk(ByteBuffer bytes, int crc) implements Response {}

    /**
     * A chunk of consecutive log entries, sent in response to {@link ReadLog}.
     *
     * @param prevTerm the term of the entry before the first one, or {@link #TERM_UNKNOWN}
     * @param firstIndex the first index of the sender's segment that contains the last requested entry; a replica that
     *     fetches older history starts copying there
     * @param committedIndex the sender's commit index; later entries are not known to be committed
     */
    public record LogChunk(long prevTerm, long firstIndex, long committedIndex, List<LogEntry> entries)
            implements Response {
        /** The value of {@code prevTerm} when the sender no longer knows the term of the entry before the chunk. */
        public static final long TERM_UNKNOWN = -1;

        public LogChunk {
            entries = List.copyOf(entries);
        }
    }

    /** The peer cannot provide the requested snapshot or log data. Another peer may still have it. */
    public record Rejected(Reason reason, String text) implements Response {}

    /** The reason why a peer cannot provide the requested snapshot or log data. */
    public enum Reason {
        /** The sender lacks the file, or has deleted the snapshot, so that the receiver must open a new one. */
        GONE,
        /** The sender has trimmed the requested entry. */
        TRIMMED,
        /** The sender's log ends before the requested entry. */
        NEVER_HAD,
        /** The sender's own copy of the requested entry is corrupt. */
        DAMAGED,
        /** The sender is busy or had another failure. The request can be retried later. */
        LATER
    }
}
