package io.argosy.broker.state.group;

/**
 * The offset commit of a Kafka consumer. It also moves the position of consumers that acknowledge single messages, so
 * that a consumer group can change its protocol. Needs feature level 19.
 *
 * @param offset negative if the consumer withdraws its commit, which leaves the lag unchanged
 * @param metadata any text that the consumer wants to get back with the offset
 * @param epoch the history epoch in which the consumer reached the offset, or {@link #NO_EPOCH}. Needs feature level 21
 */
public record CommittedOffset(long offset, String metadata, int epoch) implements ProgressChange {

    public static final int NO_EPOCH = -1;

    /** Replaces an offset that an operator has deleted. Lookups omit it. */
    public static final CommittedOffset DELETED = new CommittedOffset(-1, "(deleted)");

    public CommittedOffset(long offset, String metadata) {
        this(offset, metadata, NO_EPOCH);
    }

    boolean hasEpoch() {
        return epoch != NO_EPOCH;
    }

    @Override
    public void applyTo(QueueProgress progress) {
        if (offset < 0) {
            return;
        }
        progress.commitPullOffset(offset);
        if (offset < progress.baseOffset()) {
            progress.seek(offset, 0, 0);
        } else if (progress.hasStartOffset()) {
            progress.advanceBaseOffset(offset);
        }
    }

    /** Returns whether the commit has information that {@link QueueProgress} does not keep. */
    boolean needsOwnRow() {
        return offset < 0 || !metadata.isEmpty() || hasEpoch();
    }
}
