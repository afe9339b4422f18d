package io.argosy.raft.storage;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One pass that verifies the checksums of all log segments, in steps so that the caller can throttle it. Corrupt
 * entries are reported in {@link RaftLog#corruptRanges()}. Segments in which only redundant metadata (a header copy or record
 * trailer) is corrupt are reported in {@link RaftLog#rangesToRepair()}. Not thread-safe.
 */
public final class LogVerifier {

    private final SegmentedLog log;
    private final long totalBytes;
    private long verifiedBytes;
    /** The first index of the segment that was verified last. Verification continues with the next segment. */
    private long lastVerifiedSegmentStart;

    private boolean done;
    private Optional<SegmentVerifier> currentSegmentVerifier = Optional.empty();
    private final List<String> corruptIndexFiles = new ArrayList<>();

    LogVerifier(SegmentedLog log) {
        this.log = log;
        this.totalBytes = log.sizeBytes();
    }

    /** Returns the size that the log had when this verification started. */
    public long totalBytes() {
        return totalBytes;
    }

    public boolean isDone() {
        return done;
    }

    /** Returns the bytes verified so far. This is approximate, because the log may grow or be trimmed meanwhile. */
    public long verifiedBytes() {
        return done ? totalBytes : Math.min(verifiedBytes, totalBytes);
    }

    /** Returns the names of unreadable segment index files, for {@link ReplicaStore#repairMetadata}. */
    public List<String> corruptIndexFiles() {
        return List.copyOf(corruptIndexFiles);
    }

    /**
     * Verifies the next records of the log: about {@code bytesMax} bytes, and at least one record.
     *
     * @return the number of bytes read, which is 0 only when the whole log has been verified
     */
    public long step(int bytesMax) throws IOException {
        if (done) {
            return 0;
        }
        if (currentSegmentVerifier.isEmpty()) {
            currentSegmentVerifier = log.startVerifierAfter(lastVerifiedSegmentStart);
            if (currentSegmentVerifier.isEmpty()) {
                done = true;
                return 0;
            }
        }
        SegmentVerifier checking = currentSegmentVerifier.get();
        long read = checking.step(bytesMax);
        verifiedBytes += read;
        if (checking.isDone()) {
            // Move on to the next segment only if this one was not truncated during its verification. Otherwise it is
            // verified again, including its new end.
            if (log.recordVerification(checking)) {
                lastVerifiedSegmentStart = checking.segment().firstIndex();
                log.invalidIndexFile(checking.segment()).ifPresent(corruptIndexFiles::add);
            }
            checking.close();
            currentSegmentVerifier = Optional.empty();
        }
        return Math.max(1, read);
    }

    /** Stops verifying the log, and releases the segment that was being read. */
    public void close() throws IOException {
        if (currentSegmentVerifier.isPresent()) {
            currentSegmentVerifier.get().close();
            currentSegmentVerifier = Optional.empty();
        }
        done = true;
    }
}
