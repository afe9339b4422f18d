package io.argosy.broker.leader.core;

import io.argosy.wire.route.HandleBrokerGroupParser;
import java.util.Optional;

/**
 * Maps each topic to the number that stands for it in RocketMQ's "offset message IDs", which encode where a message is
 * stored. Thread-safe.
 *
 * <p>The number is the topic ID plus a hash of the broker group's name. A topic often has the same ID in two broker
 * groups. Without the hash, a message ID from one could resolve to a message in the other.
 */
public interface OffsetIdTopicNumbers {

    /** The number of a topic that this replica does not know, or whose ID is too large. */
    int UNKNOWN = 0;

    /** The largest topic number that a message ID can contain; the smallest is 1. */
    int TOPIC_NUMBER_MAX = 0xEFFF;

    /**
     * Returns whether all replicas support the newer format of offset message IDs. In that format, the ID of a message
     * in a queue contains the number of its topic (see {@link #numberOf}), and the ID of a delayed or uncommitted
     * transactional message contains marker bits.
     */
    boolean areEnabled();

    /** Returns the number that identifies the topic in message IDs, given the topic's full name. */
    int numberOf(String topic);

    /** Returns the full name of the topic with this number; empty if this broker group has no such topic. */
    Optional<String> topicOf(int number);

    /** Returns the topic's number in message IDs; {@link #UNKNOWN} if the topic ID is out of range. */
    static int toTopicNumber(String brokerGroup, int topicId) {
        return topicId < 0 || topicId >= TOPIC_NUMBER_MAX
                ? UNKNOWN
                : 1 + (topicId + topicNumberBaseOf(brokerGroup)) % TOPIC_NUMBER_MAX;
    }

    /** Converts the topic number in a message ID back to the topic ID. */
    static int topicId(String brokerGroup, int number) {
        return Math.floorMod(number - 1 - topicNumberBaseOf(brokerGroup), TOPIC_NUMBER_MAX);
    }

    private static int topicNumberBaseOf(String brokerGroup) {
        return (int) Long.remainderUnsigned(HandleBrokerGroupParser.hashOf(brokerGroup), TOPIC_NUMBER_MAX);
    }
}
