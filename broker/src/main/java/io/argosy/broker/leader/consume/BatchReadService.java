package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BatchLocatorApi;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.consume.RecreatedTopicOffsetGuard.ClientPosition;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@link BatchLocatorApi} by looking up offsets in this replica's queue index. Committed log entries never
 * change, so followers can serve these lookups too.
 */
public record BatchReadService(ConsumeService consuming, QueueIndex queues, ClientRegistry clients)
        implements BatchLocatorApi {

    @Override
    public Cursor open(Caller caller, QueueName queue, String clientTopic, long offset) {
        TopicView topic = consuming.parts().uses().get(caller, Use.READ, queue.topic());
        if (!topic.hasQueue(queue.queueId())) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "topic " + clientTopic + " has no queue " + Integer.toUnsignedString(queue.queueId()) + ", it has "
                            + topic.queueCount());
        }
        ClientPosition position = consuming.positions().reader(caller, topic, queue.queueId(), false);
        return new QueueCursor(
                this, topic.topicId(), queue.queueId(), clientTopic, ConsumeValidator.offset(offset), position);
    }

    @Override
    public Optional<String> groupOf(Caller caller) {
        return clients.groupOf(caller.client());
    }

    @Override
    public boolean isPaused(String group) {
        return consuming.pause(group).isPresent();
    }

    private record QueueCursor(
            BatchReadService locator,
            int topicId,
            int queueId,
            String clientTopic,
            long offset,
            ClientPosition position)
            implements Cursor {

        @Override
        public Lookup locate(int runsMax) {
            Bounds bounds = bounds();
            if (offset > bounds.minOffset() && position.isOfDeletedTopic(offset)) {
                String text = RecreatedTopicOffsetGuard.recreated(clientTopic, offset, bounds.minOffset());
                return error(ErrorCode.PRECONDITION_FAILED, text, bounds.minOffset(), bounds);
            }
            sent(offset);
            // Only the leader rejects an offset past the end of the queue, because a follower may simply not have
            // applied the newest messages yet.
            boolean leading = locator.consuming.parts().leadership().view().self();
            if (offset < bounds.minOffset() || (leading && offset > bounds.maxOffset())) {
                return outOfRange(bounds);
            }
            if (offset >= bounds.maxOffset()) {
                return new Lookup(List.of(), Optional.empty(), offset, bounds);
            }
            List<ConsecutiveMessageRange> runs =
                    locator.queues.locate(topicId, queueId, offset, Integer.MAX_VALUE, runsMax);
            boolean trimmedMeanwhile = runs.isEmpty() || runs.get(0).baseOffset() > offset;
            return trimmedMeanwhile ? outOfRange(bounds()) : new Lookup(runs, Optional.empty(), offset, bounds);
        }

        @Override
        public Lookup unreadable() {
            Bounds bounds = bounds();
            String text = "this replica does not have the message, another may";
            return offset < bounds.minOffset()
                    ? outOfRange(bounds)
                    : error(ErrorCode.HA_NOT_AVAILABLE, text, offset, bounds);
        }

        @Override
        public void sent(long nextOffset) {
            position.read(offset, nextOffset);
        }

        @Override
        public boolean isReady() {
            return locator.queues.maxOffset(topicId, queueId) > offset
                    || locator.consuming.parts().topics().topic(topicId).isEmpty();
        }

        private Bounds bounds() {
            return new Bounds(locator.queues.minOffset(topicId, queueId), locator.queues.maxOffset(topicId, queueId));
        }

        private Lookup outOfRange(Bounds bounds) {
            String text =
                    "offset " + offset + " is outside of [" + bounds.minOffset() + ", " + bounds.maxOffset() + "]";
            long nearest = Math.max(bounds.minOffset(), Math.min(offset, bounds.maxOffset()));
            return error(ErrorCode.OFFSET_NOT_FOUND, text, nearest, bounds);
        }

        private static Lookup error(ErrorCode code, String text, long nextOffset, Bounds bounds) {
            return new Lookup(List.of(), Optional.of(new BrokerError(code, text)), nextOffset, bounds);
        }
    }
}
