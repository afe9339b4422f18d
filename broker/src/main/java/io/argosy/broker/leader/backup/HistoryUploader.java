package io.argosy.broker.leader.backup;

import io.argosy.archive.HistoryObjects;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Copies this replica's history files to the backup. Thread-safe. */
record HistoryUploader(ReplicatedState state, HistoryObjects objects) {

    /** Small buffers stay in the young generation of the heap. */
    private static final int PART_BYTES = 256 << 10;

    /** Returns the name of a live or retired file; empty if it is staged, lost or dropped. Does not block. */
    Optional<HistoryFileName> committedFile(long id) {
        return Optional.ofNullable(state.history().manifest().files().get(id))
                .filter(file -> file.state() == HistoryFile.State.LIVE || file.state() == HistoryFile.State.RETIRED)
                .map(HistoryFile::name);
    }

    /** Does not block. */
    boolean hasIntactCopy(HistoryFileName name) {
        return state.localHistory().directory().hasIntact(name);
    }

    /** Uploads a file unless the store has it, and returns the uploaded bytes. */
    long uploadIfAbsent(HistoryFileName name) throws IOException {
        return objects.contains(name.toString()) ? 0 : upload(name);
    }

    /** Uploads a file in place of a missing or damaged object, and returns its size. */
    long upload(HistoryFileName name) throws IOException {
        objects.upload(name.toString(), read(name));
        return name.sizeBytes();
    }

    /** Reads a whole file. If it is corrupt, the replica starts to repair it, and this call fails. */
    List<ByteBuffer> read(HistoryFileName name) throws IOException {
        if (!hasIntactCopy(name)) {
            throw new IOException("this replica has no intact copy of history file " + name + " yet");
        }
        HistoryDirectory directory = state.localHistory().directory();
        List<ByteBuffer> parts = new ArrayList<>();
        CRC32C checksum = new CRC32C();
        for (int position = 0; position < name.sizeBytes(); position += PART_BYTES) {
            ByteBuffer part = directory.read(name, position, Math.min(PART_BYTES, name.sizeBytes() - position));
            checksum.update(part.duplicate());
            parts.add(part);
        }
        if ((int) checksum.getValue() != name.checksum()) {
            throw directory.markCorrupt(name, "wrong checksum");
        }
        return parts;
    }
}
