package io.argosy.broker.leader.remoting;

import io.argosy.wire.route.HandleBrokerGroupParser;
import java.util.Optional;

/**
 * The numbers that identify topics in offset message IDs. A number is the topic ID, shifted by a hash of the
 * broker group's name: a topic often has the same ID in two broker groups, and the offset ID of a message in one must
 * not find a message in the other. Any thread.
 */
public interface TopicNumbers {

    /** The topic is not known here, or its ID is too large. */
    int UNKNOWN = 0;

    /** Numbers range from 1 to this value. */
    int MAX = 0xEFFF;

    /** Whether all replicas can read the position layouts that have a topic number or mark a ticket. */
    boolean areEnabled();

    /** @param topic by its full name */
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
