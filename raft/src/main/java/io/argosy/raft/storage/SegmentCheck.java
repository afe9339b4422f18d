package io.argosy.raft.storage;

import io.argosy.raft.RaftStatus.Damage;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An incremental verification of one segment, up to its end at the start of the check. Keeps the segment open. */
final class SegmentCheck implements Closeable {

    private static final Logger log = LoggerFactory.getLogger(SegmentCheck.class);

    private final Segment segment;
    private final Batch.Cuts cutsBefore;
    private final SegmentScan scan;
    private boolean done;

    /**
     * Starts a check.
     *
     * @param acquired an acquired segment, which {@link #close} releases
     */
    SegmentCheck(Segment acquired) {
        this.segment = acquired;
        // Read the truncations before the end position, so that any truncation in between is detected later.
        this.cutsBefore = acquired.cuts;
        this.scan = scanOf(acquired);
    }

    static SegmentScan scanOf(Segment segment) {
        // Read the index first: the writer updates the end position last, so it covers all entries up to this index.
        long last = segment.lastIndex;
        long end = segment.endPosition;
        return new SegmentScan(
                new SegmentScan.ScannedFile(segment.file(), segment.fileName(), true),
                segment.header,
                new SegmentScan.Proof(end, last, segment.cuts),
                end,
                0);
    }

    /** Returns the corruption that a finished scan found, including entries lost at the end. */
    static List<Damage> found(Segment segment, SegmentScan scan) {
        List<Damage> found = new ArrayList<>(scan.damage);
        if (scan.lostTo() > scan.lastIndex()) {
            String detail = "no intact record follows position " + scan.position();
            found.add(new Damage(segment.fileName(), scan.lastIndex() + 1, scan.lostTo(), detail));
        }
        return found;
    }

    Segment segment() {
        return segment;
    }

    SegmentScan scan() {
        return scan;
    }

    boolean isDone() {
        return done;
    }

    /** Returns whether the segment has not been truncated since the check started. */
    boolean isCurrent() {
        return segment.cuts.equals(cutsBefore);
    }

    /** Verifies about {@code bytesMax} more bytes, and returns the number of bytes read. */
    long step(int bytesMax) throws IOException {
        long before = scan.position();
        while (!done && scan.position() - before < bytesMax) {
            done = !scan.next();
        }
        return scan.position() - before;
    }

    /** Returns whether both header copies and all record trailers are intact. */
    boolean isSpareWhole() {
        try {
            return !scan.trailerLost() && SegmentHeader.copiesWhole(segment.file());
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
