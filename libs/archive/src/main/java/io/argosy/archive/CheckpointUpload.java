package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Uploads the files of a checkpoint (state machine snapshot) in pieces. Each step uploads one piece, so that the caller
 * can throttle the upload, report its progress or cancel it. A step that fails may be repeated. Not thread-safe.
 */
public final class CheckpointUpload {

    static final int PIECE_BYTES = 8 << 20;

    private final VerifiedStore store;
    private final String pieceKeyPrefix;
    private final String manifestKeyPrefix;
    private final long index;
    private final long firstRequiredLogIndex;
    private final Optional<Checkpoint> baseCheckpoint;
    private final Deque<Path> remainingFiles = new ArrayDeque<>();
    private final long totalBytes;

    /** The pieces of checkpoint files that are already in the object store and need no upload, by content hash. */
    private final Map<Sha256, ObjectRef> storedFilePiecesByHash = new HashMap<>();

    private final List<CheckpointManifest.StateFile> completedFiles = new ArrayList<>();
    private final List<ObjectRef> piecesOfCurrentFile = new ArrayList<>();
    private long processedBytes;
    private long uploadedBytes;
    private Optional<ObjectRef> manifest = Optional.empty();

    /** @param baseCheckpoint an earlier checkpoint; file pieces that it has already stored are not uploaded again */
    CheckpointUpload(
            VerifiedStore store,
            TimelineLayout layout,
            long index,
            long writerTerm,
            long firstRequiredLogIndex,
            Path directory,
            Optional<Checkpoint> baseCheckpoint)
            throws IOException {
        this.store = store;
        this.pieceKeyPrefix = layout.prefix(TimelineLayout.STATE_DIRECTORY, index) + writerTerm + "-";
        this.manifestKeyPrefix = layout.prefix(TimelineLayout.MANIFEST_DIRECTORY, index) + writerTerm + "-";
        this.index = index;
        this.firstRequiredLogIndex = firstRequiredLogIndex;
        this.baseCheckpoint = baseCheckpoint;
        try (Stream<Path> files = Files.list(directory)) {
            files.sorted().forEach(remainingFiles::add);
        }
        long bytes = 0;
        for (Path file : remainingFiles) {
            bytes += Files.size(file);
        }
        totalBytes = bytes;
        if (baseCheckpoint.isPresent()) {
            for (ObjectRef piece :
                    CheckpointManifest.read(store, baseCheckpoint.get()).pieces()) {
                // Reuse a stored file piece only if the newest encryption key encrypted it. Other pieces are uploaded
                // again, so that older keys can be retired.
                if (piece.key().endsWith(store.fingerprint(piece.hash()))) {
                    storedFilePiecesByHash.put(piece.hash(), piece);
                }
            }
        }
    }

    /** Uploads the next piece of a file, and finally the manifest. Returns false when the upload is complete. */
    public boolean uploadNext() throws IOException {
        Path file = remainingFiles.peekFirst();
        if (file == null) {
            if (manifest.isEmpty()) {
                manifest = Optional.of(
                        store.put(manifestKeyPrefix, List.of(new CheckpointManifest(completedFiles).encode())));
            }
            return false;
        }
        try (FileChannel channel = FileChannel.open(file)) {
            long position = (long) piecesOfCurrentFile.size() * PIECE_BYTES;
            int length = (int) Math.max(0, Math.min(PIECE_BYTES, channel.size() - position));
            if (length > 0) {
                piecesOfCurrentFile.add(storePiece(ByteBuffer.wrap(LocalFiles.read(channel, position, length))));
                processedBytes += length;
            }
            if (length < PIECE_BYTES) {
                completedFiles.add(
                        new CheckpointManifest.StateFile(file.getFileName().toString(), piecesOfCurrentFile));
                piecesOfCurrentFile.clear();
                remainingFiles.removeFirst();
            }
        }
        return true;
    }

    public long index() {
        return index;
    }

    public long totalBytes() {
        return totalBytes;
    }

    /** Returns the bytes that have been uploaded, or found to be in the store already. */
    public long processedBytes() {
        return processedBytes;
    }

    public long uploadedBytes() {
        return uploadedBytes;
    }

    long firstRequiredLogIndex() {
        return firstRequiredLogIndex;
    }

    Optional<Checkpoint> baseCheckpoint() {
        return baseCheckpoint;
    }

    Checkpoint toCheckpoint(LogPosition position) {
        return new Checkpoint(
                position,
                firstRequiredLogIndex,
                totalBytes,
                uploadedBytes,
                manifest.orElseThrow(() -> new IllegalStateException("the checkpoint upload is not complete")));
    }

    private ObjectRef storePiece(ByteBuffer bytes) throws IOException {
        List<ByteBuffer> content = List.of(bytes);
        Sha256 hash = Sha256.of(content);
        ObjectRef piece = storedFilePiecesByHash.get(hash);
        if (piece == null) {
            piece = store.put(pieceKeyPrefix, content, hash);
            storedFilePiecesByHash.put(hash, piece);
            uploadedBytes += piece.contentBytes();
        }
        return piece;
    }
}
