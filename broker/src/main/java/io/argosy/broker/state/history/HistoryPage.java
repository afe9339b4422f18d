package io.argosy.broker.state.history;

import io.argosy.broker.state.command.MessagePayload;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;

/** The index of one extent, in the layout that the package documentation gives. */
final class HistoryPage {

    /** Bounds the bytes that finding one message reads and decodes. */
    static final int ROWS_MAX = 512;

    static final int HEADER_BYTES = 6;
    static final int ROW_BYTES = 12;

    private final ByteBuffer bytes;

    HistoryPage(ByteBuffer bytes) {
        this.bytes = bytes;
    }

    static void putHeader(ByteBuffer out, int dataPosition, int rowCount) {
        out.putInt(dataPosition).putChar((char) rowCount);
    }

    static void putRow(ByteBuffer out, int count, MessagePayload payload) {
        boolean isGap = payload.sizeBytes() == 0;
        out.putChar((char) (isGap ? 0 : count))
                .putChar((char) payload.firstOrdinal())
                .putInt(payload.sizeBytes())
                .putInt(isGap ? count : LogEntry.crcOf(payload.bytes()));
    }

    int sizeBytes() {
        return bytes.capacity();
    }

    int dataPosition() {
        return bytes.getInt(0);
    }

    int rowCount() {
        return bytes.getChar(4);
    }

    int offsetCount(int row) {
        return length(row) == 0 ? checksum(row) : bytes.getChar(HEADER_BYTES + row * ROW_BYTES);
    }

    int firstOrdinal(int row) {
        return bytes.getChar(HEADER_BYTES + row * ROW_BYTES + 2);
    }

    int length(int row) {
        return bytes.getInt(HEADER_BYTES + row * ROW_BYTES + 4);
    }

    int checksum(int row) {
        return bytes.getInt(HEADER_BYTES + row * ROW_BYTES + 8);
    }

    byte[] indexRanges() {
        int start = HEADER_BYTES + rowCount() * ROW_BYTES;
        byte[] ranges = new byte[sizeBytes() - start];
        bytes.get(start, ranges);
        return ranges;
    }
}
