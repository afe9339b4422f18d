package io.argosy.chaos.history;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * Appends history events to a memory-mapped file that another process reads concurrently. An added event survives even
 * if this process is killed immediately afterwards. Thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
public final class HistoryEventWriter implements Closeable {

    /** One 8-byte word for {@code kind}, {@code groupOrMessageKindOrdinal} and {@code queueKey}, and one for each other field. */
    static final int EVENT_BYTES = 48;

    /** The size of the chunks in which the file is extended and mapped. */
    static final int CHUNK_BYTES = EVENT_BYTES << 16;

    static final VarHandle LONG_VIEW = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    private final FileChannel file;
    private MappedByteBuffer chunk;
    private long chunkStart;
    private int position;

    /** Creates the file, which must not exist. */
    public HistoryEventWriter(Path path) {
        try {
            file = FileChannel.open(
                    path, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
            chunk = file.map(MapMode.READ_WRITE, 0, CHUNK_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException("no file for the history", e);
        }
    }

    public synchronized void add(HistoryEvent event) {
        if (position == CHUNK_BYTES) {
            mapNextChunk();
        }
        chunk.order(ByteOrder.nativeOrder());
        chunk.putLong(position + 8, event.id());
        chunk.putLong(position + 16, event.offset());
        chunk.putLong(position + 24, event.startNanos());
        chunk.putLong(position + 32, event.endedNanos());
        chunk.putLong(position + 40, event.wallClockMillis());
        // Write the event's first 8 bytes last, with release semantics. The reading process treats the event as
        // complete once those bytes are nonzero.
        long head = (long) event.kind().ordinal() << 56
                | (long) event.groupOrMessageKindOrdinal() << 48
                | (event.queueKey() & 0xffff_ffffL);
        LONG_VIEW.setRelease(chunk, position, head);
        position += EVENT_BYTES;
    }

    /**
     * Describes the history file's format (record size, chunk size and event type codes) as JSON fields, so that test
     * clients in other languages can write the same format.
     */
    public static String formatAsJsonFields() {
        return String.format(
                Locale.ROOT,
                "\"factBytes\": %d, \"partBytes\": %d, \"delivered\": %d, \"acknowledging\": %d, \"failed\": %d",
                EVENT_BYTES,
                CHUNK_BYTES,
                HistoryEvent.Kind.DELIVERED.ordinal(),
                HistoryEvent.Kind.ACKNOWLEDGING.ordinal(),
                HistoryEvent.Kind.FAILED.ordinal());
    }

    private void mapNextChunk() {
        chunkStart += CHUNK_BYTES;
        try {
            chunk = file.map(MapMode.READ_WRITE, chunkStart, CHUNK_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException("the history cannot grow", e);
        }
        position = 0;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
