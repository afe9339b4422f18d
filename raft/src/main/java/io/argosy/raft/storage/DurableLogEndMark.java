package io.argosy.raft.storage;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A checkpoint of how far the log is known to be durable, stored in a separate file. At startup, invalid data before
 * the checkpoint counts as corruption, and invalid data after it as a torn write. The checkpoint is a file position in
 * one segment, and implies that all older segments are durable too.
 *
 * @param firstIndex the lowest log index that must exist
 * @param segmentFirstIndex the first index of the segment that contains the checkpoint
 * @param segmentEpoch the random ID of that segment
 * @param truncationSummary a summary of the log truncations recorded in that segment
 * @param firstPossiblyTornIndex the first index of a range of corrupt entries that may be torn writes, although they lie before the
 *     checkpoint. The range ends at {@code lastPossiblyTornIndex}. The value is 0 if there is no such range
 */
record DurableLogEndMark(
        long firstIndex,
        long segmentFirstIndex,
        long segmentEpoch,
        long position,
        long lastIndex,
        long lastTerm,
        SegmentRecordHeader.TruncationSummary truncationSummary,
        long firstPossiblyTornIndex,
        long lastPossiblyTornIndex) {

    static final String FILE_NAME = "tailmark";
    static final int MAGIC = 0x4152474D;
    private static final int VALUE_BYTES = 48 + SegmentRecordHeader.TruncationSummary.BYTES;
    private static final int VALUE_BYTES_WITH_TORN_RANGE = VALUE_BYTES + 16;

    ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(VALUE_BYTES_WITH_TORN_RANGE)
                .putLong(firstIndex)
                .putLong(segmentFirstIndex)
                .putLong(segmentEpoch)
                .putLong(position)
                .putLong(lastIndex)
                .putLong(lastTerm);
        truncationSummary.encode(out);
        if (firstPossiblyTornIndex != 0) {
            out.putLong(firstPossiblyTornIndex).putLong(lastPossiblyTornIndex);
        }
        return out.flip();
    }

    static Optional<DurableLogEndMark> decode(ByteBuffer in) {
        boolean doubt = in.remaining() == VALUE_BYTES_WITH_TORN_RANGE;
        return in.remaining() == VALUE_BYTES || doubt
                ? Optional.of(new DurableLogEndMark(
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        SegmentRecordHeader.TruncationSummary.decode(in),
                        doubt ? in.getLong() : 0,
                        doubt ? in.getLong() : 0))
                : Optional.empty();
    }
}
