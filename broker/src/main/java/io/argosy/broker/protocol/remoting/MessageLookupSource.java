package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v2.Message;
import java.util.List;
import java.util.function.Consumer;

/** Finds stored messages of a topic. */
public interface MessageLookupSource {

    /**
     * A search by message ID or by key.
     *
     * @param topic the full name of the topic
     * @param id a message ID; empty to search for the key
     * @param key a message key
     */
    record Query(String topic, String id, String key, long fromMillis, long toMillis, int max) {}

    /**
     * Returns a finder whose searches count toward the caller's quotas and wait in the caller's own queue.
     *
     * @param user empty for a client without a valid key
     * @param address the address of the client, as {@code host:port}
     */
    default MessageLookupSource forCaller(String user, String address) {
        return this;
    }

    /**
     * Starts a search without blocking. One of the two callbacks is called, on any thread.
     *
     * @param answer receives the messages, with their queue IDs, offsets and store times
     * @param failed receives the reason why the search failed
     */
    void find(Query query, Consumer<List<Message>> answer, Consumer<String> failed);

    /**
     * Looks up the message at an offset, with the same callbacks as {@link #find}.
     *
     * @param topic the full name of the topic
     */
    void at(String topic, int queueId, long offset, Consumer<List<Message>> answer, Consumer<String> failed);
}
