package io.argosy.broker.simulation.operators;

import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.Checkpoint;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Timeline;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.restore.ReplayStorage;
import io.argosy.broker.restore.ReplayTarget;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.Promotion;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.storage.FaultyDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/** The log and the state of one replica, in memory. */
final class ReplicaData implements ReplayTarget {
    final Membership membership;
    final InMemoryStateStore store;
    final FaultyDisk disk = newDisk();

    private final LogPosition basePosition;
    private final List<LogEntry> log = new ArrayList<>();
    private final ReplicatedState state;

    private ReplicaData(Membership membership, InMemoryStateStore store, LogPosition basePosition) {
        this.membership = membership;
        this.store = store;
        this.state = ReplicatedState.of(store, historyOn(disk));
        this.basePosition = basePosition;
    }

    /** Returns a disk for history files, which never fails. */
    static FaultyDisk newDisk() {
        return new FaultyDisk(new SplittableRandom(0));
    }

    static HistoryDirectory historyOn(FaultyDisk disk) {
        try {
            return HistoryDirectory.open(disk, Path.of("/data"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates the data of a replica that is being restored. */
    static final class Storage implements ReplayStorage {
        private final Path directory;
        private Optional<InMemoryStateStore> downloadedState = Optional.empty();
        private Optional<ReplicaData> data = Optional.empty();

        Storage(Path directory) {
            this.directory = directory;
        }

        @Override
        public ReplicaData open() {
            return data.orElseThrow();
        }

        @Override
        public void download(Timeline timeline, Checkpoint checkpoint, LongConsumer doneBytes) throws IOException {
            // All replicas share the directory, and an earlier download must not stand in for a corrupt object.
            Files.deleteIfExists(directory.resolve("state"));
            timeline.downloadCheckpoint(checkpoint, directory, doneBytes);
            downloadedState = Optional.of(new InMemoryStateStore(Feature.LEVEL_FIRST));
            downloadedState.get().restore(directory);
        }

        @Override
        public ReplayTarget create(Membership membership, LogPosition base, boolean fromDownload) {
            InMemoryStateStore store =
                    fromDownload ? downloadedState.orElseThrow() : new InMemoryStateStore(Feature.LEVEL_FIRST);
            data = Optional.of(new ReplicaData(membership, store, base));
            return open();
        }

        @Override
        public void deleteDownload() {
            downloadedState = Optional.empty();
        }
    }

    /** Returns the log, preceded by a placeholder that has the index and the term of the last deleted entry. */
    List<LogEntry> logWithSnapshotPlaceholder() {
        List<LogEntry> entries = new ArrayList<>(log);
        if (basePosition.index() > 0) {
            entries.add(
                    0, LogEntry.of(basePosition.index(), basePosition.term(), EntryType.NOOP, ByteBuffer.allocate(0)));
        }
        return entries;
    }

    /** Returns whether two logs with the same last index have the same entries where they overlap. */
    boolean hasSameOverlappingEntries(ReplicaData other) {
        return IntStream.rangeClosed(1, Math.min(log.size(), other.log.size()))
                .allMatch(back -> log.get(log.size() - back).payloadCrc()
                        == other.log.get(other.log.size() - back).payloadCrc());
    }

    private LogEntry lastEntry() {
        return log.get(log.size() - 1);
    }

    @Override
    public ReplicatedState state() {
        return state;
    }

    @Override
    public long firstIndex() {
        return basePosition.index() + 1;
    }

    @Override
    public long lastIndex() {
        return basePosition.index() + log.size();
    }

    @Override
    public long lastTerm() {
        return log.isEmpty() ? basePosition.term() : lastEntry().term();
    }

    @Override
    public long logBytes() {
        return log.stream().mapToLong(LogEntry::frameBytes).sum();
    }

    @Override
    public long reclaimableBytes() {
        return 0;
    }

    @Override
    public long appliedIndex() {
        return store.appliedIndex();
    }

    @Override
    public boolean isConsistent() {
        return appliedIndex() == lastIndex();
    }

    @Override
    public boolean endsAt(LogPosition position) {
        return position.index() == lastIndex()
                && position.term() == lastTerm()
                && (log.isEmpty()
                        || lastEntry().type() != EntryType.COMMAND
                        || position.matches(lastTerm(), lastEntry().payloadCrc()));
    }

    @Override
    public void applyLogUpTo(long index) {
        log.removeIf(entry -> entry.index() > index);
        if (appliedIndex() < lastIndex()) {
            state.machine()
                    .apply(List.copyOf(log.subList(log.size() - (int) (lastIndex() - appliedIndex()), log.size())));
        }
    }

    @Override
    public void append(List<ArchivedEntry> archived) {
        archived.forEach(entry -> log.add(LogEntry.of(
                entry.index(), entry.term(), EntryType.ofCode(entry.type()), entry.payload(), entry.payloadCrc())));
        applyLogUpTo(lastIndex());
    }

    @Override
    public void promote(Promotion promotion) {
        if (lastIndex() == promotion.getEndIndex()) {
            promotion
                    .getCommandsList()
                    .forEach(command -> log.add(LogEntry.of(
                            lastIndex() + 1, promotion.getTerm(), EntryType.COMMAND, command.asReadOnlyByteBuffer())));
        }
    }

    @Override
    public void sync() {}

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
