package io.argosy.raft.storage;

import io.argosy.raft.RaftStatus.CorruptRange;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the checksums of one segment file in small steps. Entries appended after the verification starts are not
 * covered. The segment's file stays open until the verifier is closed.
 */
final class SegmentVerifier implements Closeable {

    private static final Logger log = LoggerFactory.getLogger(SegmentVerifier.class);

    private final LogSegment segment;
    private final SegmentRecordHeader.TruncationSummary truncationsAtStart;
    private final SegmentScanner scan;
    private boolean done;

    /**
     * Starts verifying a segment.
     *
     * @param acquired a segment to which the caller has acquired a reference, which {@link #close} releases
     */
    SegmentVerifier(LogSegment acquired) {
        this.segment = acquired;
        // Remember the segment's truncation count now, before the scan reads where the segment ends. In this order,
        // isResultValid() detects every truncation that happens during the verification.
        this.truncationsAtStart = acquired.truncationSummary;
        this.scan = newScanner(acquired);
    }

    static SegmentScanner newScanner(LogSegment segment) {
        // Read the last index before the end position. The end position then covers all entries up to that index, even
        // while the writer appends.
        long last = segment.lastIndex;
        long end = segment.endPosition;
        return new SegmentScanner(
                new SegmentScanner.ScannedFile(segment.file(), segment.fileName(), true),
                segment.header,
                new SegmentScanner.DurabilityProof(end, last, segment.truncationSummary),
                end,
                0);
    }

    /** Returns the corrupt ranges that a finished scan found, including entries missing from the segment's end. */
    static List<CorruptRange> corruptRanges(LogSegment segment, SegmentScanner scan) {
        List<CorruptRange> found = new ArrayList<>(scan.corruptRanges);
        if (scan.lastLostIndex() > scan.lastIndex()) {
            String detail = "no intact record follows position " + scan.position();
            found.add(new CorruptRange(segment.fileName(), scan.lastIndex() + 1, scan.lastLostIndex(), detail));
        }
        return found;
    }

    LogSegment segment() {
        return segment;
    }

    SegmentScanner scan() {
        return scan;
    }

    boolean isDone() {
        return done;
    }

    /** Returns false if the segment was truncated during the verification. */
    boolean isResultValid() {
        return segment.truncationSummary.equals(truncationsAtStart);
    }

    /** Verifies about {@code bytesMax} more bytes, and returns the number of bytes read. */
    long step(int bytesMax) throws IOException {
        long before = scan.position();
        while (!done && scan.position() - before < bytesMax) {
            done = !scan.scanRecord();
        }
        return scan.position() - before;
    }

    /** Returns whether both copies of the file header, and the trailer of each record, are intact. */
    boolean areHeadersAndTrailersIntact() {
        try {
            return !scan.hasCorruptTrailer() && SegmentHeader.areBothCopiesIntact(segment.file());
        } catch (IOException e) {
            log.warn("a header of a log file cannot be read file={}", segment.fileName(), e);
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        segment.release();
    }
}
