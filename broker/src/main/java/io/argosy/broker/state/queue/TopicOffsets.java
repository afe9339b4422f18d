package io.argosy.broker.state.queue;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/** The cached offsets of all queues of one topic, indexed by queue id. */
final class TopicOffsets {

    static final long UNKNOWN = -1;

    /** The number of neighboring queues whose new minimum offsets are read with one scan. */
    static final int QUEUES_PER_BLOCK = 64;

    /** Per queue, the offset after the last message that readers can see; {@link #UNKNOWN} until first needed. */
    final AtomicLongArray visibleEndOffsets;

    /** For each queue, the total size of the messages below {@link #visibleEndOffsets}; known whenever that offset is. */
    final AtomicLongArray visibleCumulativeBytes;

    /** For each queue, the highest record time so far. It is loaded with the end offset, and only the applier uses it. */
    final AtomicLongArray highestRecordTimes;

    final AtomicLong appendedBytes = new AtomicLong();

    /** Per queue. Only a lower bound after a later deletion, which {@code minOffsetTrimGenerations} detects. */
    final AtomicLongArray minOffsets;

    final AtomicLongArray minOffsetTrimGenerations;

    /** For each block of {@link #QUEUES_PER_BLOCK} queues, the generation of the last trim after which it was scanned. */
    final AtomicLongArray trimGenerationByQueueBlock;

    /** For each queue, a message that is or was the first retained one; null if none is known. */
    final AtomicReferenceArray<@Nullable MessagePosition> firstMessages;

    /** Includes messages not yet visible: {@code nextOffsets >= visibleEndOffsets}. Applier thread only. */
    final long[] nextOffsets;

    /** For each queue, the total size of the messages below {@link #nextOffsets}; valid whenever that offset is known. */
    final long[] nextCumulativeBytes;

    /** For each queue, whether the batch of log entries that is being applied has appended to it. */
    final boolean[] dirty;

    /** {@code end} is 0 if every queue is empty, or {@link #UNKNOWN} to load each end on first use. */
    TopicOffsets(int queueCount, long end) {
        visibleEndOffsets = new AtomicLongArray(queueCount);
        minOffsets = new AtomicLongArray(queueCount);
        minOffsetTrimGenerations = new AtomicLongArray(queueCount);
        trimGenerationByQueueBlock = new AtomicLongArray(queueCount / QUEUES_PER_BLOCK + 1);
        firstMessages = new AtomicReferenceArray<>(queueCount);
        visibleCumulativeBytes = new AtomicLongArray(queueCount);
        highestRecordTimes = new AtomicLongArray(queueCount);
        nextOffsets = new long[queueCount];
        nextCumulativeBytes = new long[queueCount];
        dirty = new boolean[queueCount];
        Arrays.fill(nextOffsets, end);
        for (int i = 0; i < queueCount; i++) {
            visibleEndOffsets.set(i, end);
            visibleCumulativeBytes.set(i, end);
            highestRecordTimes.set(i, end);
        }
    }

    /** Applier thread only. Losing concurrent updates is harmless, because they can be reloaded from the store. */
    TopicOffsets resizedCopy(int queueCount) {
        TopicOffsets more = new TopicOffsets(queueCount, UNKNOWN);
        for (int i = 0; i < nextOffsets.length; i++) {
            more.visibleEndOffsets.set(i, visibleEndOffsets.get(i));
            more.visibleCumulativeBytes.set(i, visibleCumulativeBytes.get(i));
            more.highestRecordTimes.set(i, highestRecordTimes.get(i));
            more.nextCumulativeBytes[i] = nextCumulativeBytes[i];
            // The generation comes first, or a concurrent update could mark the old minimum as current.
            more.minOffsetTrimGenerations.set(i, minOffsetTrimGenerations.get(i));
            more.minOffsets.set(i, minOffsets.get(i));
            more.nextOffsets[i] = nextOffsets[i];
            more.dirty[i] = dirty[i];
        }
        more.appendedBytes.set(appendedBytes.get());
        return more;
    }
}
