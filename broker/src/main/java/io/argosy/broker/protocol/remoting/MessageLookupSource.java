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
    record Query(String topic, String id, String key, long fromMillis, long toMillis, int messagesMax) {}

    /**
     * Returns a view of this source for one caller. Its searches count toward that caller's quotas, and are queued
     * separately from those of other callers.
     *
     * @param user the caller's user; empty for a client without a valid access key
     * @param address the address of the client, as {@code host:port}
     */
    default MessageLookupSource forCaller(String user, String address) {
        return this;
    }

    /**
     * Starts a search without blocking. One of the two callbacks is called, on any thread.
     *
     * @param callback receives the messages, with their queue IDs, offsets and store times
     * @param failed receives the reason why the search failed
     */
    void find(Query query, Consumer<List<Message>> callback, Consumer<String> failed);

    /**
     * Looks up the message at a queue offset without blocking. Calls either {@code callback} with the result or
     * {@code failed} with a reason, on any thread.
     *
     * @param topic the full name of the topic
     */
    void findAt(String topic, int queueId, long offset, Consumer<List<Message>> callback, Consumer<String> failed);
}
