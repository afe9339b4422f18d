package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.message.SystemPropertyReader;
import java.nio.ByteBuffer;

/**
 * Provides one hash per message of a log entry, for the queue index. An instance hashes either the messages' tags or
 * their FIFO message groups (ordering keys). The hash is 0 for a message without that attribute.
 */
@FunctionalInterface
public interface TagHashes {

    /** Every hash is 0. Callers compare with this instance by identity, to avoid checking each message. */
    TagHashes NONE = ordinal -> 0;

    /** Computes the hash of each message's FIFO message group (ordering key) in a batch. */
    static TagHashes ofMessageGroups(PublishBatch batch) {
        int[] hashes = new int[batch.count()];
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = SystemPropertyReader.messageGroupHashOf(bytes, position, batch.messageLength(i));
            position += batch.messageLength(i);
        }
        return ordinal -> hashes[ordinal];
    }

    /** Returns the hash for the message at the given zero-based position in the log entry. */
    int tagHash(int ordinal);
}
