package io.argosy.broker.state.history;

import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;

/**
 * The replicated settings for storing history files only in the backup's store.
 *
 * @param limitBytes the storage limit of the broker group while offloading is on; 0 for none
 * @param localLogBytes the log size beyond which messages are offloaded; 0 for the default
 */
public record Offloading(boolean enabled, long limitBytes, long localLogBytes) {

    public static final Offloading OFF = new Offloading(false, 0, 0);

    /** The log is offloaded in segments of an eighth of this size. */
    public static final long LOCAL_LOG_BYTES_MIN = 64 << 10;

    static final int ENCODED_BYTES = 17;

    private static final long LOCAL_LOG_BYTES_DEFAULT = 1L << 30;
    private static final int LOCAL_LOGS_PER_DISK_MIN = 4;

    /** Stands for no limit. The sum of a few such sizes does not overflow. */
    private static final long UNLIMITED_BYTES = 1L << 60;

    /**
     * Returns whether a topic's messages are offloaded. Each compaction would download and upload a compacted topic. A deleted one is not
     * compacted, and must leave the disks, because it counts against no share and the local limit deletes nothing.
     */
    public static boolean appliesTo(TopicView topic) {
        return !topic.isCompacted() || topic.isDeleted();
    }

    /** Returns the limit for local and offloaded messages together, given the size that the replicas can hold. */
    public long storageLimitBytes(long localLimitBytes) {
        if (!enabled) {
            return localLimitBytes;
        }
        return limitBytes == 0 ? UNLIMITED_BYTES : Math.min(UNLIMITED_BYTES, limitBytes);
    }

    /** Returns the log size beyond which messages are offloaded, given the size that the replicas can hold. */
    public long localLogBytesWithin(long localLimitBytes) {
        return Math.min(
                localLogBytes == 0 ? LOCAL_LOG_BYTES_DEFAULT : localLogBytes,
                localLimitBytes / LOCAL_LOGS_PER_DISK_MIN);
    }

    ByteBuffer writeTo(ByteBuffer out) {
        return out.put((byte) (enabled ? 1 : 0)).putLong(limitBytes).putLong(localLogBytes);
    }

    static Offloading readFrom(ByteBuffer in) {
        return new Offloading(in.get() != 0, in.getLong(), in.getLong());
    }
}
