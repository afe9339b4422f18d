package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A file that stores a small value crash-safely in place. Two slots in separate pages are written alternately, so a
 * torn write leaves the previous value intact. The layout is in {@code package-info}.
 */
final class TwoSlotFile implements Closeable {

    static final int SLOT_BYTES = 4096;
    private static final int HEADER_BYTES = 16;

    private final Disk.DiskFile file;
    private final int magic;
    private final ByteBuffer slotBuffer;
    private final ByteBuffer[] slots;
    private long version;
    private Optional<ByteBuffer> value = Optional.empty();

    private TwoSlotFile(Disk.DiskFile file, int magic, int slotBytes) {
        this.file = file;
        this.magic = magic;
        this.slotBuffer = ByteBuffer.allocateDirect(slotBytes);
        this.slots = new ByteBuffer[] {slotBuffer};
    }

    /** Creates the file with zeroed slots. The caller must save a value and fsync the directory. */
    static TwoSlotFile create(Disk disk, Path path, int magic, int slotBytes) throws IOException {
        TwoSlotFile result = new TwoSlotFile(disk.open(path, true), magic, slotBytes);
        result.file.truncate(0);
        result.file.write(new ByteBuffer[] {ByteBuffer.allocate(2 * slotBytes)}, 1, 0);
        result.file.force();
        return result;
    }

    static TwoSlotFile open(Disk disk, Path path, int magic, int slotBytes) throws IOException {
        TwoSlotFile result = new TwoSlotFile(disk.open(path, false), magic, slotBytes);
        result.loadSlot(0);
        result.loadSlot(1);
        return result;
    }

    private record Slot(long version, ByteBuffer value) {}

    private void loadSlot(int number) throws IOException {
        Optional<Slot> found = readSlot(number);
        if (found.isPresent() && found.get().version > version) {
            version = found.get().version;
            value = Optional.of(found.get().value);
        }
    }

    private Optional<Slot> readSlot(int number) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(slotBuffer.capacity());
        int count = file.readFully(bytes, (long) number * slotBuffer.capacity());
        if (count < HEADER_BYTES + 4 || bytes.getInt(0) != magic) {
            return Optional.empty();
        }
        int length = bytes.getInt(4);
        long found = bytes.getLong(8);
        if (length < 0 || length > slotBuffer.capacity() - HEADER_BYTES - 4 || count < HEADER_BYTES + length + 4) {
            return Optional.empty();
        }
        if (bytes.getInt(HEADER_BYTES + length) != Checksums.of(bytes, 0, HEADER_BYTES + length)) {
            return Optional.empty();
        }
        return (found & 1) == number
                ? Optional.of(new Slot(found, bytes.slice(HEADER_BYTES, length).asReadOnlyBuffer()))
                : Optional.empty();
    }

    /** Reads both slots back from disk, and returns whether they still contain what was last written. */
    boolean areSlotsIntact() throws IOException {
        for (long expected = Math.max(1, version - 1); expected <= version; expected++) {
            long wanted = expected;
            if (readSlot((int) (wanted & 1)).filter(s -> s.version == wanted).isEmpty()) {
                return false;
            }
        }
        return value.isEmpty()
                || readSlot((int) (version & 1))
                        .filter(s -> s.value.equals(value.get()))
                        .isPresent();
    }

    /** Returns the newest value with a valid checksum, or empty if there is none. */
    Optional<ByteBuffer> value() {
        return value.map(ByteBuffer::duplicate);
    }

    /** Saves a new value by overwriting the older of the file's two slots, and fsyncs the file. */
    void save(ByteBuffer bytes) throws IOException {
        long next = version + 1;
        slotBuffer.clear();
        slotBuffer.putInt(magic).putInt(bytes.remaining()).putLong(next).put(bytes.duplicate());
        slotBuffer.putInt(Checksums.of(slotBuffer, 0, slotBuffer.position()));
        slotBuffer.flip();
        file.write(slots, 1, (next & 1) * slotBuffer.capacity());
        file.force();
        version = next;
        value = Optional.of(
                ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip());
    }

    /** Durably writes both slots, so that corruption of one slot cannot bring back an older value. */
    void saveToBothSlots(ByteBuffer bytes) throws IOException {
        save(bytes);
        save(bytes);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
