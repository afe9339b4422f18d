package io.argosy.raft.storage;

import io.argosy.raft.Membership;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.storage.SegmentRecordHeader.TruncationSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The header of a segment file. It is stored twice, so that one corrupt page does not make the segment unreadable.
 *
 * @param epoch a random number chosen when the segment was created, which seeds all its record checksums
 * @param prevTerm the term of the entry before the first index
 * @param previousSegment the previous segment
 * @param membership the membership in effect before the first index
 */
record SegmentHeader(
        long epoch,
        long firstIndex,
        long prevTerm,
        PreviousSegment previousSegment,
        Optional<IndexedMembership> membership) {

    /**
     * The state of the preceding segment file at the time when this segment was created.
     *
     * @param epoch the random ID of the preceding segment, or 0 if there is none
     * @param chainCrc the checksum of the preceding segment's last record header
     * @param truncations a summary of the log truncations recorded in the preceding segment
     */
    record PreviousSegment(long epoch, int chainCrc, TruncationSummary truncations) {
        static final PreviousSegment NONE = new PreviousSegment(0, 0, TruncationSummary.NONE);
        /** Marks a segment that was written in one piece to replace a corrupt or missing segment. */
        static final PreviousSegment REPLACEMENT_MARKER = new PreviousSegment(0, 0, TruncationSummary.UNKNOWN);
    }

    static final int BYTES_PER_HEADER_COPY = 4096;
    /** The combined size of the two copies of the header that start a segment file. The first record begins here. */
    static final int BYTES = 2 * BYTES_PER_HEADER_COPY;

    private static final int MAGIC = 0x41524753;
    private static final int VERSION = 1;
    private static final int FIXED_BYTES = 4 + 4 + 8 + 8 + 8 + 8 + 4 + TruncationSummary.BYTES + 8 + 4;

    /**
     * Returns whether this segment was written to replace a corrupt or missing one. Such a segment was fully durable
     * before it was renamed into place.
     */
    boolean isReplacement() {
        return previousSegment.equals(PreviousSegment.REPLACEMENT_MARKER);
    }

    ByteBuffer encode() {
        ByteBuffer copy = ByteBuffer.allocate(BYTES_PER_HEADER_COPY);
        ByteBuffer members = membership.map(c -> c.membership().encode()).orElse(ByteBuffer.allocate(0));
        if (members.remaining() > BYTES_PER_HEADER_COPY - FIXED_BYTES - 4) {
            throw new IllegalStateException("membership of " + members.remaining() + " bytes");
        }
        copy.putInt(MAGIC)
                .putInt(VERSION)
                .putLong(epoch)
                .putLong(firstIndex)
                .putLong(prevTerm)
                .putLong(previousSegment.epoch())
                .putInt(previousSegment.chainCrc());
        previousSegment.truncations().encode(copy);
        copy.putLong(membership.map(IndexedMembership::index).orElse(0L))
                .putInt(members.remaining())
                .put(members);
        copy.putInt(BYTES_PER_HEADER_COPY - 4, Checksums.of(copy, 0, BYTES_PER_HEADER_COPY - 4))
                .clear();
        return ByteBuffer.allocate(BYTES).put(copy.duplicate()).put(copy).flip();
    }

    static Optional<SegmentHeader> read(Disk.DiskFile file) throws IOException {
        Optional<SegmentHeader> first = read(file, 0);
        return first.isPresent() ? first : read(file, 1);
    }

    static boolean areBothCopiesIntact(Disk.DiskFile file) throws IOException {
        Optional<SegmentHeader> first = read(file, 0);
        return first.isPresent() && first.equals(read(file, 1));
    }

    private static Optional<SegmentHeader> read(Disk.DiskFile file, int copy) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES_PER_HEADER_COPY);
        return file.readFully(bytes, (long) copy * BYTES_PER_HEADER_COPY) == BYTES_PER_HEADER_COPY
                ? decode(bytes.flip())
                : Optional.empty();
    }

    private static Optional<SegmentHeader> decode(ByteBuffer in) {
        if (in.getInt(BYTES_PER_HEADER_COPY - 4) != Checksums.of(in, 0, BYTES_PER_HEADER_COPY - 4)
                || in.getInt() != MAGIC
                || in.getInt() != VERSION) {
            return Optional.empty();
        }
        long epoch = in.getLong();
        long firstIndex = in.getLong();
        long prevTerm = in.getLong();
        PreviousSegment before = new PreviousSegment(in.getLong(), in.getInt(), TruncationSummary.decode(in));
        long configIndex = in.getLong();
        int membersBytes = in.getInt();
        Optional<IndexedMembership> config = membersBytes == 0
                ? Optional.empty()
                : Optional.of(
                        new IndexedMembership(configIndex, Membership.decode(in.slice(in.position(), membersBytes))));
        return Optional.of(new SegmentHeader(epoch, firstIndex, prevTerm, before, config));
    }
}
