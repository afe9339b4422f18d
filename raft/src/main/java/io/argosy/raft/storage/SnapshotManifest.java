package io.argosy.raft.storage;

import io.argosy.raft.Membership;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Describes a snapshot: its last applied entry, and the size and checksum of each file. The layout is in
 * {@code package-info}.
 *
 * @param term the term of the entry at the index
 * @param membership the membership in effect at the index (R25)
 */
public record SnapshotManifest(
        long index, long term, Optional<IndexedMembership> membership, List<SnapshotFile> files) {

    /** Limits the memory that a peer's manifest can make this replica allocate. */
    static final int FILES_MAX = 100_000;

    private static final int MAGIC = 0x41524750;
    private static final int FORMAT_VERSION = 1;
    private static final int NAME_BYTES_MAX = 255;
    /** Allows only plain file names, which cannot escape the snapshot directory. */
    private static final Pattern FILE_NAME_PATTERN = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]*");

    /**
     * One file of the snapshot.
     *
     * @param crc the CRC-32C of the whole file
     */
    public record SnapshotFile(String name, long sizeBytes, int crc) {
        public SnapshotFile {
            if (name.length() > NAME_BYTES_MAX
                    || !FILE_NAME_PATTERN.matcher(name).matches()
                    || sizeBytes < 0) {
                throw new IllegalArgumentException("snapshot file " + name + " of " + sizeBytes + " bytes");
            }
        }
    }

    public SnapshotManifest {
        files = List.copyOf(files);
        if (index < 1 || term < 0 || files.size() > FILES_MAX) {
            throw new IllegalArgumentException(
                    "snapshot at index " + index + " of term " + term + " in " + files.size() + " files");
        }
        Set<String> names = new HashSet<>();
        for (SnapshotFile file : files) {
            if (!names.add(file.name())) {
                throw new IllegalArgumentException("snapshot file " + file.name() + " twice");
            }
        }
    }

    public long sizeBytes() {
        long bytes = 0;
        for (SnapshotFile file : files) {
            bytes += file.sizeBytes();
        }
        return bytes;
    }

    public ByteBuffer encode() {
        ByteBuffer members = membership.map(c -> c.membership().encode()).orElse(ByteBuffer.allocate(0));
        int bytes = 4 + 4 + 8 + 8 + 8 + 4 + members.remaining() + 4 + 4;
        for (SnapshotFile file : files) {
            bytes += 2 + file.name().length() + 12;
        }
        ByteBuffer out = ByteBuffer.allocate(bytes)
                .putInt(MAGIC)
                .putInt(FORMAT_VERSION)
                .putLong(index)
                .putLong(term)
                .putLong(membership.map(IndexedMembership::index).orElse(0L))
                .putInt(members.remaining())
                .put(members)
                .putInt(files.size());
        for (SnapshotFile file : files) {
            byte[] name = file.name().getBytes(StandardCharsets.US_ASCII);
            out.putShort((short) name.length)
                    .put(name)
                    .putLong(file.sizeBytes())
                    .putInt(file.crc());
        }
        return out.putInt(Checksums.of(out, 0, out.position())).flip();
    }

    /** Decodes a manifest, or returns empty if the bytes are corrupt or have another format. */
    public static Optional<SnapshotManifest> decode(ByteBuffer source) {
        ByteBuffer in = source.duplicate();
        int end = in.limit() - 4;
        if (in.remaining() < 44
                || in.getInt(end) != Checksums.of(in, in.position(), end - in.position())
                || in.getInt() != MAGIC
                || in.getInt() != FORMAT_VERSION) {
            return Optional.empty();
        }
        try {
            long index = in.getLong();
            long term = in.getLong();
            long configIndex = in.getLong();
            int membersBytes = in.getInt();
            Optional<IndexedMembership> config = Optional.empty();
            if (membersBytes > 0) {
                config = Optional.of(
                        new IndexedMembership(configIndex, Membership.decode(in.slice(in.position(), membersBytes))));
                in.position(in.position() + membersBytes);
            }
            int count = in.getInt();
            List<SnapshotFile> files = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                byte[] name = new byte[in.getShort()];
                in.get(name);
                files.add(new SnapshotFile(new String(name, StandardCharsets.US_ASCII), in.getLong(), in.getInt()));
            }
            return Optional.of(new SnapshotManifest(index, term, config, files));
        } catch (RuntimeException e) {
            // The checksum is valid but the content is not, so a newer version or another program wrote it.
            return Optional.empty();
        }
    }
}
