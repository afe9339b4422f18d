package io.argosy.raft.storage;

import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Plans log repairs from an immutable view of the log. It determines which segments must be rewritten, and whether a
 * replacement segment is consistent with its neighbors.
 */
record LogRepairPlanner(
        List<LogSegment> segments,
        List<TermStart> terms,
        List<IndexedMembership> memberships,
        long firstIndex,
        long lastIndex,
        LogCorruptionTracker corruption) {

    /**
     * Returns the index ranges of the segments that must be rewritten.
     *
     * <p>Ranges with corrupt or missing entries come first, oldest first. Such a range is a gap between segments, or
     * one segment with any missing entries that follow it.
     *
     * <p>Segments with intact entries but bad metadata come next. In those, a header copy or record trailer is corrupt,
     * or the header states a wrong preceding term or membership.
     */
    List<IndexRange> rangesToRepair() {
        List<IndexRange> ranges = new ArrayList<>();
        List<CorruptRange> found = new ArrayList<>(corruption.corruptRanges());
        found.sort(Comparator.comparingLong(CorruptRange::fromIndex));
        for (CorruptRange lost : found) {
            Optional<IndexRange> range = repairRangeOf(lost.fromIndex());
            while (range.isPresent()) {
                if (!ranges.contains(range.get())) {
                    ranges.add(range.get());
                }
                long next = range.get().to() + 1;
                range = next <= lost.toIndex() ? repairRangeOf(next) : Optional.empty();
            }
        }
        List<LogSegment> spare = corruption.segmentsWithCorruptMetadata();
        for (LogSegment segment : segments.subList(0, segments.size() - 1)) {
            boolean empty = segment.lastIndex < segment.firstIndex();
            if ((spare.contains(segment) || hasWrongHeader(segment)) && !empty && !corruption.hasCorruption(segment)) {
                ranges.add(new IndexRange(segment.firstIndex(), segment.lastIndex));
            }
        }
        return ranges;
    }

    /**
     * Returns the index range of the segment, or the gap between segments, that must be rewritten to repair the given
     * entry. Returns empty if the entry is in the active segment, which cannot be rewritten until it is sealed.
     */
    private Optional<IndexRange> repairRangeOf(long index) {
        if (index < segments.get(0).firstIndex()) {
            return Optional.of(new IndexRange(firstIndex, segments.get(0).firstIndex() - 1));
        }
        int at = SegmentedLog.findSegment(segments, index);
        if (at == segments.size() - 1) {
            return Optional.empty();
        }
        LogSegment holder = segments.get(at);
        long to = segments.get(at + 1).firstIndex() - 1;
        return Optional.of(new IndexRange(index <= holder.lastIndex ? holder.firstIndex() : holder.lastIndex + 1, to));
    }

    /**
     * Returns whether the segment's header is wrong about the term or the membership just before the segment. If the
     * preceding entries were missing when the segment was created, both values were guessed. Repairing those entries
     * can reveal a wrong guess.
     */
    boolean hasWrongHeader(LogSegment segment) {
        long before = segment.firstIndex() - 1;
        return isTermKnown(before)
                && (segment.header.prevTerm() != termAt(before) || hasMembershipMismatch(segment.header));
    }

    /**
     * Returns whether the segment's header may be wrong about the Raft term and membership just before the segment.
     * Those values had to be guessed if the preceding log entries were already lost when the segment was created.
     *
     * <p>If the preceding entries were lost only later, the header is reliable. That case is recognizable: the header
     * then describes a preceding segment file that is now missing or shorter.
     */
    boolean mayHaveWrongHeader(Optional<LogSegment> inFront, LogSegment segment) {
        SegmentHeader header = segment.header;
        if (header.isReplacement() || isTermKnown(header.firstIndex() - 1)) {
            return false;
        }
        boolean directlyBehind = inFront.filter(i -> header.previousSegment().epoch() == i.header.epoch()
                        && header.previousSegment().chainCrc() == i.chainCrc
                        && i.lastIndex < header.firstIndex() - 1)
                .isPresent();
        return header.previousSegment().equals(SegmentHeader.PreviousSegment.NONE)
                || directlyBehind
                || inFront.filter(i -> i.header.isReplacement()).isPresent();
    }

    /**
     * Returns whether the segment's header states a membership other than the one in effect just before the segment. A
     * segment that was rebuilt with entries from a peer may state no membership at all, which is not an error.
     */
    private boolean hasMembershipMismatch(SegmentHeader header) {
        boolean namesNone = header.isReplacement() && header.membership().isEmpty();
        return !namesNone
                && !header.membership().equals(LogRecovery.membershipBefore(header.firstIndex(), memberships));
    }

    /**
     * Returns whether the terms in a replacement segment are consistent with the entries before and after it. Terms
     * that corruption has made unknown are not compared, because the log has only a guess for them.
     */
    boolean areTermsConsistent(List<TermStart> made, long from, long to) {
        long knownFrom = terms.get(0).firstIndex();
        if (to == firstIndex - 1) {
            return knownFrom > to || lastTerm(made) == termAt(to);
        }
        boolean front =
                knownFrom >= from || !isPrevTermKnown(from) || made.get(0).term() == termAt(from - 1);
        boolean end = isTermKnown(to)
                ? lastTerm(made) == termAt(to)
                : !isTermKnown(to + 1) || lastTerm(made) <= termAt(to + 1);
        long next = firstKnownTermAfter(to);
        return front && end && (next > lastIndex || lastTerm(made) <= termAt(next));
    }

    private long firstKnownTermAfter(long index) {
        long next = index + 1;
        while (next <= lastIndex && !isTermKnown(next)) {
            next++;
        }
        return next;
    }

    boolean isPrevTermKnown(long index) {
        return index == 1 || (index == firstIndex ? terms.get(0).firstIndex() == index - 1 : isTermKnown(index - 1));
    }

    List<TermStart> spliceTerms(List<TermStart> made, long from, long to, long termBehind) {
        List<TermStart> result = new ArrayList<>();
        terms.stream().filter(t -> t.firstIndex() < from).forEach(t -> addTerm(result, t));
        if (result.isEmpty()) {
            result.addAll(made);
        } else {
            made.stream().filter(t -> t.firstIndex() >= from).forEach(t -> addTerm(result, t));
        }
        if (to < lastIndex) {
            addTerm(result, new TermStart(to + 1, termBehind));
        }
        terms.stream().filter(t -> t.firstIndex() > to + 1).forEach(t -> addTerm(result, t));
        return List.copyOf(result);
    }

    private static void addTerm(List<TermStart> list, TermStart start) {
        if (list.isEmpty() || list.get(list.size() - 1).term() < start.term()) {
            list.add(start);
        }
    }

    private boolean isTermKnown(long index) {
        return index >= firstIndex && index <= lastIndex && corruption.isTermKnown(index);
    }

    private long termAt(long index) {
        return SegmentedLog.termAt(index, terms);
    }

    private static long lastTerm(List<TermStart> made) {
        return made.get(made.size() - 1).term();
    }
}
