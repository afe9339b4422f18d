package io.argosy.client;

/**
 * Identifies one queue of a topic, the equivalent of a Kafka partition.
 *
 * @param topic the name of the topic
 * @param group the name of the broker group that hosts the queue
 * @param queueId the queue's number, counted from 0 without gaps within the topic and broker group
 */
public record QueueRef(String topic, String group, int queueId) {

    @Override
    public String toString() {
        return topic + "@" + group + "/" + queueId;
    }
}
