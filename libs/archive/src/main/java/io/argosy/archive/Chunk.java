package io.argosy.archive;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * A run of consecutive log entries that is backed up as one object. The object holds the position of the entry before
 * the run, then all entry headers, and then all payloads.
 */
record Chunk(LogPosition previousPosition, List<ArchivedEntry> entries) {

    static final int ENTRY_HEADER_BYTES = 25;

    /** The size of the preceding position and the number of entries. */
    static final int HEADER_BYTES = 32;

    /** Returns the position of an entry of this chunk, or of the preceding entry. */
    LogPosition positionAt(long index) {
        return index == previousPosition.index()
                ? previousPosition
                : entries.get((int) (index - previousPosition.index() - 1)).position();
    }

    LogPosition lastPosition() {
        return positionAt(previousPosition.index() + entries.size());
    }

    /** Returns the entries from {@code fromIndex} up to {@code toIndex}, or up to the end of the chunk if that is earlier. */
    EntryReader.Entries entriesBetween(long fromIndex, long toIndex) {
        return new EntryReader.Entries(
                positionAt(fromIndex - 1), entries.subList((int) (fromIndex - 1 - previousPosition.index()), (int)
                        Math.min(entries.size(), toIndex - previousPosition.index())));
    }

    /** Returns the content as a list of buffers, without copying the payloads. */
    List<ByteBuffer> encode() {
        FieldWriter headers = new FieldWriter();
        previousPosition.encode(headers);
        headers.putList(
                entries,
                (entry, out) -> out.putLong(entry.term())
                        .putByte(entry.type())
                        .putLong(entry.timeMillis())
                        .putInt(entry.payloadCrc())
                        .putInt(entry.payload().remaining()));
        return Stream.concat(Stream.of(headers.toBuffer()), entries.stream().map(ArchivedEntry::payload))
                .toList();
    }

    static Chunk decode(FieldReader in) {
        record Header(long term, byte type, long timeMillis, int payloadCrc, int payloadBytes) {}

        LogPosition previous = LogPosition.decode(in);
        List<ArchivedEntry> entries = new ArrayList<>();
        for (Header header : in.getList(
                row -> new Header(row.getLong(), row.getByte(), row.getLong(), row.getInt(), row.getInt()))) {
            entries.add(new ArchivedEntry(
                    previous.index() + 1 + entries.size(),
                    header.term(),
                    header.type(),
                    header.timeMillis(),
                    header.payloadCrc(),
                    in.getBytes(header.payloadBytes())));
        }
        return new Chunk(previous, Collections.unmodifiableList(entries));
    }
}
