package io.argosy.raft.storage;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A checkpoint of how far the log is known to be durable. It is stored outside the segments, so that recovery can tell
 * corruption from a torn write. It covers one segment, identified by its random epoch, up to a position, and all older
 * segments from {@code firstIndex} on.
 *
 * @param firstIndex the lowest index that must exist
 * @param segmentIndex the first index of that segment
 * @param cuts the truncations in that segment
 * @param doubtFrom the first index of the corrupt entries, up to {@code doubtTo}, that may be torn writes although the
 *     checkpoint covers them; 0 if there are none
 */
record DurableLogEndMark(
        long firstIndex,
        long segmentIndex,
        long epoch,
        long position,
        long lastIndex,
        long lastTerm,
        SegmentRecordHeader.TruncationSummary cuts,
        long doubtFrom,
        long doubtTo) {

    static final String NAME = "tailmark";
    static final int MAGIC = 0x4152474D;
    private static final int VALUE_BYTES = 48 + SegmentRecordHeader.TruncationSummary.BYTES;
    private static final int VALUE_BYTES_DOUBT = VALUE_BYTES + 16;

    ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(VALUE_BYTES_DOUBT)
                .putLong(firstIndex)
                .putLong(segmentIndex)
                .putLong(epoch)
                .putLong(position)
                .putLong(lastIndex)
                .putLong(lastTerm);
        cuts.encode(out);
        if (doubtFrom != 0) {
            out.putLong(doubtFrom).putLong(doubtTo);
        }
        return out.flip();
    }

    static Optional<DurableLogEndMark> decode(ByteBuffer in) {
        boolean doubt = in.remaining() == VALUE_BYTES_DOUBT;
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
