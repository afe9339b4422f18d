package io.argosy.broker.simulation.operators;

import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.leader.history.HistoryCache;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.history.OffloadStore;
import io.argosy.broker.leader.history.RangeSelector;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.HistoryReader;
import io.argosy.broker.state.history.OffloadedFileCache;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Stands in for the retention of a primary that offloads. It chooses the jobs, which are production code, as are the cache and the uploads. */
final class HistoryJobs {
    private static final long CACHE_BYTES = 1 << 20;

    private final Primary primary;
    private final ReplicatedState state;
    private final SingleNodeRaft raft;
    private final JobSteps steps;
    private final HistoryJob job;
    private final RangeSelector selector;
    private final HistoryCache cache;
    private boolean running;

    HistoryJobs(
            Primary primary, ReplicatedState state, SingleNodeRaft raft, CommandProposer proposer, OffloadStore store) {
        Simulation simulation = primary.site.simulation;
        this.primary = primary;
        this.state = state;
        this.raft = raft;
        this.steps = new JobSteps(primary, proposer);
        this.selector = new RangeSelector(state.queues());
        this.job = new HistoryJob(
                state,
                new MessageLog(raft::log),
                steps,
                simulation.bug == PlantedBug.COMMIT_BEFORE_UPLOAD ? new HastyStore(store) : store,
                () -> Instant.ofEpochMilli(nowMillis()));
        this.cache = new HistoryCache(state, store, primary, simulation::nanos);
        cache.setLimitBytes(CACHE_BYTES);
        raft.setPeerFiles((peer, name) -> Optional.of(ByteBuffer.allocate(0)));
    }

    /** Reports each upload as complete when it starts. */
    private record HastyStore(OffloadStore store) implements OffloadStore {
        @Override
        public CompletableFuture<Void> upload(HistoryFileName name) {
            var _ = store.upload(name);
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<Void> download(HistoryFileName name) {
            return store.download(name);
        }

        @Override
        public boolean acceptsUploads() {
            return store.acceptsUploads();
        }
    }

    private long nowMillis() {
        return primary.site.medianClockMillis();
    }

    private HistoryManifest manifest() {
        return state.history().manifest();
    }

    private long archivedIndex() {
        BackupState backup = state.backup().current();
        return backup.mode().isArchiving() ? backup.progress().archivedIndex() : primary.lastIndex();
    }

    List<HistoryFileName> offloadedFiles() {
        return manifest().filesIn(HistoryFile.State.LIVE).stream()
                .filter(HistoryFile::isOffloaded)
                .map(HistoryFile::name)
                .toList();
    }

    /** Starts to move the log or to rewrite a file, and then to trim the log and drop the unneeded files. */
    void startRound(boolean rewrites, Runnable afterCommit) {
        if (running) {
            return;
        }
        running = true;
        var _ = steps.start(() -> !primary.isFenced(), () -> drop(manifest().filesIn(HistoryFile.State.STAGED)))
                .thenCompose(done ->
                        DownloadRetry.of(() -> steps.runAfter(0, () -> runJob(rewrites)), primary::execute))
                .thenRun(afterCommit)
                .thenCompose(done -> trim())
                .thenCompose(done -> drop(unneededFiles()))
                .whenComplete((done, failure) -> {
                    running = false;
                    primary.site.log(
                            failure == null ? "has the offloaded files " + offloadedFiles() : "ends a job: " + failure);
                });
    }

    private CompletableFuture<Void> runJob(boolean rewrites) {
        List<HistoryFile> live = manifest().filesIn(HistoryFile.State.LIVE);
        if (rewrites && !live.isEmpty()) {
            List<HistoryFile> retired = List.of(primary.site.simulation.pick(live));
            return job.run(
                            selector.fromFiles(state.topics(), retired).ranges(),
                            manifest().movedIndex(),
                            retired)
                    .thenRun(() -> {});
        }
        if (archivedIndex() <= manifest().movedIndex()) {
            return CompletableFuture.completedFuture(null);
        }
        RangeSelector.Selection selection = selector.fromLog(state.topics().all(), archivedIndex(), CACHE_BYTES);
        return job.run(selection.ranges(), selection.upToIndex(), List.of()).thenRun(() -> {});
    }

    private CompletableFuture<Void> trim() {
        long index = Math.min(manifest().movedIndex(), archivedIndex());
        // The term of the last deleted entry stays readable.
        return steps.propose(new TrimLog(nowMillis(), index), Object.class)
                .thenRun(() -> raft.trim(state.queues().trimIndex() - 1));
    }

    private List<HistoryFile> unneededFiles() {
        return manifest().files().values().stream()
                .filter(file -> file.commitIndex() <= archivedIndex())
                .filter(file ->
                        !file.hasLiveExtents() || state.queues().historyUsage().retainedBytes(file) == 0)
                .toList();
    }

    private CompletableFuture<Void> drop(List<HistoryFile> files) {
        CompletableFuture<Void> dropped = CompletableFuture.completedFuture(null);
        for (HistoryFile file : files) {
            dropped = dropped.thenCompose(
                            done -> steps.propose(new DropHistoryFile(nowMillis(), file.id(), false), Object.class))
                    .thenRun(() -> {});
        }
        return dropped;
    }

    /** Returns a message from a history file. An offloaded one comes straight from the store, so that no time passes. */
    Optional<ByteBuffer> readMessage(int topicId, long offset, ObservedStore store) {
        HistoryReader reader = state.queues().historyReader();
        reader.setCache(new OffloadedFileCache() {
            @Override
            public <T> T read(HistoryFile file, int topic, Function<HistoryDirectory, T> read) {
                return read.apply(directoryWith(file.name(), store));
            }
        });
        try {
            // The log of a promoted broker group begins with a placeholder, which must not hide the file.
            var emptyLog = new MessageLog(new SingleNodeRaft(state.machine())::log);
            return new QueueReader(emptyLog, state.topics(), state.queues())
                    .read(topicId, 0, state.queues().locate(topicId, 0, offset, 1), 1).join().stream()
                            .findFirst()
                            .map(StoredMessage::bytes);
        } finally {
            reader.setCache(cache);
        }
    }

    private static HistoryDirectory directoryWith(HistoryFileName name, ObservedStore store) {
        Optional<ByteBuffer> content = store.readHistoryFile(name);
        Rule.NO_LOST_OBJECT.require(content.isPresent(), () -> "a promoted broker group needs " + name);
        HistoryDirectory directory = ReplicaData.historyOn(ReplicaData.newDisk());
        try {
            directory.install(name, content.orElseThrow());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return directory;
    }
}
