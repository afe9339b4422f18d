package io.argosy.broker.leader.remoting;

import io.argosy.wire.route.HandleBrokerGroupParser;
import java.util.Optional;

/**
 * Maps topics to the numbers that identify them in offset message IDs. A number is the topic ID, shifted by a hash of
 * the broker group's name. The shift is needed because a topic often has the same ID in two broker groups, and a
 * message ID from one must not resolve to a message in the other. Thread-safe.
 */
public interface OffsetIdTopicNumbers {

    /** The number for a topic that this replica does not know, or whose ID is too large. */
    int UNKNOWN = 0;

    /** Numbers range from 1 to this value. */
    int MAX = 0xEFFF;

    /**
     * Returns whether all replicas support the newer offset message IDs, which include a topic number or identify a
     * delayed or half message.
     */
    boolean areEnabled();

    /** Returns the number of the topic with this full name. */
    int numberOf(String topic);

    /** The full name of the topic; empty if this broker group has no such topic. */
    Optional<String> topicOf(int number);

    /** The number for a topic ID, or {@link #UNKNOWN}. */
    static int number(String brokerGroup, int topicId) {
        return topicId < 0 || topicId >= MAX ? UNKNOWN : 1 + (topicId + shift(brokerGroup)) % MAX;
    }

    /** The inverse of {@link #number}. */
    static int topicId(String brokerGroup, int number) {
        return Math.floorMod(number - 1 - shift(brokerGroup), MAX);
    }

    private static int shift(String brokerGroup) {
        return (int) Long.remainderUnsigned(HandleBrokerGroupParser.hashOf(brokerGroup), MAX);
    }
}
