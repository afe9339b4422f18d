package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v2.Message;
import java.util.List;
import java.util.function.Consumer;

/** Finds stored messages of a topic. */
public interface MessageFinder {

    /**
     * What is looked for.
     *
     * @param topic by its full name
     * @param id of one message; empty to look for the key
     * @param key that messages have
     */
    record Query(String topic, String id, String key, long fromMillis, long toMillis, int max) {}

    /**
     * Returns a finder whose searches count toward the caller's quotas and wait in the caller's own queue.
     *
     * @param user empty for a client without a valid key
     * @param address of the client, as {@code host:port}
     */
    default MessageFinder forCaller(String user, String address) {
        return this;
    }

    /**
     * Returns at once; one of the two is called, on any thread.
     *
     * @param answer gets them, with their queues, offsets and times
     * @param failed hears why nothing can be said
     */
    void find(Query query, Consumer<List<Message>> answer, Consumer<String> failed);

    /**
     * The same for the message of one place.
     *
     * @param topic by its full name
     */
    void at(String topic, int queueId, long offset, Consumer<List<Message>> answer, Consumer<String> failed);
}
