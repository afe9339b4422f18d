package io.argosy.broker.hosts;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.Disk;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * The file that stores the replica ID of a data directory. Without the file, the replica ID is the host's position in
 * the host list.
 *
 * <p>The file is written as soon as the replica learns that its broker group exists. A replica that has the file
 * therefore never bootstraps the broker group automatically.
 */
public record ReplicaIdFile(Disk disk, Path dataDirectory) {

    private static final String NAME = "replica-id";
    private static final int BYTES_MAX = 16;

    /** Returns whether the file exists. Only a broker that is configured with a host list writes it. */
    public boolean exists() throws IOException {
        return disk.exists(path());
    }

    /**
     * Returns the replica ID of this data directory.
     *
     * @param slot this host's position in the host list, which is also the ID if the file does not exist
     * @throws ServerStartException if the file is unreadable, or its ID belongs to a host at another position
     */
    public int read(int slot) {
        try {
            if (!exists()) {
                return slot;
            }
            ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
            try (Disk.DiskFile file = disk.open(path(), false)) {
                file.readFully(bytes, 0);
            }
            String text = StandardCharsets.US_ASCII.decode(bytes.flip()).toString();
            int id = new ReplicaId(Integer.parseInt(text.strip())).value();
            if (HostList.hostSlotOf(id) != slot) {
                throw wrongHostError(id, slot);
            }
            return id;
        } catch (IllegalArgumentException e) {
            throw new ServerStartException(
                    ExitCode.DATA_FOLDER_REFUSED,
                    path() + " does not contain a replica ID. Write the ID that 'argosy raft status' shows for this"
                            + " host into the file, or empty the data directory to join as a new replica",
                    e);
        } catch (IOException e) {
            throw new ServerStartException(ExitCode.START_FAILED, "cannot read " + path() + ": " + e, e);
        }
    }

    /** Returns the startup error for a data directory whose replica ID is not the one that this process would use. */
    public ServerStartException wrongHostError(int id, int slot) {
        String owner = "data directory " + dataDirectory + " belongs to replica " + id;
        return new ServerStartException(
                ExitCode.DATA_FOLDER_REFUSED,
                HostList.hostSlotOf(id) == slot
                        ? owner + ": write that number into " + path()
                        : owner + ", but this broker is at position " + slot + " of 'hosts'. Restore the order of"
                                + " 'hosts' and check 'self', or empty the data directory to join as a new replica");
    }

    /** Replaces the file atomically. The ID is durable on return. */
    void write(int id) throws IOException {
        Path aside = dataDirectory.resolve(NAME + ".tmp");
        try (Disk.DiskFile file = disk.open(aside, true)) {
            file.truncate(0);
            file.write(new ByteBuffer[] {StandardCharsets.US_ASCII.encode(id + "\n")}, 1, 0);
            file.force();
        }
        disk.rename(aside, path());
        disk.syncDirectory(dataDirectory);
    }

    private Path path() {
        return dataDirectory.resolve(NAME);
    }
}
