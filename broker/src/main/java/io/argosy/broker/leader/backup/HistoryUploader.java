package io.argosy.broker.leader.backup;

import io.argosy.archive.JournalWriter;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Copies this replica's history files to the backup. Thread-safe. */
record HistoryUploader(ReplicatedState state, JournalWriter writer) {

    private static final int PART_BYTES = 256 << 10;

    /** Returns a live or retired file; empty if it is staged, lost or dropped. Does not block. */
    Optional<HistoryFile> committedFile(long id) {
        return Optional.ofNullable(state.history().manifest().files().get(id))
                .filter(file -> file.state() == HistoryFile.State.LIVE || file.state() == HistoryFile.State.RETIRED);
    }

    /** Returns whether this replica has the file, possibly in its cache. Does not block. */
    boolean hasIntactCopy(HistoryFileName name) {
        return directoryOf(name).hasIntact(name);
    }

    private HistoryDirectory directoryOf(HistoryFileName name) {
        HistoryDirectory local = state.localHistory().directory();
        return committedFile(name.id()).filter(HistoryFile::isOffloaded).isPresent() ? local.cache() : local;
    }

    /** Uploads a file unless the store has it, and returns the uploaded bytes. */
    long uploadIfAbsent(HistoryFileName name) throws IOException {
        return writer.history().contains(name.toString()) ? 0 : upload(name);
    }

    /** Uploads a file in place of a missing or damaged object, and returns its size. */
    long upload(HistoryFileName name) throws IOException {
        writer.history().upload(name.toString(), read(name));
        return name.sizeBytes();
    }

    /** Uploads an offloaded file from the cache, and reads it back. */
    void offload(HistoryFileName name) throws IOException {
        HistoryDirectory cache = state.localHistory().directory().cache();
        writer.uploadOffloadedFile(
                name.toString(), partsOf(name, (part, position) -> cache.read(name, position, part)));
    }

    /** Copies an offloaded file to this store under the newest key, through a temporary file. */
    void copyOffloaded(HistoryFileName name, OffloadedObjects source) throws IOException {
        try (HistoryDirectory.Draft draft =
                state.localHistory().directory().cache().newDraft()) {
            source.download(name, draft);
            writer.uploadOffloadedFile(name.toString(), partsOf(name, draft::read));
        }
    }

    private interface PartReader {
        void read(ByteBuffer part, int position) throws IOException;
    }

    /**
     * Returns a list that reads a part whenever it is accessed. All parts share one buffer, so each is valid only until the next access.
     * An upload passes over the file several times, and new buffers would keep the garbage collector busy.
     */
    private static List<ByteBuffer> partsOf(HistoryFileName name, PartReader reader) {
        ByteBuffer buffer = ByteBuffer.allocate(Math.min(PART_BYTES, name.sizeBytes()));
        return new AbstractList<>() {
            @Override
            public int size() {
                return (name.sizeBytes() + PART_BYTES - 1) / PART_BYTES;
            }

            @Override
            public ByteBuffer get(int index) {
                int position = Objects.checkIndex(index, size()) * PART_BYTES;
                try {
                    ByteBuffer part = buffer.slice(0, Math.min(PART_BYTES, name.sizeBytes() - position));
                    reader.read(part, position);
                    return part;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    /** Verifies a local file, and returns its content. If it is corrupt, the replica starts to repair it, and this call fails. */
    List<ByteBuffer> read(HistoryFileName name) throws IOException {
        if (!hasIntactCopy(name)) {
            throw new IOException("this replica has no intact copy of history file " + name + " yet");
        }
        HistoryDirectory directory = directoryOf(name);
        List<ByteBuffer> parts = partsOf(name, (part, position) -> directory.read(name, position, part));
        CRC32C checksum = new CRC32C();
        parts.forEach(checksum::update);
        if ((int) checksum.getValue() != name.checksum()) {
            throw directory.markCorrupt(name, "wrong checksum");
        }
        return parts;
    }
}
