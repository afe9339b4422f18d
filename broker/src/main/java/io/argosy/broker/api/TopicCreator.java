package io.argosy.broker.api;

/** Creates topics for producers, under the same conditions under which their first message would create them. */
public interface TopicCreator {

    /** Creates the topic unless it exists. An existing topic with another queue count is an error. Safe to retry. */
    void ensure(CallContext context, String topic, int queueCount, Completion<EmptyResult> completion);
}
