package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.message.SystemFields;
import java.nio.ByteBuffer;

/** Hashes of the tags, or of the message groups, of the messages of one entry; 0 for none. */
@FunctionalInterface
public interface TagHashes {

    /** No message has one; told without looking at each. */
    TagHashes NONE = ordinal -> 0;

    /** Those of the message groups. */
    static TagHashes ofGroups(PublishBatch batch) {
        int[] hashes = new int[batch.count()];
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = SystemFields.groupHashOf(bytes, position, batch.messageLength(i));
            position += batch.messageLength(i);
        }
        return ordinal -> hashes[ordinal];
    }

    /** @param ordinal of the message in the entry */
    int tagHash(int ordinal);
}
