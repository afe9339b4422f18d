package io.argosy.archive;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * One record of a backup's journal. It either adds uploaded chunks of log entries to the backup, or replaces the
 * backup's metadata (the catalog). The index and time of {@code lastPosition} never decrease from one record to the next, so a
 * reader can find a log entry by binary search.
 *
 * @param previousHash the hash of the preceding record, or zeros in record 1
 * @param writtenMillis when the record was written, by the writer's clock
 * @param lastPosition the last log entry that this or an earlier record covers
 * @param cumulativeChunkBytes the total stored size of the chunks of this and all earlier records, including expired chunks
 * @param catalogRecordNumber the number of the newest earlier record that holds a catalog, or 0 in record 1
 * @param catalogHash the hash of that record
 */
record JournalRecord(
        long number,
        Sha256 previousHash,
        long writtenMillis,
        LogPosition lastPosition,
        long cumulativeChunkBytes,
        long catalogRecordNumber,
        Sha256 catalogHash,
        List<ChunkRef> chunks,
        Optional<Catalog> catalog) {

    static JournalRecord first(LogPosition last, long chunkBytes, Catalog catalog) {
        long nowMillis = catalog.origin().createdMillis();
        return new JournalRecord(
                1, Sha256.ZERO, nowMillis, last, chunkBytes, 0, Sha256.ZERO, List.of(), Optional.of(catalog));
    }

    JournalRecord nextWithChunks(List<ChunkRef> newChunks, long nowMillis) {
        return next(
                newChunks.get(newChunks.size() - 1).lastPosition(),
                List.copyOf(newChunks),
                Optional.empty(),
                nowMillis);
    }

    JournalRecord nextWithCatalog(LogPosition newLast, Catalog newCatalog, long nowMillis) {
        return next(newLast, List.of(), Optional.of(newCatalog), nowMillis);
    }

    /** Returns the position just before the first log entry that this record adds, or {@code lastPosition} if none. */
    LogPosition start() {
        return chunks.isEmpty() ? lastPosition : chunks.get(0).previousPosition();
    }

    long cumulativeChunkBytesAtStart() {
        return cumulativeChunkBytes - storedBytes(chunks);
    }

    Sha256 hash() {
        return Sha256.of(List.of(encode()));
    }

    ByteBuffer encode() {
        FieldWriter out =
                new FieldWriter().putLong(number).putHash(previousHash).putLong(writtenMillis);
        lastPosition.encode(out);
        return out.putLong(cumulativeChunkBytes)
                .putLong(catalogRecordNumber)
                .putHash(catalogHash)
                .putList(chunks, ChunkRef::encode)
                .putOptional(catalog, Catalog::encode)
                .toBuffer();
    }

    static JournalRecord decode(FieldReader in) {
        return new JournalRecord(
                in.getLong(),
                in.getHash(),
                in.getLong(),
                LogPosition.decode(in),
                in.getLong(),
                in.getLong(),
                in.getHash(),
                in.getList(ChunkRef::decode),
                in.getOptional(Catalog::decode));
    }

    private JournalRecord next(
            LogPosition newLast, List<ChunkRef> newChunks, Optional<Catalog> newCatalog, long nowMillis) {
        Sha256 hash = hash();
        return new JournalRecord(
                number + 1,
                hash,
                nowMillis,
                newLast,
                cumulativeChunkBytes + storedBytes(newChunks),
                catalog.isPresent() ? number : catalogRecordNumber,
                catalog.isPresent() ? hash : catalogHash,
                newChunks,
                newCatalog);
    }

    private static long storedBytes(List<ChunkRef> chunks) {
        return chunks.stream().mapToLong(chunk -> chunk.object().storedBytes()).sum();
    }
}
