package io.argosy.raft.storage;

import io.argosy.raft.Membership;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import java.io.Closeable;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A backup file with the two newest Raft memberships, stored next to the log. Without it, a replica whose latest
 * membership entry is corrupt would compute quorums from the previous membership (R50). An intact log entry takes
 * precedence over the backup. Two memberships are enough, because only the newest can be uncommitted and therefore
 * truncated.
 *
 * <p>The file has two copies of its contents, and each save writes both, so that corruption of one copy never brings
 * back older memberships. The layout is in {@code package-info}.
 */
final class MembershipFile implements Closeable {

    private static final Logger log = LoggerFactory.getLogger(MembershipFile.class);

    static final String FILE_NAME = "membership";
    static final int SLOT_BYTES = 8192;
    private static final int MAGIC = 0x4152474E;
    private static final int MEMBERSHIPS_MAX = 2;

    private final TwoSlotFile file;
    private final boolean rebuilt;
    private List<IndexedMembership> newestMemberships;
    /** The last argument of {@link #save}, so that a repeated call with the same list returns immediately. */
    private List<IndexedMembership> lastSavedMemberships = List.of();

    private MembershipFile(TwoSlotFile file, boolean rebuilt, List<IndexedMembership> newestMemberships) {
        this.file = file;
        this.rebuilt = rebuilt;
        this.newestMemberships = newestMemberships;
    }

    /** Creates and fsyncs the file. The caller must fsync the directory. */
    static MembershipFile create(Disk disk, Path directory, List<IndexedMembership> memberships) throws IOException {
        return create(disk, directory, false, memberships);
    }

    /** Recreates an unreadable file from the memberships in the log. */
    static MembershipFile rebuild(Disk disk, Path directory, List<IndexedMembership> memberships) throws IOException {
        log.error("the membership file of the log is missing or unreadable directory={}", directory);
        MembershipFile result = create(disk, directory, true, memberships);
        disk.syncDirectory(directory);
        return result;
    }

    private static MembershipFile create(
            Disk disk, Path directory, boolean rebuilt, List<IndexedMembership> memberships) throws IOException {
        MembershipFile result = new MembershipFile(
                TwoSlotFile.create(disk, directory.resolve(FILE_NAME), MAGIC, SLOT_BYTES),
                rebuilt,
                limitToNewestMemberships(memberships));
        result.write();
        return result;
    }

    /** Opens the file, or returns empty if it is missing or both copies of its contents are unreadable. */
    static Optional<MembershipFile> open(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (!disk.exists(path)) {
            return Optional.empty();
        }
        TwoSlotFile file = TwoSlotFile.open(disk, path, MAGIC, SLOT_BYTES);
        Optional<List<IndexedMembership>> value = file.value().flatMap(MembershipFile::decode);
        if (value.isEmpty()) {
            file.close();
            return Optional.empty();
        }
        MembershipFile result = new MembershipFile(file, false, value.get());
        // Write and fsync the memberships again. The values just read may exist only in the page cache, if the previous
        // process's fsync failed or never ran.
        result.write();
        return Optional.of(result);
    }

    static CorruptStoreException unreadableError(Path directory) {
        return new CorruptStoreException(directory.resolve(FILE_NAME)
                + " is missing or unreadable in both copies, and the log has missing entries: the current"
                + " membership is unknown. Restore the directory, or remove the replica from its group and"
                + " add it again empty.");
    }

    /**
     * Returns whether this backup file was missing or unreadable at startup and was recreated from the log. If so, it
     * cannot supply any membership that the log has lost.
     */
    boolean isRebuilt() {
        return rebuilt;
    }

    /** Returns at most two memberships, in index order. One beyond the end of the log is obsolete. */
    List<IndexedMembership> newestMemberships() {
        return newestMemberships;
    }

    /** Durably saves the two newest of the given memberships. Does nothing if they are already saved. */
    @SuppressWarnings("ReferenceEquality")
    void save(List<IndexedMembership> memberships) throws IOException {
        if (memberships == lastSavedMemberships) {
            return;
        }
        List<IndexedMembership> next = limitToNewestMemberships(memberships);
        if (!next.equals(newestMemberships)) {
            newestMemberships = next;
            write();
        }
        lastSavedMemberships = memberships;
    }

    /** Merges a snapshot's membership as {@link #withSnapshotMembership} does, and saves the result. */
    void mergeSnapshotMembership(SnapshotManifest snapshot) throws IOException {
        save(withSnapshotMembership(newestMemberships, snapshot));
    }

    /**
     * Returns the given list of Raft memberships with the snapshot's membership added. A snapshot's membership is known
     * to be in effect at the snapshot's last index, so any membership in the list that contradicts this is dropped.
     */
    static List<IndexedMembership> withSnapshotMembership(
            List<IndexedMembership> memberships, SnapshotManifest snapshot) {
        if (snapshot.membership().isEmpty()) {
            return memberships;
        }
        IndexedMembership inForce = snapshot.membership().get();
        List<IndexedMembership> result = new ArrayList<>(memberships);
        result.removeIf(c -> c.index() >= inForce.index() && c.index() <= snapshot.index());
        result.add(inForce);
        result.sort(Comparator.comparingLong(IndexedMembership::index));
        return List.copyOf(result);
    }

    /** Rewrites both copies of the memberships if either is corrupt. Returns whether they were rewritten. */
    boolean repairIfCorrupt() throws IOException {
        if (file.areSlotsIntact()) {
            return false;
        }
        write();
        return true;
    }

    private static List<IndexedMembership> limitToNewestMemberships(List<IndexedMembership> memberships) {
        return List.copyOf(memberships.subList(Math.max(0, memberships.size() - MEMBERSHIPS_MAX), memberships.size()));
    }

    private void write() throws IOException {
        ByteBuffer value = ByteBuffer.allocate(MEMBERSHIPS_MAX * (8 + 4 + Membership.ENCODED_BYTES_MAX));
        for (IndexedMembership config : newestMemberships) {
            ByteBuffer members = config.membership().encode();
            value.putLong(config.index()).putInt(members.remaining()).put(members);
        }
        value.flip();
        file.saveToBothSlots(value);
    }

    private static Optional<List<IndexedMembership>> decode(ByteBuffer in) {
        List<IndexedMembership> result = new ArrayList<>();
        try {
            while (in.hasRemaining()) {
                long index = in.getLong();
                int bytes = in.getInt();
                result.add(new IndexedMembership(index, Membership.decode(in.slice(in.position(), bytes))));
                in.position(in.position() + bytes);
            }
        } catch (BufferUnderflowException | IllegalArgumentException | IndexOutOfBoundsException e) {
            // The checksum is valid but the content is not, so a newer version wrote it.
            return Optional.empty();
        }
        return Optional.of(List.copyOf(result));
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
