package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.ConditionalEnqueue.QueueTarget;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Iterates over the deduplication keys of a batch's messages: hashes of their message ids, salted with the producer and
 * the topic.
 */
final class DedupKeyIterator {

    private final PublishBatch batch;
    private final ByteBuffer bytes;
    private final int count;
    private final long highSeed;
    private final long lowSeed;

    private int ordinal;
    private int position;
    private long hashHigh;
    private long hashLow;

    private DedupKeyIterator(PublishBatch batch, int topicId, int first, int count, int position) {
        this.batch = batch;
        this.bytes = batch.encode();
        this.count = count;
        this.ordinal = first;
        this.position = position;
        long topicSalt = BytesHash.mix(topicId);
        this.highSeed = batch.clientHashHighBits() ^ topicSalt;
        this.lowSeed = batch.clientHashLowBits() ^ topicSalt;
    }

    static DedupKeyIterator of(PublishBatch batch) {
        return new DedupKeyIterator(batch, batch.topicId(), 0, batch.count(), batch.messagesPosition());
    }

    /** Returns one iterator per target queue of an atomic send. */
    static List<DedupKeyIterator> of(PublishBatch batch, List<QueueTarget> places) {
        List<DedupKeyIterator> all = new ArrayList<>(places.size());
        int first = 0;
        int position = batch.messagesPosition();
        for (QueueTarget target : places) {
            all.add(new DedupKeyIterator(batch, target.topicId(), first, target.messageCount(), position));
            for (int left = target.messageCount(); left > 0; left--) {
                position += batch.messageLength(first++);
            }
        }
        return all;
    }

    int count() {
        return count;
    }

    void next() {
        int length = batch.messageLength(ordinal++);
        long id = SystemPropertyReader.packedMessageIdRangeOf(bytes, position, length);
        position += length;
        int idPosition = (int) (id >> 32);
        int idLength = id == SystemPropertyReader.ABSENT ? 0 : (int) id;
        hashHigh = BytesHash.hash(bytes, Math.max(idPosition, 0), idLength, highSeed);
        hashLow = BytesHash.hash(bytes, Math.max(idPosition, 0), idLength, lowSeed);
    }

    long hashHigh() {
        return hashHigh;
    }

    long hashLow() {
        return hashLow;
    }
}
