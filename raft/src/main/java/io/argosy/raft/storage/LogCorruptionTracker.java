package io.argosy.raft.storage;

import io.argosy.raft.RaftStatus.CorruptRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the corruption in a log. It knows which entries are unreadable, and whether their terms are known. It also
 * lists segments in which only a redundant copy of metadata is corrupt.
 *
 * <p>The lists are copy-on-write. Updates are synchronized, because reader threads report corruption while the writer
 * thread clears it.
 */
final class LogCorruptionTracker {

    private static final Logger log = LoggerFactory.getLogger(LogCorruptionTracker.class);

    private volatile List<CorruptRange> corruptRanges;
    /** The corrupt ranges whose terms are known for certain. A truncation of the log there removes a range. */
    private volatile List<CorruptRange> corruptRangesWithKnownTerms;
    /** The corrupt ranges without evidence that they were ever fsynced. This list only shrinks. */
    private volatile List<CorruptRange> possiblyTornRanges;

    /**
     * The sealed segments whose entries are intact, but whose redundant metadata (a copy of the header, or a record
     * trailer) is corrupt. They are rewritten like segments with corrupt entries.
     */
    private volatile List<LogSegment> segmentsWithCorruptMetadata = List.of();

    LogCorruptionTracker(LogRecovery.RecoveredLog found) {
        this.corruptRanges = List.copyOf(found.corruptRanges());
        this.corruptRangesWithKnownTerms = List.copyOf(found.corruptRangesWithKnownTerms());
        this.possiblyTornRanges = List.copyOf(found.possiblyTornRanges());
    }

    List<CorruptRange> corruptRanges() {
        return corruptRanges;
    }

    boolean hasCorruption(LogSegment segment) {
        return corruptRanges.stream()
                .anyMatch(d -> d.toIndex() >= segment.firstIndex() && d.fromIndex() <= segment.lastIndex);
    }

    /** Returns false only for a corrupt entry whose term could not be recovered. */
    boolean isTermKnown(long index) {
        return !CorruptRanges.covers(corruptRanges, index) || CorruptRanges.covers(corruptRangesWithKnownTerms, index);
    }

    boolean isPossiblyTorn(long index) {
        return CorruptRanges.covers(possiblyTornRanges, index) && CorruptRanges.covers(corruptRanges, index);
    }

    /**
     * Returns whether startup recovery found a corrupt entry in the range that may be a torn write. The result may
     * still be true after that entry has been repaired.
     */
    boolean hasPossiblyTornEntries(long from, long to) {
        return CorruptRanges.covers(possiblyTornRanges, from, to);
    }

    /** Returns the first index of the corrupt entries that may be torn writes, or 0 if there are none. */
    long firstPossiblyTornIndex() {
        long first = 0; // Every fsync asks for this and the last index, so neither uses a stream.
        for (CorruptRange range : possiblyTornRanges) {
            first = first == 0 ? range.fromIndex() : Math.min(first, range.fromIndex());
        }
        return first;
    }

    /** Returns the last index of the corrupt entries that may be torn writes, or 0 if there are none. */
    long lastPossiblyTornIndex() {
        long last = 0;
        for (CorruptRange range : possiblyTornRanges) {
            last = Math.max(last, range.toIndex());
        }
        return last;
    }

    /**
     * Records and logs a corrupt range, unless it is already known.
     *
     * @param firstIndex supplies the log's first index; entries trimmed since the read are ignored
     */
    synchronized void reportCorruption(CorruptRange found, LongSupplier firstIndex) {
        for (long index = Math.max(firstIndex.getAsLong(), found.fromIndex()); index <= found.toIndex(); index++) {
            if (!CorruptRanges.covers(corruptRanges, index)) {
                log.error(
                        "log entries corrupt file={} fromIndex={} toIndex={} detail={}",
                        found.file(),
                        found.fromIndex(),
                        found.toIndex(),
                        found.detail());
                corruptRanges = copyAndEditRanges(corruptRanges, list -> list.add(found));
                return;
            }
        }
    }

    synchronized void markTermsKnown(CorruptRange known) {
        if (!corruptRangesWithKnownTerms.contains(known)) {
            corruptRangesWithKnownTerms = copyAndEditRanges(corruptRangesWithKnownTerms, list -> list.add(known));
        }
    }

    /** Forgets the corruption from the index of a truncation on, because new entries will take those indexes. */
    synchronized void clearCorruptionFrom(long index) {
        corruptRanges = copyAndEditRanges(corruptRanges, list -> CorruptRanges.truncateFrom(list, index));
        corruptRangesWithKnownTerms =
                copyAndEditRanges(corruptRangesWithKnownTerms, list -> CorruptRanges.truncateFrom(list, index));
        possiblyTornRanges = copyAndEditRanges(possiblyTornRanges, list -> CorruptRanges.truncateFrom(list, index));
    }

    synchronized void clearCorruptionBelow(long index) {
        corruptRanges = copyAndEditRanges(corruptRanges, list -> CorruptRanges.trimBelow(list, index));
    }

    /** Clears the corruption in a range that was repaired. */
    synchronized void clearCorruption(long from, long to) {
        corruptRanges = copyAndEditRanges(corruptRanges, list -> CorruptRanges.remove(list, from, to));
    }

    synchronized void clearPossiblyTorn(long from, long to) {
        possiblyTornRanges = copyAndEditRanges(possiblyTornRanges, list -> CorruptRanges.remove(list, from, to));
    }

    private static List<CorruptRange> copyAndEditRanges(List<CorruptRange> old, Consumer<List<CorruptRange>> edit) {
        List<CorruptRange> list = new ArrayList<>(old);
        edit.accept(list);
        return List.copyOf(list);
    }

    List<LogSegment> segmentsWithCorruptMetadata() {
        return segmentsWithCorruptMetadata;
    }

    synchronized void reportCorruptMetadata(LogSegment segment) {
        if (!segmentsWithCorruptMetadata.contains(segment)) {
            log.warn("a redundant copy in a log file is corrupt and will be rewritten file={}", segment.fileName());
            List<LogSegment> more = new ArrayList<>(segmentsWithCorruptMetadata);
            more.add(segment);
            segmentsWithCorruptMetadata = List.copyOf(more);
        }
    }

    synchronized void clearCorruptMetadata(LogSegment gone) {
        segmentsWithCorruptMetadata =
                segmentsWithCorruptMetadata.stream().filter(w -> w != gone).toList();
    }
}
