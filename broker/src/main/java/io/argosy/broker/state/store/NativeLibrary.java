package io.argosy.broker.state.store;

import io.argosy.raft.StateMachine.NoRoomException;
import io.argosy.raft.storage.FileSystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * RocksDB's native library, which is unpacked into a folder and loaded from there. First choice is a folder beside the
 * store. Where the disk is full, or mounted {@code noexec}, the temporary folder does as well.
 */
final class NativeLibrary {

    private final List<String> reasons = new ArrayList<>();
    private boolean diskFull;

    private NativeLibrary() {}

    /**
     * Does nothing if it is loaded.
     *
     * @throws NoRoomException if the disks of both folders are full, or one is and the other is of no use
     * @throws UnsatisfiedLinkError if no folder will do for another reason; says why, and what to do
     */
    static void load(Path besideStore) {
        NativeLibrary library = new NativeLibrary();
        if (!library.loadFrom(besideStore) && !library.loadFromTemporaryFolder()) {
            library.fail();
        }
        RocksDB.loadLibrary();
    }

    private boolean loadFrom(Path folder) {
        try {
            Files.createDirectories(folder);
            NativeLibraryLoader.getInstance().loadLibrary(folder.toString());
            return true;
        } catch (IOException e) {
            diskFull |= FileSystemDisk.isFull(e, folder);
            reasons.add("from " + folder + " (" + e.getMessage() + ")");
        } catch (UnsatisfiedLinkError e) {
            reasons.add("from " + folder + " (" + e.getMessage() + ")");
        }
        return false;
    }

    private boolean loadFromTemporaryFolder() {
        try {
            Path folder = Files.createTempDirectory("argosy-native-");
            boolean loaded = loadFrom(folder);
            // The process does not need the file any more once it is loaded, and after a kill it would stay for ever.
            StateFolder.deleteAll(folder);
            return loaded;
        } catch (IOException e) {
            reasons.add("from " + System.getProperty("java.io.tmpdir") + " (" + e.getMessage() + ")");
            return false;
        }
    }

    private void fail() {
        String message = "cannot load the native library of the state store, neither " + String.join(", nor ", reasons)
                + ". One of these directories needs 20 MB of free space and a mount without noexec; use"
                + " -Djava.io.tmpdir=DIR to choose another temporary directory";
        if (diskFull) {
            throw new NoRoomException(message);
        }
        throw new UnsatisfiedLinkError(message);
    }
}
