package io.argosy.broker.leader.retention;

import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryTable;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.TopicIndexScanner;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the start offsets that enforce the topics' retention periods and sizes, and the {@link SpacePolicy}. May block on the disk. */
record StartOffsetPlanner(QueueIndex queues) {

    private static final Logger log = LoggerFactory.getLogger(StartOffsetPlanner.class);

    private static final int SAMPLES_MAX = 1024;

    /** Steps of this size, modulo 1, spread samples evenly without following any pattern in the sizes of the queues. */
    private static final double GOLDEN_RATIO = 0.618_033_988_749_895;

    /** A lack of space deletes the read messages up to one log index, and all messages up to another. */
    private record Cut(long readUpToIndex, long allUpToIndex) {

        static final Cut NONE = new Cut(0, 0);

        /** Later messages can have a protection that the measurement does not show. */
        Cut upTo(long measuredIndex) {
            return new Cut(readUpToIndex, Math.min(allUpToIndex, measuredIndex));
        }
    }

    /**
     * Returns the start offsets that must rise for a topic's size limit and, if requested, its retention period.
     *
     * @param offloaded empty to delete only whole offloaded extents
     */
    List<StartOffset> planExpiry(
            TopicBacklog backlog, boolean byAge, long nowMillis, Optional<OffloadedExpiry> offloaded) {
        TopicView topic = backlog.topic();
        return plan(
                backlog,
                byAge ? nowMillis - topic.retentionAt(nowMillis).toMillis() : Long.MIN_VALUE,
                topic.retentionBytesAt(nowMillis),
                Cut.NONE,
                queues.hasOffloaded(topic.topicId()) ? offloaded : Optional.empty());
    }

    /**
     * Returns the start offsets that must rise for a cut. The topics of a namespace that are cut by age free the planned bytes together,
     * up to one log index, so that no message must be moved.
     *
     * @param keptBytes by topic ID, the sizes of the topics that must shrink
     */
    List<StartOffset> planCut(SpacePolicy policy, Map<Integer, Long> keptBytes, long measuredIndex) {
        ToLongFunction<TopicBacklog> kept =
                backlog -> keptBytes.getOrDefault(backlog.topic().topicId(), backlog.retainedBytes());
        ToLongFunction<TopicBacklog> floor =
                backlog -> Math.min(kept.applyAsLong(backlog), policy.sizeCutByAge(backlog));
        Map<Object, List<TopicBacklog>> groups = new LinkedHashMap<>();
        for (TopicBacklog backlog : policy.backlogs()) {
            Object key = floor.applyAsLong(backlog) < kept.applyAsLong(backlog)
                    ? policy.limits().namespaceOf(backlog.topic())
                    : backlog.topic();
            groups.computeIfAbsent(key, any -> new ArrayList<>()).add(backlog);
        }
        List<StartOffset> offsets = new ArrayList<>();
        for (List<TopicBacklog> group : groups.values()) {
            long excessBytes = group.stream()
                    .mapToLong(backlog -> backlog.retainedBytes() - kept.applyAsLong(backlog))
                    .sum();
            if (excessBytes == 0) {
                continue;
            }
            long readUpToIndex =
                    group.size() == 1 ? measuredIndex : Math.min(measuredIndex, commonIndex(group, floor, excessBytes));
            for (TopicBacklog backlog : group) {
                Cut cut = cutOf(
                        backlog,
                        (group.size() == 1 ? kept : floor).applyAsLong(backlog),
                        policy.reserveOf(backlog),
                        readUpToIndex);
                offsets.addAll(
                        plan(backlog, Long.MIN_VALUE, Long.MAX_VALUE, cut.upTo(measuredIndex), Optional.empty()));
            }
        }
        return offsets;
    }

    /** Estimates the log index up to which the topics have so many read bytes above their floors. */
    private long commonIndex(List<TopicBacklog> topics, ToLongFunction<TopicBacklog> floor, long bytes) {
        List<Span> spans = new ArrayList<>();
        double totalBytes = 0;
        for (TopicBacklog backlog : topics) {
            double aboveFloor = backlog.retainedBytes() - floor.applyAsLong(backlog);
            spansOf(backlog, false).forEach(span -> spans.add(span.prefix(aboveFloor / backlog.leadingReadBytes())));
            totalBytes += aboveFloor;
        }
        return logIndexAt(spans, bytes / totalBytes);
    }

    private List<StartOffset> plan(
            TopicBacklog backlog, long sinceMillis, long bytesMax, Cut cut, Optional<OffloadedExpiry> offloaded) {
        TopicView topic = backlog.topic();
        int topicId = topic.topicId();
        TopicIndexScanner scanner = queues.scanner(topicId);
        List<StartOffset> offsets = new ArrayList<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            long start = queues.minOffset(topicId, queueId);
            long firstUnread = backlog.firstUnreadOffsets().getOrDefault(queueId, Long.MAX_VALUE);
            var rule = new Rule(sinceMillis, bytesBeyondLimit(topicId, queueId, bytesMax), cut, firstUnread);
            try {
                if (queues.firstMessageAtOrAfter(topicId, queueId, 0)
                        .filter(first -> !rule.retains(first))
                        .isPresent()) {
                    start = scanner.firstOffsetMatching(queueId, rule::retains);
                }
                if (offloaded.isPresent()) {
                    start = startWithinExtent(new StartOffset(topicId, queueId, start), rule, offloaded.get());
                }
            } catch (CorruptEntryException e) {
                log.warn(
                        "old messages are deleted later topic={} queueId={} cause={}",
                        topic.name(),
                        queueId,
                        e.getMessage());
            }
            if (start > queues.storedStartOffset(topicId, queueId)) {
                offsets.add(new StartOffset(topicId, queueId, start));
            }
        }
        return offsets;
    }

    private long startWithinExtent(StartOffset rounded, Rule rule, OffloadedExpiry expiry) {
        boolean mayHaveExpired = queues.history()
                .offloadedExtentAt(rounded.topicId(), rounded.queueId(), rounded.offset())
                .filter(extent -> !rule.retains(
                        extent.firstMillis(), extent.queueBytesBefore(), extent.firstLogIndex(), extent.firstOffset()))
                .isPresent();
        if (!mayHaveExpired) {
            return rounded.offset();
        }
        return expiry.refine(
                rounded, () -> queues.firstOffsetMatching(rounded.topicId(), rounded.queueId(), rule::retains));
    }

    /** Returns the position in a queue up to which its size limit deletes. Messages that compaction has removed do not count. */
    private long bytesBeyondLimit(int topicId, int queueId, long bytesMax) {
        long beyond = queues.cumulativeQueueBytes(topicId, queueId) - bytesMax;
        long movedBytes = beyond > 0 && queues.hasGaps(topicId)
                ? queues.history()
                        .lastExtent(topicId, queueId)
                        .map(HistoryExtent::queueBytesAtEnd)
                        .orElse(0L)
                : 0;
        return beyond >= movedBytes || beyond <= 0
                ? beyond
                : queues.history().positionKeeping(topicId, queueId, movedBytes - beyond);
    }

    /** Decides which messages of a queue are retained. A range is retained as a whole if its last message is. */
    private record Rule(long sinceMillis, long deletedBytes, Cut cut, long firstUnread) {

        boolean retains(MessagePosition message) {
            return retains(message.timestampMillis(), message.queueBytesBefore(), message.logIndex(), message.offset());
        }

        boolean retains(ConsecutiveMessageRange range) {
            return retains(
                    range.timestampMillis(), range.cumulativeBytesAtEnd(), range.logIndex(), range.endOffset() - 1);
        }

        private boolean retains(long millis, long bytes, long logIndex, long offset) {
            return millis >= sinceMillis
                    && bytes > deletedBytes
                    && logIndex > cut.allUpToIndex
                    && (logIndex > cut.readUpToIndex || offset >= firstUnread);
        }
    }

    /** @param measuredIndex the backlog covers the messages up to this index. Later ones may be unread, although it omits them */
    private Cut cutOf(TopicBacklog backlog, long keptBytes, long reserveBytes, long measuredIndex) {
        // A cut is an estimate, so it stays clear of the reserve.
        long excessBytes = backlog.retainedBytes() - Math.max(keptBytes, reserveBytes + reserveBytes / 8);
        long readBytes = backlog.leadingReadBytes();
        if (excessBytes <= 0) {
            return Cut.NONE;
        }
        if (excessBytes < readBytes) {
            return new Cut(
                    Math.min(measuredIndex, logIndexAt(spansOf(backlog, false), (double) excessBytes / readBytes)), 0);
        }
        long unreadExcessBytes = excessBytes - readBytes - backlog.finished().bytes();
        if (unreadExcessBytes <= 0) {
            return new Cut(measuredIndex, 0);
        }
        double fraction = (double) unreadExcessBytes / (backlog.retainedBytes() - readBytes);
        return new Cut(measuredIndex, logIndexAt(spansOf(backlog, true), fraction));
    }

    /** Returns the read or the unread part of each queue. */
    private List<Span> spansOf(TopicBacklog backlog, boolean unread) {
        int topicId = backlog.topic().topicId();
        // Without sizes, all messages count alike.
        boolean byOffset = backlog.sizesAreLowerBounds();
        List<Span> spans = new ArrayList<>();
        for (int queueId = 0; queueId < backlog.topic().queueCount(); queueId++) {
            long border = backlog.firstUnreadOffsets().getOrDefault(queueId, Long.MAX_VALUE);
            long from = unread ? border : 0;
            long to = unread ? Long.MAX_VALUE : border;
            if (queues.hasGaps(topicId) && !byOffset && from < to) {
                from = addSpansOfExtents(spans, topicId, queueId, from, to);
            }
            spans.add(new Span(
                    topicId,
                    queueId,
                    byOffset,
                    pointAt(topicId, queueId, from, byOffset),
                    pointAt(topicId, queueId, to, byOffset)));
        }
        return spans;
    }

    /** Gaps keep their positions in bytes but take no space, so each extent counts with its size. Returns the offset after the spans. */
    private long addSpansOfExtents(List<Span> spans, int topicId, int queueId, long fromOffset, long toOffset) {
        long from = Math.max(fromOffset, queues.minOffset(topicId, queueId));
        for (HistoryTable.Located located : queues.history().extentsFrom(topicId, queueId, from)) {
            HistoryExtent extent = located.extent();
            long to = Math.min(toOffset, extent.endOffset());
            if (from < to) {
                long bytes = extent.fileBytesBetween(from, to);
                spans.add(new Span(topicId, queueId, true, new Point(from, 0), new Point(to, bytes)));
                from = to;
            }
        }
        return from;
    }

    /**
     * Estimates the log index below which a fraction of the spans lies. It looks up a sample of positions, because a search in all queues
     * together would take too long.
     */
    private long logIndexAt(List<Span> all, double fraction) {
        NavigableMap<Long, Span> spans = new TreeMap<>();
        long total = 0;
        for (Span span : all) {
            if (span.size() > 0) {
                spans.put(total, span);
                total += span.size();
            }
        }
        if (spans.isEmpty() || fraction >= 1) {
            return spans.isEmpty() ? 0 : Long.MAX_VALUE;
        }
        int sampleCount = Math.min(SAMPLES_MAX, 64 + 4 * spans.size());
        Map<Span, Queue<Long>> distances = new LinkedHashMap<>();
        for (int i = 0; i < sampleCount; i++) {
            long position = (long) (i * GOLDEN_RATIO % 1 * total);
            Map.Entry<Long, Span> span = Objects.requireNonNull(spans.floorEntry(position));
            distances
                    .computeIfAbsent(span.getValue(), absent -> new PriorityQueue<>())
                    .add(position - span.getKey());
        }
        // Log indexes ascend in each queue, so a merge looks up only the samples before the result.
        record Sample(long logIndex, Span span) {}
        Queue<Sample> oldest = new PriorityQueue<>(Comparator.comparingLong(Sample::logIndex));
        Consumer<Span> lookUpNext = span -> Optional.ofNullable(distances.get(span))
                .map(Queue::poll)
                .ifPresent(distance -> oldest.add(new Sample(sampleLogIndex(span, distance), span)));
        distances.keySet().forEach(lookUpNext);
        long logIndex = 0;
        for (int rank = 0; !oldest.isEmpty() && (rank <= fraction * sampleCount || logIndex == 0); rank++) {
            Sample sample = oldest.remove();
            logIndex = Math.max(logIndex, sample.logIndex());
            lookUpNext.accept(sample.span());
        }
        return logIndex;
    }

    /** Returns 0 for a sample in an unreadable file, which is then deleted or kept as a whole. That needs no read. */
    private long sampleLogIndex(Span span, long distance) {
        try {
            return sample(span.topicId, span, distance, span.byOffset)
                    .map(MessagePosition::logIndex)
                    .orElse(0L);
        } catch (CorruptEntryException e) {
            log.debug("skipped a sample topicId={} cause={}", span.topicId, e.getMessage());
            return 0;
        }
    }

    /** A position in a queue. Its coordinate is in bytes, or else it is the offset. */
    private record Point(long offset, long coordinate) {}

    private record Span(int topicId, int queueId, boolean byOffset, Point from, Point to) {
        Span prefix(double fraction) {
            var end = new Point(
                    from.offset + (long) (fraction * (to.offset - from.offset)),
                    from.coordinate + (long) (fraction * size()));
            return new Span(topicId, queueId, byOffset, from, end);
        }

        long size() {
            return to.coordinate - from.coordinate;
        }
    }

    /** Returns a message near a distance from the span's start. A search is needed only if the messages differ in size. */
    private Optional<MessagePosition> sample(int topicId, Span span, long distance, boolean byOffset) {
        long guess = span.from.offset + (long) ((double) distance / span.size() * (span.to.offset - span.from.offset));
        long wanted = span.from.coordinate + distance;
        return queues.firstMessageAtOrAfter(topicId, span.queueId, guess)
                .filter(found -> byOffset || Math.abs(found.queueBytesBefore() - wanted) <= span.size() / 50)
                .or(() -> queues.firstMessageAtOrAfter(
                        topicId, span.queueId, byOffset ? guess : queues.offsetAtBytes(topicId, span.queueId, wanted)));
    }

    /** Returns the position of the first retained message at or after the offset. */
    private Point pointAt(int topicId, int queueId, long offset, boolean byOffset) {
        long end = queues.maxOffset(topicId, queueId);
        return queues.firstMessageAtOrAfter(topicId, queueId, offset)
                .map(message -> new Point(message.offset(), byOffset ? message.offset() : message.queueBytesBefore()))
                .orElseGet(() -> new Point(end, byOffset ? end : queues.cumulativeQueueBytes(topicId, queueId)));
    }
}
