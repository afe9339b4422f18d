package io.argosy.raft.storage;

import io.argosy.raft.Membership;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * The contents of a replica's identity file: the UUID of its data directory, and the Raft group that it has joined. The
 * file includes the initial membership, from which log entry 1 can be recreated after a crash. Joining is therefore
 * atomic. The layout is in {@code package-info}.
 *
 * @param recoveryEpoch the number of times that an operator has forcibly recovered the Raft group; normally 0
 */
record StoreIdentity(UUID storeUuid, Optional<JoinedGroup> joinedGroup, long recoveryEpoch) {

    static final String FILE_NAME = "identity";
    private static final int MAGIC = 0x41524749;
    private static final int FORMAT_VERSION = 1;
    /** Adds a recovery epoch. Written only after a forced recovery of the Raft group. */
    private static final int FORMAT_WITH_RECOVERY_EPOCH = 2;

    /** The name and initial membership of the Raft group that this replica has joined. */
    record JoinedGroup(String groupName, Membership membership) {}

    /** Atomically and durably replaces the identity file (R4). */
    void save(Disk disk, Path directory) throws IOException {
        byte[] name = joinedGroup
                .map(a -> a.groupName().getBytes(StandardCharsets.UTF_8))
                .orElse(new byte[0]);
        ByteBuffer members = joinedGroup.map(a -> a.membership().encode()).orElse(ByteBuffer.allocate(0));
        ByteBuffer out = ByteBuffer.allocate(4 + 4 + 16 + 4 + name.length + 4 + members.remaining() + 8 + 4);
        out.putInt(MAGIC)
                .putInt(recoveryEpoch == 0 ? FORMAT_VERSION : FORMAT_WITH_RECOVERY_EPOCH)
                .putLong(storeUuid.getMostSignificantBits())
                .putLong(storeUuid.getLeastSignificantBits())
                .putInt(name.length)
                .put(name)
                .putInt(members.remaining())
                .put(members);
        if (recoveryEpoch != 0) {
            out.putLong(recoveryEpoch);
        }
        out.putInt(Checksums.of(out, 0, out.position())).flip();
        AtomicFile.replace(disk, directory, FILE_NAME, out);
    }

    /** Returns whether the file on disk still contains this identity. */
    boolean matchesFile(Disk disk, Path directory) throws IOException {
        try {
            return load(disk, directory).filter(this::equals).isPresent();
        } catch (CorruptStoreException e) {
            return false;
        }
    }

    static Optional<StoreIdentity> load(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (!disk.exists(path)) {
            return Optional.empty();
        }
        ByteBuffer in = AtomicFile.load(disk, path);
        int end = in.remaining() - 4;
        if (end < 32 || in.getInt(end) != Checksums.of(in, 0, end) || in.getInt() != MAGIC) {
            throw new CorruptStoreException(
                    path + " is corrupt: the identity of the store is unknown. Restore the file, or remove the"
                            + " replica from its group and add it again empty.");
        }
        int format = in.getInt();
        if (format != FORMAT_VERSION && format != FORMAT_WITH_RECOVERY_EPOCH) {
            throw new CorruptStoreException(path + " has format " + format + ", this version reads up to "
                    + FORMAT_WITH_RECOVERY_EPOCH + ": start a newer version.");
        }
        UUID store = new UUID(in.getLong(), in.getLong());
        byte[] name = new byte[in.getInt()];
        in.get(name);
        int membersBytes = in.getInt();
        Optional<JoinedGroup> joinedGroup = membersBytes == 0
                ? Optional.empty()
                : Optional.of(new JoinedGroup(
                        new String(name, StandardCharsets.UTF_8),
                        Membership.decode(in.slice(in.position(), membersBytes))));
        in.position(in.position() + membersBytes);
        long recoveryEpoch = format == FORMAT_WITH_RECOVERY_EPOCH ? in.getLong() : 0;
        return Optional.of(new StoreIdentity(store, joinedGroup, recoveryEpoch));
    }
}
