package io.argosy.raft.storage;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The header of one record in a segment file. A record contains either a batch of log entries or a log truncation. It
 * ends with a trailer that repeats enough fields to locate and identify the record if the header is corrupt. The layout
 * is in {@code package-info}.
 *
 * @param bodyBytes the number of bytes between the header and the trailer
 * @param entryCount the number of entries in the body
 * @param firstIndex the index of the first entry, or for {@link RecordKind#TRUNCATE} the first index that is removed
 * @param prevChainCrc the {@code crc} of the previous record
 * @param unsyncedBytes the number of bytes directly before this record that still awaited an fsync when it was written
 * @param entryHeadersCrc the checksum of all entry headers
 * @param truncations the truncations in this segment so far, including this record
 * @param crc the checksum of this header, seeded with the segment's random ID (its epoch) and the file position
 */
record SegmentRecordHeader(
        RecordKind kind,
        boolean hasMembershipEntry,
        int bodyBytes,
        int entryCount,
        long firstIndex,
        long term,
        int prevChainCrc,
        int unsyncedBytes,
        int entryHeadersCrc,
        TruncationSummary truncations,
        int crc) {

    enum RecordKind {
        ENTRIES(1),
        TRUNCATE(2);

        private final byte code;

        RecordKind(int code) {
            this.code = (byte) code;
        }
    }

    /**
     * The magic number that starts a record header. It is negative, like {@link #TRAILER_MAGIC}, so a reader cannot
     * mistake it for the length field that starts a log entry.
     */
    static final int HEADER_MAGIC = 0xA7B01D01;

    static final int TRAILER_MAGIC = 0xA7B0E502;
    static final int HEADER_BYTES = 60;
    static final int TRAILER_BYTES = 32;
    /**
     * The alignment of records. A torn write may destroy a whole sector, so a record must not share a sector with the
     * previous record, which may be durable and acknowledged.
     */
    static final int SECTOR_BYTES = 512;

    static final int OVERHEAD_BYTES = HEADER_BYTES + TRAILER_BYTES;

    private static final byte VERSION = 1;
    private static final int FLAG_CONFIG = 1;

    /** Returns the size of the record including padding. */
    int recordBytes() {
        return paddedSize(OVERHEAD_BYTES + bodyBytes);
    }

    int unpaddedBytes() {
        return OVERHEAD_BYTES + bodyBytes;
    }

    static int paddedSize(int bytes) {
        return (bytes + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES;
    }

    int trailerOffset() {
        return HEADER_BYTES + bodyBytes;
    }

    /** Returns the last index of the log after this record. */
    long lastIndex() {
        return kind == RecordKind.TRUNCATE ? firstIndex - 1 : firstIndex + entryCount - 1;
    }

    /**
     * A summary of the log truncations recorded in a segment. A truncation does not erase entries from the file, but
     * only appends a marker record. If corruption hides such a marker, obsolete entries would look valid. This summary
     * reveals the missing marker, and the entries from {@code lowestIndex} on are then distrusted.
     *
     * @param count the number of truncations, or -1 if it is unknown
     * @param lowestIndex the lowest log index that any of the truncations removed
     */
    record TruncationSummary(int count, long lowestIndex) {
        static final TruncationSummary NONE = new TruncationSummary(0, Long.MAX_VALUE);
        static final TruncationSummary UNKNOWN = new TruncationSummary(-1, Long.MAX_VALUE);
        static final int BYTES = 12;

        TruncationSummary withTruncation(long index) {
            return new TruncationSummary(count + 1, Math.min(lowestIndex, index));
        }

        void encode(ByteBuffer target) {
            target.putInt(count).putLong(lowestIndex);
        }

        static TruncationSummary decode(ByteBuffer in) {
            return new TruncationSummary(in.getInt(), in.getLong());
        }
    }

    /** Writes the header and returns its checksum. */
    int encode(ByteBuffer target, int at, Checksums checksums, long epoch, long position) {
        target.putInt(at, HEADER_MAGIC)
                .put(at + 4, VERSION)
                .put(at + 5, kind.code)
                .putShort(at + 6, (short) (hasMembershipEntry ? FLAG_CONFIG : 0))
                .putInt(at + 8, bodyBytes)
                .putInt(at + 12, entryCount)
                .putLong(at + 16, firstIndex)
                .putLong(at + 24, term)
                .putInt(at + 32, prevChainCrc)
                .putInt(at + 36, unsyncedBytes)
                .putInt(at + 40, entryHeadersCrc)
                .putInt(at + 44, truncations.count())
                .putLong(at + 48, truncations.lowestIndex());
        int headCrc = checksums.seededCrc(epoch, position, target, at, HEADER_BYTES - 4);
        target.putInt(at + HEADER_BYTES - 4, headCrc);
        return headCrc;
    }

    static void encodeTrailer(
            ByteBuffer target,
            int at,
            Checksums checksums,
            long epoch,
            long position,
            int unpaddedBytes,
            long lastIndex,
            long term,
            int headCrc) {
        target.putInt(at, TRAILER_MAGIC)
                .putInt(at + 4, unpaddedBytes)
                .putLong(at + 8, lastIndex)
                .putLong(at + 16, term)
                .putInt(at + 24, headCrc);
        target.putInt(at + 28, checksums.seededCrc(epoch, position, target, at, TRAILER_BYTES - 4));
    }

    static Optional<SegmentRecordHeader> decode(ByteBuffer in, int at, Checksums checksums, long epoch, long position) {
        if (in.getInt(at) != HEADER_MAGIC
                || in.getInt(at + HEADER_BYTES - 4) != checksums.seededCrc(epoch, position, in, at, HEADER_BYTES - 4)
                || in.get(at + 4) != VERSION) {
            return Optional.empty();
        }
        byte kind = in.get(at + 5);
        if (kind != RecordKind.ENTRIES.code && kind != RecordKind.TRUNCATE.code) {
            return Optional.empty();
        }
        return Optional.of(new SegmentRecordHeader(
                kind == RecordKind.ENTRIES.code ? RecordKind.ENTRIES : RecordKind.TRUNCATE,
                (in.getShort(at + 6) & FLAG_CONFIG) != 0,
                in.getInt(at + 8),
                in.getInt(at + 12),
                in.getLong(at + 16),
                in.getLong(at + 24),
                in.getInt(at + 32),
                in.getInt(at + 36),
                in.getInt(at + 40),
                new TruncationSummary(in.getInt(at + 44), in.getLong(at + 48)),
                in.getInt(at + HEADER_BYTES - 4)));
    }

    /**
     * The trailer at the end of a record, which identifies the record if its header is corrupt.
     *
     * @param recordHeaderCrc a copy of the checksum of the record's header
     */
    record RecordTrailer(int unpaddedBytes, long lastIndex, long term, int recordHeaderCrc) {

        int recordBytes() {
            return paddedSize(unpaddedBytes);
        }

        static Optional<RecordTrailer> decode(ByteBuffer in, int at, Checksums checksums, long epoch, long position) {
            if (in.getInt(at) != TRAILER_MAGIC
                    || in.getInt(at + 28) != checksums.seededCrc(epoch, position, in, at, TRAILER_BYTES - 4)) {
                return Optional.empty();
            }
            return Optional.of(
                    new RecordTrailer(in.getInt(at + 4), in.getLong(at + 8), in.getLong(at + 16), in.getInt(at + 24)));
        }
    }
}
