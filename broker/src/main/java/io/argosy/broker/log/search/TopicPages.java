package io.argosy.broker.log.search;

import io.argosy.broker.state.queue.MessageRun;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.raft.RaftNode.DamagedEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.concurrent.CompletionException;
import java.util.function.LongPredicate;

/**
 * All messages of a topic in the order of the log, or backwards: its queues are read side by side, and nothing else.
 */
record TopicPages(QueueIndex queues, QueueReader reader) {

    /** With a filter, so many messages of a run are looked at in one go. */
    private static final int FILTERED_AT_ONCE = 1024;

    /** The next messages of a queue, which follow each other in the log as well. */
    private record Head(int queueId, MessageRun run) {
        Position first() {
            return new Position(run.logIndex(), run.firstOrdinal());
        }
    }

    /**
     * @param end what comes after it is left out
     * @param over whether so many bytes were enough
     */
    MessageSearch.Page page(Query query, int queueCount, Optional<Position> next, Position end, LongPredicate over) {
        PageOfMessages page = new PageOfMessages(query);
        Comparator<Head> order = Comparator.comparing(Head::first);
        PriorityQueue<Head> heads = new PriorityQueue<>(query.newestFirst() ? order.reversed() : order);
        for (int queueId = 0; queueId < queueCount; queueId++) {
            head(query, queueId, begin(query, queueId, next, end), end).ifPresent(heads::add);
        }
        long bytes = 0;
        Optional<Position> rest = Optional.empty();
        while (!heads.isEmpty() && !page.isFull() && rest.isEmpty()) {
            Head head = heads.remove();
            List<StoredMessage> messages = read(few(head.run, query), query.newestFirst());
            for (StoredMessage message : messages) {
                bytes += message.bytes().remaining();
                if (!page.isFull()) {
                    page.add(found(message, query.topicId(), head.queueId), position(message));
                }
            }
            head(query, head.queueId, following(head.run, messages, query.newestFirst()), end)
                    .ifPresent(heads::add);
            if (over.test(bytes)) {
                rest = Optional.ofNullable(heads.peek()).map(following -> justBefore(following, query.newestFirst()));
            }
        }
        return page.end(rest, bytes, 0);
    }

    /** Where the queue goes on; after the run if nothing of it can be read here. */
    private static long following(MessageRun run, List<StoredMessage> read, boolean newestFirst) {
        if (read.isEmpty()) {
            return newestFirst ? run.baseOffset() : run.endOffset();
        }
        long last = read.get(read.size() - 1).offset();
        return newestFirst ? last : last + 1;
    }

    private static Found found(StoredMessage message, int topicId, int queueId) {
        return new Found(
                message.bytes(),
                topicId,
                queueId,
                message.timestampMillis(),
                OptionalLong.of(message.offset()),
                OptionalLong.empty());
    }

    private static Position position(StoredMessage message) {
        return new Position(message.logIndex(), message.ordinal());
    }

    private static Position justBefore(Head head, boolean newestFirst) {
        Position first = head.first();
        return new Position(first.logIndex(), newestFirst ? first.ordinal() + head.run.count() : first.ordinal() - 1);
    }

    /** Of a long run only as many as may be needed. */
    private static MessageRun few(MessageRun run, Query query) {
        int most = query.filter().isAll() ? Math.max(1, query.limit()) : FILTERED_AT_ONCE;
        if (run.count() <= most) {
            return run;
        }
        return query.newestFirst()
                ? run.between(run.endOffset() - most, run.endOffset())
                : run.between(run.baseOffset(), run.baseOffset() + most);
    }

    /** In the order in which they are shown; nothing of what was deleted meanwhile, or is damaged on this disk. */
    private List<StoredMessage> read(MessageRun run, boolean newestFirst) {
        List<StoredMessage> messages = new ArrayList<>(reader.read(List.of(run), PageOfMessages.BYTES_MAX)
                .exceptionally(TopicPages::nothingIfMissing)
                .join());
        if (!newestFirst || messages.isEmpty()) {
            return messages;
        }
        if (messages.size() < run.count() && run.count() > 1) {
            // They are large, and the last ones are wanted first.
            return read(run.between(run.baseOffset() + run.count() / 2, run.endOffset()), true);
        }
        Collections.reverse(messages);
        return messages;
    }

    private static List<StoredMessage> nothingIfMissing(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof DamagedEntryException || cause instanceof TrimmedException) {
            return List.of();
        }
        throw new CompletionException(cause);
    }

    /** The offset from which the queue is read, or before which if the newest come first. */
    private long begin(Query query, int queueId, Optional<Position> next, Position end) {
        int topicId = query.topicId();
        if (next.isEmpty() && !query.newestFirst()) {
            return queues.offsetAt(topicId, queueId, Math.max(0, query.fromMillis()));
        }
        if (next.isEmpty() && query.toMillis() != Long.MAX_VALUE) {
            return queues.offsetAt(topicId, queueId, query.toMillis());
        }
        Position at = next.orElse(end);
        long offset = queues.offsetFrom(topicId, queueId, at.logIndex());
        for (Optional<Head> head = following(query, queueId, offset);
                head.isPresent() && head.get().run.logIndex() == at.logIndex();
                head = following(query, queueId, offset)) {
            MessageRun run = head.get().run;
            int shown = at.ordinal() - run.firstOrdinal() + (query.newestFirst() ? 0 : 1);
            if (shown < run.count()) {
                return run.baseOffset() + Math.max(0, shown);
            }
            offset = run.endOffset();
        }
        return offset;
    }

    private Optional<Head> following(Query query, int queueId, long offset) {
        return queues.locate(query.topicId(), queueId, offset, Integer.MAX_VALUE, 1).stream()
                .findFirst()
                .map(run -> new Head(queueId, run));
    }

    /** The run after the offset, or before it if the newest come first; within the time that is asked for. */
    private Optional<Head> head(Query query, int queueId, long offset, Position end) {
        return query.newestFirst()
                ? queues.before(query.topicId(), queueId, offset)
                        .filter(run -> run.timestampMillis() >= query.fromMillis())
                        .map(run -> new Head(queueId, run))
                : following(query, queueId, offset)
                        .filter(head -> head.run.timestampMillis() < query.toMillis()
                                && head.first().compareTo(end) < 0);
    }
}
