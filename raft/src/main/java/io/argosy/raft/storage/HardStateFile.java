package io.argosy.raft.storage;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.LogEnd;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * The file that stores a replica's term and vote, in two copies. Each save writes both copies, one after the other. A
 * crash therefore leaves at least one copy intact, and later corruption of one copy never brings back an older vote.
 *
 * <p>Thread-safe, because the file also records log write failures, which any thread can report.
 */
final class HardStateFile implements Closeable {

    static final String FILE_NAME = "hardstate";
    private static final int MAGIC = 0x41524748;
    private static final int VALUE_BYTES = 12;
    private static final int VALUE_BYTES_WITH_LOG_END = VALUE_BYTES + 16;
    private static final int VALUE_BYTES_WITH_BOOT_ID = VALUE_BYTES_WITH_LOG_END + 16;

    private final TwoSlotFile file;
    private HardState state;
    /**
     * The machine's boot ID, which is stored while log entries are acknowledged before fsync, and is otherwise empty. A
     * different boot ID at startup shows that the machine has rebooted, so those entries may be lost.
     */
    private Optional<UUID> bootIdOfUnsyncedWrites;

    private HardStateFile(TwoSlotFile file, SlotValue saved) {
        this.file = file;
        this.state = saved.state;
        this.bootIdOfUnsyncedWrites = saved.bootIdOfUnsyncedWrites;
    }

    private record SlotValue(HardState state, Optional<UUID> bootIdOfUnsyncedWrites) {}

    static HardStateFile create(Disk disk, Path directory) throws IOException {
        HardStateFile result = new HardStateFile(
                TwoSlotFile.create(disk, directory.resolve(FILE_NAME), MAGIC, TwoSlotFile.SLOT_BYTES),
                new SlotValue(HardState.INITIAL, Optional.empty()));
        result.write(HardState.INITIAL);
        return result;
    }

    /**
     * Opens the file with the term and vote, and fsyncs its contents.
     *
     * @throws CorruptStoreException if both copies in the file are unreadable, because a replica that has forgotten its
     *     vote could vote twice and elect two leaders (R3)
     */
    static HardStateFile open(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (!disk.exists(path)) {
            throw new CorruptStoreException(
                    path + " is missing: this replica has lost the record of its vote and must not start. Restore the"
                            + " directory, or remove the replica from its group and add it again empty.");
        }
        TwoSlotFile file = TwoSlotFile.open(disk, path, MAGIC, TwoSlotFile.SLOT_BYTES);
        Optional<SlotValue> state = file.value().flatMap(HardStateFile::decode);
        if (state.isEmpty()) {
            file.close();
            throw new CorruptStoreException(
                    path + " is unreadable in both copies: this replica has lost the record of its vote and must not"
                            + " start. Restore the directory, or remove the replica from its group and add it again empty.");
        }
        HardStateFile result = new HardStateFile(file, state.get());
        // Write and fsync the term and vote again. The values just read may exist only in the page cache, if the
        // previous process's fsync failed or never ran (R1, R30).
        result.write(state.get().state);
        return result;
    }

    private static Optional<SlotValue> decode(ByteBuffer bytes) {
        boolean boot = bytes.remaining() == VALUE_BYTES_WITH_BOOT_ID;
        boolean reached = boot || bytes.remaining() == VALUE_BYTES_WITH_LOG_END;
        if (bytes.remaining() != VALUE_BYTES && !reached) {
            return Optional.empty();
        }
        long term = bytes.getLong();
        int vote = bytes.getInt();
        HardState state = new HardState(
                term,
                vote == 0 ? Optional.empty() : Optional.of(new ReplicaId(vote)),
                reached ? new LogEnd(bytes.getLong(), bytes.getLong()) : LogEnd.NONE);
        return Optional.of(new SlotValue(
                state, boot ? Optional.of(new UUID(bytes.getLong(), bytes.getLong())) : Optional.empty()));
    }

    synchronized HardState state() {
        return state;
    }

    /**
     * Returns the machine's boot ID at the time when the log began to be written without fsync, or empty if all log
     * writes are fsynced.
     */
    synchronized Optional<UUID> bootIdOfUnsyncedWrites() {
        return bootIdOfUnsyncedWrites;
    }

    /**
     * Durably stores the machine's boot ID before the log is written without fsync, or clears it once the log is
     * fsynced. The next startup uses it to detect a reboot, which may have lost unsynced entries.
     */
    synchronized void saveBootIdOfUnsyncedWrites(Optional<UUID> boot) throws IOException {
        bootIdOfUnsyncedWrites = boot;
        write(state);
    }

    synchronized void save(HardState next) throws IOException {
        if (next.term() < state.term()) {
            throw new IllegalArgumentException("term went back from " + state.term() + " to " + next.term());
        }
        write(next);
        state = next;
    }

    /** Rewrites both copies of the term and vote if either is corrupt. Returns whether they were rewritten. */
    synchronized boolean repairIfCorrupt() throws IOException {
        if (file.areSlotsIntact()) {
            return false;
        }
        write(state);
        return true;
    }

    private void write(HardState next) throws IOException {
        ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES_WITH_BOOT_ID)
                .putLong(next.term())
                .putInt(next.votedFor().map(ReplicaId::value).orElse(0));
        if (!next.highestLogEnd().equals(LogEnd.NONE) || bootIdOfUnsyncedWrites.isPresent()) {
            value.putLong(next.highestLogEnd().term())
                    .putLong(next.highestLogEnd().index());
        }
        bootIdOfUnsyncedWrites.ifPresent(
                boot -> value.putLong(boot.getMostSignificantBits()).putLong(boot.getLeastSignificantBits()));
        value.flip();
        file.saveToBothSlots(value);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
