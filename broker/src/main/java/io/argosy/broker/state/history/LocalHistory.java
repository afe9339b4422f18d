package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.SharedFiles;
import io.argosy.raft.StateMachine.CheckedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Compares the files on this replica's disk with those that its state lists. Thread-safe. */
public final class LocalHistory implements SharedFiles {

    /** The name under which peers read how much this replica can store. No history file has it. */
    public static final String CAPACITY_REPORT = "capacity";

    /** Sorts after the files of the state store, which the scrubber verifies first. */
    private static final String SCRUB_PREFIX = HistoryDirectory.NAME + "/";

    private record Completeness(long lastCommandIndex, long directoryChangeCount, boolean complete) {}

    private final HistoryTable table;
    private final HistoryDirectory directory;
    private final MissingObjects missingObjects;
    private volatile Completeness completeness = new Completeness(-1, -1, false);

    private volatile Optional<ByteBuffer> capacityReport = Optional.empty();

    public LocalHistory(HistoryTable table, HistoryDirectory directory) {
        this.table = table;
        this.directory = directory;
        this.missingObjects = new MissingObjects(table);
    }

    public HistoryDirectory directory() {
        return directory;
    }

    public MissingObjects missingObjects() {
        return missingObjects;
    }

    public void setCapacityReport(ByteBuffer report) {
        capacityReport = Optional.of(report);
    }

    /** Returns the local files in a state that this replica lacks or has found corrupt, by ascending ID. Does not block. */
    public List<HistoryFile> missingFiles(HistoryFile.State state) {
        return table.manifest().localFilesIn(state).stream()
                .filter(file -> !directory.hasIntact(file.name()))
                .toList();
    }

    /** Returns false if a local file is not intact here, or if the store lacks an offloaded one. Does not block. */
    public boolean isReadable(HistoryFile file) {
        return file.isOffloaded() ? missingObjects.causeOf(file.name()).isEmpty() : directory.hasIntact(file.name());
    }

    @Override
    public boolean isComplete() {
        long index = table.manifest().lastCommandIndex();
        long changeCount = directory.changeCount();
        Completeness known = completeness;
        if (known.lastCommandIndex != index || known.directoryChangeCount != changeCount) {
            known = new Completeness(
                    index, changeCount, missingFiles(HistoryFile.State.LIVE).isEmpty());
            completeness = known;
        }
        return known.complete;
    }

    @Override
    public long sizeBytes() {
        return directory.sizeBytes();
    }

    @Override
    public List<String> corruptFiles() {
        return directory.corruptNames().stream()
                .map(name -> SCRUB_PREFIX + name)
                .sorted()
                .toList();
    }

    @Override
    public Optional<ByteBuffer> readForPeer(String text, long position, int length) {
        if (text.equals(CAPACITY_REPORT)) {
            return capacityReport.map(ByteBuffer::duplicate);
        }
        try {
            return HistoryFileName.parse(text)
                    .filter(name -> directory.hasIntact(name) && position <= name.sizeBytes() - length)
                    .map(name -> directory.read(name, position, length));
        } catch (CorruptEntryException e) {
            return Optional.empty(); // The directory has logged the cause, and the peer asks another replica.
        }
    }

    @Override
    public Optional<CheckedFile> verifyNextFile(String previous) {
        long afterId = previous.startsWith(SCRUB_PREFIX)
                ? HistoryFileName.parse(previous.substring(SCRUB_PREFIX.length()))
                        .orElseThrow()
                        .id()
                : 0;
        return table.manifest().fileSet().localOrTransient().tailMap(afterId, false).values().stream()
                .filter(file -> file.state() == HistoryFile.State.LIVE)
                .findFirst()
                .map(file -> {
                    var _ = directory.verify(file.name());
                    return new CheckedFile(
                            SCRUB_PREFIX + file.name(), file.name().sizeBytes(), Optional.empty());
                });
    }

    /**
     * Deletes the files that a manifest has dropped. The flushed state must include that manifest, because a restart would
     * otherwise need the files again.
     */
    public void deleteDroppedFiles(HistoryManifest durable) throws IOException {
        for (HistoryFileName name : directory.names()) {
            if (durable.hasDropped(name)) {
                directory.delete(name);
            }
        }
    }
}
