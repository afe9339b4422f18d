package io.argosy.broker.api;

/**
 * Creates a topic at a producer's explicit request. This is allowed only if sending a message to the topic would
 * auto-create it.
 */
public interface TopicCreator {

    /** Creates the topic unless it exists. An existing topic with another queue count is an error. Safe to retry. */
    void createIfAbsent(CallContext context, String topic, int queueCount, Completion<EmptyResult> completion);
}
