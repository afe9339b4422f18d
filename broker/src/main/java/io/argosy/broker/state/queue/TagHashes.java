package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.message.SystemPropertyReader;
import java.nio.ByteBuffer;

/**
 * Provides the tag hash, or the message group hash, of each message in a log entry. The hash is 0 if the message has
 * none.
 */
@FunctionalInterface
public interface TagHashes {

    /** Indicates that no message has a hash. Callers compare by identity to avoid checking each message. */
    TagHashes NONE = ordinal -> 0;

    /** Computes the message group hashes of a batch. */
    static TagHashes ofGroups(PublishBatch batch) {
        int[] hashes = new int[batch.count()];
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = SystemPropertyReader.groupHashOf(bytes, position, batch.messageLength(i));
            position += batch.messageLength(i);
        }
        return ordinal -> hashes[ordinal];
    }

    /** Returns the hash of the message with this ordinal in the log entry. */
    int tagHash(int ordinal);
}
