package io.argosy.chaos.history;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.Consumer;

/** Incrementally reads the file that a {@link HistoryEventWriter} writes. Not thread-safe. */
public final class HistoryEventReader implements Closeable {

    private static final HistoryEvent.Kind[] KINDS = HistoryEvent.Kind.values();

    private final FileChannel file;
    private Optional<MappedByteBuffer> chunk = Optional.empty();
    private long chunkStart;
    private int position;

    public HistoryEventReader(Path path) {
        try {
            file = FileChannel.open(path, StandardOpenOption.READ);
        } catch (IOException e) {
            throw new UncheckedIOException("no history in " + path, e);
        }
    }

    /** Passes all events written since the previous call to {@code target}, without waiting for more. */
    public void readNewEvents(Consumer<HistoryEvent> target) {
        for (Optional<HistoryEvent> fact = next(); fact.isPresent(); fact = next()) {
            target.accept(fact.get());
        }
    }

    private Optional<HistoryEvent> next() {
        if (chunk.isPresent() && position == HistoryEventWriter.CHUNK_BYTES) {
            chunk = Optional.empty();
            chunkStart += HistoryEventWriter.CHUNK_BYTES;
            position = 0;
        }
        if (chunk.isEmpty()) {
            chunk = mapChunk();
        }
        return chunk.flatMap(this::read);
    }

    private Optional<MappedByteBuffer> mapChunk() {
        try {
            if (file.size() < chunkStart + HistoryEventWriter.CHUNK_BYTES) {
                return Optional.empty();
            }
            MappedByteBuffer mapped = file.map(MapMode.READ_ONLY, chunkStart, HistoryEventWriter.CHUNK_BYTES);
            mapped.order(ByteOrder.nativeOrder());
            return Optional.of(mapped);
        } catch (IOException e) {
            throw new UncheckedIOException("the history cannot be read", e);
        }
    }

    private Optional<HistoryEvent> read(MappedByteBuffer from) {
        long head = (long) HistoryEventWriter.LONG_VIEW.getAcquire(from, position);
        if (head == 0) {
            return Optional.empty();
        }
        HistoryEvent event = new HistoryEvent(
                KINDS[(int) (head >>> 56)],
                (int) (head >>> 48) & 0xff,
                (int) head,
                from.getLong(position + 8),
                from.getLong(position + 16),
                from.getLong(position + 24),
                from.getLong(position + 32),
                from.getLong(position + 40));
        position += HistoryEventWriter.EVENT_BYTES;
        return Optional.of(event);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
