package io.argosy.broker.log.search;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.saved.SavedQueue;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Searches the saved messages, whose log entries were trimmed. They have no Bloom filter, so a search by ID reads all
 * saved messages, and a search by key those of its topics. Results are ordered by the original log positions.
 */
record SavedMessageSearch(QueueIndex queues, TopicMessagePager reader) {

    /** The next messages to search in one queue. */
    private record QueueHead(SavedQueue queue, ConsecutiveMessageRange range) {
        SearchPosition firstPosition() {
            return new SearchPosition(range.logIndex(), range.firstOrdinal());
        }
    }

    /**
     * Visits the matching messages between two log positions, in either direction.
     *
     * @param visitor returns false to stop the search
     * @return the position at which to resume if the search reached its time or byte limit
     */
    Optional<SearchPosition> visitMessages(
            SearchMatcher matcher,
            SearchPosition from,
            SearchPosition to,
            BooleanSupplier over,
            Predicate<MessageLogOccurrence> visitor) {
        boolean upwards = from.compareTo(to) <= 0;
        Comparator<SearchPosition> order = upwards ? Comparator.naturalOrder() : Comparator.reverseOrder();
        PriorityQueue<QueueHead> heads = new PriorityQueue<>(Comparator.comparing(QueueHead::firstPosition, order));
        for (SavedQueue queue : queues.savedMessages().queues()) {
            if (matcher.mayBeInTopic(queue.topicId())) {
                long offset = queues.firstOffsetFromLogIndex(
                        queue.topicId(), queue.queueId(), from.logIndex() + (upwards ? 0 : 1));
                queueHeadAt(queue, offset, upwards).ifPresent(heads::add);
            }
        }
        while (!heads.isEmpty()) {
            QueueHead head = heads.remove();
            SavedQueue queue = head.queue;
            List<StoredMessage> messages = reader.read(queue.topicId(), queue.queueId(), head.range, !upwards);
            for (StoredMessage message : messages) {
                SearchPosition position = position(message);
                if (order.compare(position, to) >= 0) {
                    return Optional.empty();
                }
                if (order.compare(position, from) > 0
                        && matcher.matches(message.bytes(), 0, message.bytes().remaining(), queue.topicId())
                        && !visitor.test(toOccurrence(queue, message))) {
                    return Optional.empty();
                }
            }
            queueHeadAt(queue, TopicMessagePager.nextOffset(head.range, messages, !upwards), upwards)
                    .ifPresent(heads::add);
            if (!heads.isEmpty() && !messages.isEmpty() && over.getAsBoolean()) {
                SearchPosition last = position(messages.get(messages.size() - 1));
                if (order.compare(last, from) > 0) {
                    return Optional.of(last);
                }
            }
        }
        return Optional.empty();
    }

    /** Returns the saved messages from the offset on, or those just before it. */
    private Optional<QueueHead> queueHeadAt(SavedQueue queue, long offset, boolean upwards) {
        Optional<ConsecutiveMessageRange> run = upwards
                ? queues.locate(queue.topicId(), queue.queueId(), offset, Integer.MAX_VALUE, 1).stream()
                        .findFirst()
                : queues.rangeBefore(queue.topicId(), queue.queueId(), Math.min(offset, queue.endOffset()));
        return run.filter(found -> queue.contains(found.baseOffset())).map(found -> new QueueHead(queue, found));
    }

    private static SearchPosition position(StoredMessage message) {
        return new SearchPosition(message.logIndex(), message.ordinal());
    }

    private static MessageLogOccurrence toOccurrence(SavedQueue queue, StoredMessage message) {
        return new MessageLogOccurrence(
                message.logIndex(),
                0,
                message.ordinal(),
                message.timestampMillis(),
                queue.topicId(),
                queue.queueId(),
                Optional.empty(),
                Optional.empty(),
                message.bytes());
    }
}
