package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import java.util.List;

/**
 * Divides the size of a log entry among its messages, so that the sizes in the queue index add up to the size of the
 * log. Below feature level 16 every size is 0, which the queue index stores in its older format. The results are
 * replicated state, so changing a formula needs a new feature level.
 */
public final class EntryShares {

    private EntryShares() {}

    /** Returns the size of the entry with its frame header. The other methods take this as {@code entryBytes}. */
    public static int entryBytes(LogEntry entry, FeatureLevel features) {
        return features.isOn(Feature.RESERVES) ? entry.frameBytes() : 0;
    }

    /** Returns the size of consecutive messages of the entry's batch, plus an even share of the rest of the entry. */
    public static int bytesAttributedToMessages(int entryBytes, PublishBatch batch, int first, int count) {
        if (entryBytes == 0 || count == batch.count()) {
            return entryBytes;
        }
        int allMessageBytes = batch.encode().remaining() - PublishBatch.overheadBytes(batch.count());
        long bytes = (long) (entryBytes - allMessageBytes) * count / batch.count();
        for (int ordinal = first; ordinal < first + count; ordinal++) {
            bytes += batch.messageLength(ordinal);
        }
        return (int) bytes;
    }

    /** Returns an even share of the entry for some messages of its batch, which may be compressed as a whole. */
    static int bytesAttributedToMessages(int entryBytes, CompactBatch batch, int count) {
        return entryBytes == 0 ? 0 : (int) Math.max(1, (long) entryBytes * count / batch.count());
    }

    /** Returns each batch's share of the bytes that a multi-queue entry has besides its batches. */
    static int overheadPerBatch(int entryBytes, List<CompactBatch> batches) {
        int overheadBytes = entryBytes;
        for (int i = 0; i < batches.size(); i++) {
            overheadBytes -= batches.get(i).sizeBytes();
        }
        return Math.max(0, overheadBytes) / batches.size();
    }
}
