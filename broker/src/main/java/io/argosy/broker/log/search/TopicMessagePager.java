package io.argosy.broker.log.search;

import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.HeldBackRanges;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.concurrent.CompletionException;
import java.util.function.LongPredicate;

/**
 * Pages through all messages of a topic, in log order or in reverse. It merges the indexes of the topic's queues, so it
 * reads only log entries of that topic.
 */
record TopicMessagePager(QueueIndex queues, QueueReader reader) {

    /** The number of consecutive messages of a queue that are read in one step when the query has a filter. */
    private static final int FILTER_BATCH_SIZE = 1024;

    /** The next messages to read from one queue, which are consecutive in both the queue and the log. */
    private record QueueHead(int queueId, ConsecutiveMessageRange range) {
        SearchPosition firstPosition() {
            return new SearchPosition(range.logIndex(), range.firstOrdinal());
        }
    }

    /**
     * Returns one page of the topic's messages.
     *
     * @param end the log position after which messages are excluded
     * @param over tests, given the bytes read so far, whether the search has reached its time or byte limit
     */
    MessageSearch.Page readPage(
            MessageSearchQuery query,
            OffloadedScope scope,
            int queueCount,
            Optional<SearchPosition> next,
            SearchPosition end,
            LongPredicate over) {
        return new Listing(query, scope, end).readPage(queueCount, next, over);
    }

    /** The reading of one page. */
    private final class Listing {
        private final MessageSearchQuery query;
        private final OffloadedScope scope;
        private final SearchPosition end;
        private final SearchPageBuilder page;
        private final PriorityQueue<QueueHead> heads;

        /** By queue ID, the offset below which the listing skips the messages, because they are offloaded. */
        private final Map<Integer, Long> skippedEnds = new HashMap<>();

        private Optional<SearchPosition> lastRead = Optional.empty();
        private long bytes;

        Listing(MessageSearchQuery query, OffloadedScope scope, SearchPosition end) {
            this.query = query;
            this.scope = scope;
            this.end = end;
            this.page = new SearchPageBuilder(query, scope);
            Comparator<QueueHead> order = Comparator.comparing(QueueHead::firstPosition);
            this.heads = new PriorityQueue<>(query.newestFirst() ? order.reversed() : order);
        }

        MessageSearch.Page readPage(int queueCount, Optional<SearchPosition> next, LongPredicate over) {
            for (int queueId = 0; queueId < queueCount; queueId++) {
                findSkippedEnd(queueId);
                addHead(queueId, startOffset(query, queueId, next, end));
            }
            Optional<SearchPosition> rest = Optional.empty();
            try {
                while (!heads.isEmpty() && !page.isFull() && rest.isEmpty()) {
                    readHead(heads.remove());
                    if (over.test(bytes)) {
                        rest = Optional.ofNullable(heads.peek())
                                .map(following -> positionBefore(following, query.newestFirst()));
                    }
                }
            } catch (FileNotCachedException miss) {
                rest = Optional.of(lastRead.orElseThrow(() -> miss));
                scope.onPausedForDownload();
            }
            return page.build(rest, bytes, 0);
        }

        private void findSkippedEnd(int queueId) {
            if (!scope.coversAllThatItWants()) {
                queues.history()
                        .lastOffloadedExtent(query.topicId(), queueId)
                        .filter(extent -> extent.endOffset() > queues.minOffset(query.topicId(), queueId)
                                && extent.lastMillis() >= query.fromMillis())
                        .ifPresent(extent -> skippedEnds.put(queueId, extent.endOffset()));
            }
        }

        private void addHead(int queueId, long offset) {
            long skippedEnd = skippedEnds.getOrDefault(queueId, -1L);
            if (query.newestFirst() ? offset <= skippedEnd : offset < skippedEnd) {
                scope.onSkipped();
                if (query.newestFirst()) {
                    return;
                }
            }
            queueHeadInQueryOrder(query, queueId, Math.max(offset, skippedEnd), end)
                    .ifPresent(heads::add);
        }

        private void readHead(QueueHead head) {
            List<StoredMessage> messages =
                    read(query.topicId(), head.queueId, limitToPage(head.range, query), query.newestFirst());
            for (StoredMessage message : messages) {
                bytes += message.bytes().remaining();
                if (!page.isFull()) {
                    page.add(toHit(message, query.topicId(), head.queueId), position(message));
                    lastRead = Optional.of(position(message));
                }
            }
            if (!page.isFull()) {
                addHead(head.queueId, nextOffset(head.range, messages, query.newestFirst()));
            }
        }
    }

    /** Returns the offset at which to continue. Skips the whole range if none of its messages was readable. */
    static long nextOffset(ConsecutiveMessageRange range, List<StoredMessage> read, boolean newestFirst) {
        if (read.isEmpty()) {
            return newestFirst ? range.baseOffset() : range.endOffset();
        }
        long last = read.get(read.size() - 1).offset();
        return newestFirst ? last : last + 1;
    }

    private static MessageSearchHit toHit(StoredMessage message, int topicId, int queueId) {
        OptionalLong offset = OptionalLong.of(message.offset());
        return new MessageSearchHit(
                message.bytes(), topicId, queueId, message.timestampMillis(), offset, OptionalLong.empty());
    }

    private static SearchPosition position(StoredMessage message) {
        return new SearchPosition(message.logIndex(), message.ordinal());
    }

    private static SearchPosition positionBefore(QueueHead head, boolean newestFirst) {
        SearchPosition first = head.firstPosition();
        return new SearchPosition(
                first.logIndex(),
                newestFirst ? first.ordinalInEntry() + head.range.count() : first.ordinalInEntry() - 1);
    }

    /** Shortens a range of consecutive messages to as many as one page of results may need. */
    private static ConsecutiveMessageRange limitToPage(ConsecutiveMessageRange range, MessageSearchQuery query) {
        int most = query.filter().matchesAll() ? Math.max(1, query.limit()) : FILTER_BATCH_SIZE;
        if (range.count() <= most) {
            return range;
        }
        return query.newestFirst()
                ? range.subRange(range.endOffset() - most, range.endOffset())
                : range.subRange(range.baseOffset(), range.baseOffset() + most);
    }

    /** Omits messages that are uncommitted, just deleted or corrupt in the log. An unreadable history file fails the read. */
    List<StoredMessage> read(int topicId, int queueId, ConsecutiveMessageRange range, boolean newestFirst) {
        if (!new HeldBackRanges(queues, topicId, queueId).isCommitted(range)) {
            return List.of();
        }
        List<StoredMessage> messages;
        try {
            messages = new ArrayList<>(reader.read(topicId, queueId, List.of(range), SearchPageBuilder.BYTES_MAX)
                    .join());
        } catch (CompletionException e) {
            return emptyIfMissing(e, topicId, range);
        }
        messages.removeIf(message -> message.isLost() || message.offset() >= range.endOffset());
        if (!newestFirst || messages.isEmpty()) {
            return messages;
        }
        if (messages.size() < range.count() && range.count() > 1) {
            // The messages did not all fit into one read. Read only the second half, because the newest messages are
            // needed first.
            return read(
                    topicId, queueId, range.subRange(range.baseOffset() + range.count() / 2, range.endOffset()), true);
        }
        Collections.reverse(messages);
        return messages;
    }

    private List<StoredMessage> emptyIfMissing(
            CompletionException failure, int topicId, ConsecutiveMessageRange range) {
        Throwable cause = failure.getCause();
        if (cause instanceof FileNotCachedException miss) {
            throw miss;
        }
        if (cause instanceof CorruptEntryException corrupt && range.logIndex() <= queues.movedIndex(topicId)) {
            throw new NotCommittedException(String.valueOf(corrupt.getMessage()));
        }
        if (cause instanceof CorruptEntryException || cause instanceof TrimmedException) {
            return List.of();
        }
        throw failure;
    }

    /** Returns the queue offset at which the page starts. A newest-first query reads the messages below this offset. */
    private long startOffset(MessageSearchQuery query, int queueId, Optional<SearchPosition> next, SearchPosition end) {
        int topicId = query.topicId();
        if (next.isEmpty() && !query.newestFirst()) {
            return queues.offsetAt(topicId, queueId, Math.max(0, query.fromMillis()));
        }
        if (next.isEmpty() && query.toMillis() != Long.MAX_VALUE) {
            return queues.offsetAt(topicId, queueId, query.toMillis());
        }
        SearchPosition at = next.orElse(end);
        long offset = queues.firstOffsetFromLogIndex(topicId, queueId, at.logIndex());
        for (Optional<QueueHead> head = queueHeadStartingAt(query, queueId, offset);
                head.isPresent() && head.get().range.logIndex() == at.logIndex();
                head = queueHeadStartingAt(query, queueId, offset)) {
            ConsecutiveMessageRange range = head.get().range;
            int shown = at.ordinalInEntry() - range.firstOrdinal() + (query.newestFirst() ? 0 : 1);
            if (shown < range.count()) {
                return range.baseOffset() + Math.max(0, shown);
            }
            offset = range.endOffset();
        }
        return offset;
    }

    private Optional<QueueHead> queueHeadStartingAt(MessageSearchQuery query, int queueId, long offset) {
        return rangeFrom(query.topicId(), queueId, offset, query.isolation())
                .map(range -> new QueueHead(queueId, range));
    }

    Optional<ConsecutiveMessageRange> rangeFrom(int topicId, int queueId, long offset, IsolationLevel isolation) {
        var offsets = new OffsetInterval(offset, queues.readableEnd(topicId, queueId, isolation));
        return queues.locate(topicId, queueId, offsets, Integer.MAX_VALUE, 1, Long.MAX_VALUE).stream()
                .findFirst();
    }

    /** Returns the messages from the offset on (before it, if newest first); empty if outside the time range. */
    private Optional<QueueHead> queueHeadInQueryOrder(
            MessageSearchQuery query, int queueId, long offset, SearchPosition end) {
        return query.newestFirst()
                ? queues.rangeBefore(query.topicId(), queueId, offset, query.isolation())
                        .filter(range -> range.timestampMillis() >= query.fromMillis())
                        .map(range -> new QueueHead(queueId, range))
                : queueHeadStartingAt(query, queueId, offset)
                        .filter(head -> head.range.timestampMillis() < query.toMillis()
                                && head.firstPosition().compareTo(end) < 0);
    }
}
