package io.argosy.broker.protocol.remoting;

/**
 * Delays the response to a create-topic request until the name servers know the topic. A client looks up the route
 * right after the response. A name server that does not know the topic yet would return the default number of queues,
 * and the client would cache that wrong route.
 */
@FunctionalInterface
public interface TopicRegistrationWaiter {

    /** Runs the task on any thread once name servers know at least this many queues, or after a short timeout. */
    void whenRegistered(String topic, int queueCount, Runnable task);
}
