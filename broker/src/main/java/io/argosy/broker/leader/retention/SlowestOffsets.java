package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.topic.TopicView;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * For each queue of one topic, the lowest first unread offset among the consumer groups that were added. Without a
 * consumer group, every offset is 0. Not thread-safe.
 */
final class SlowestOffsets {

    private final long[] offsets;
    private final @Nullable String[] groups;

    /** The redrive group of a dead-letter queue, until it is added. So far, it has read nothing. */
    private Optional<String> redriveGroupWithoutOffsets;

    private boolean hasExpiredGroup;
    private boolean hasPeerReader;
    private Optional<String> peerReader = Optional.empty();

    SlowestOffsets(TopicView topic) {
        offsets = new long[topic.queueCount()];
        groups = new @Nullable String[topic.queueCount()];
        redriveGroupWithoutOffsets = topic.redriveConsumerGroup();
    }

    /**
     * Adds one consumer group. It counts as offset 0 in the queues that it has not started.
     *
     * @param started the consumer group's offsets in the topic; empty if it does not read the topic
     * @param isExpired tests for a consumer group that needs no message, but keeps the topic from counting as one without any
     */
    void add(List<FirstUnreadOffset> started, Predicate<String> isExpired) {
        if (started.isEmpty()) {
            return;
        }
        if (isExpired.test(started.get(0).group())) {
            hasExpiredGroup = true;
            return;
        }
        redriveGroupWithoutOffsets = redriveGroupWithoutOffsets.filter(
                name -> !name.equals(started.get(0).group()));
        long[] own = new long[offsets.length];
        for (FirstUnreadOffset unread : started) {
            // Queues may have been added to the topic since the caller looked it up.
            if (unread.queueId() < own.length) {
                own[unread.queueId()] = unread.offset();
            }
        }
        for (int queueId = 0; queueId < own.length; queueId++) {
            if (groups[queueId] == null || own[queueId] < offsets[queueId]) {
                offsets[queueId] = own[queueId];
                groups[queueId] = started.get(0).group();
            }
        }
    }

    /** Adds a consumer group of another broker group, which has read nothing here. Its name may be unknown. */
    void addPeerReader(Optional<String> name) {
        hasPeerReader = true;
        peerReader = name;
    }

    Optional<String> peerReader() {
        return peerReader;
    }

    long offset(int queueId) {
        if (redriveGroupWithoutOffsets.isPresent() || hasPeerReader) {
            return 0;
        }
        return groups[queueId] == null && hasExpiredGroup ? Long.MAX_VALUE : offsets[queueId];
    }

    Optional<String> group(int queueId) {
        if (hasPeerReader) {
            return redriveGroupWithoutOffsets.or(() -> peerReader);
        }
        return Optional.ofNullable(groups[queueId]).map(redriveGroupWithoutOffsets::orElse);
    }
}
