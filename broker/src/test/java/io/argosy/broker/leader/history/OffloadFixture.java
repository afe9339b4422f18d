package io.argosy.broker.leader.history;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.ObjectContent;
import io.argosy.archive.ObjectStore;
import io.argosy.broker.CallingThread;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.backup.Archiver;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.leader.backup.BackupEnvironment;
import io.argosy.broker.leader.core.BackupFence;
import io.argosy.broker.leader.core.LeadershipTracker;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.simulation.leader.VirtualTime;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Offloads the log of a {@link LeaderFixture}, and reads it through the production cache and backup code, in virtual time. */
public final class OffloadFixture implements ScheduledTaskThread {

    public static final Duration DOWNLOAD_TIME = Duration.ofMillis(200);

    public final HistoryCache cache;
    public final HistoryDirectory cachedFiles;

    /** The files whose download has started, in that order. */
    public final List<HistoryFileName> downloads = new ArrayList<>();

    public final FailingStore store = new FailingStore();
    ArchiveKeys keys = ArchiveKeys.NONE;

    /** The time between the arrival of a file and the end of its download, in which the cache's thread runs other tasks. */
    Duration completionDelay = Duration.ZERO;

    private final LeaderFixture leader;
    private final VirtualTime time = new VirtualTime();
    private final OffloadStore offloadStore;
    private long peakBytes;

    public OffloadFixture(LeaderFixture leader) throws IOException {
        this.leader = leader;
        this.cachedFiles = leader.state.localHistory().directory().cache();
        this.offloadStore = new Store(newArchiver().offloadStore());
        this.cache = new HistoryCache(leader.state, offloadStore, this, time::nanos);
        store.create("g1/" + new UUID(1, 1) + "/journal/1", new byte[1]);
        leader.raft.becomeOnlyVoter();
        leader.commit(new ConfigureBackup(leader.clock.millis(), ConfigureBackup.Action.ENABLE, Duration.ofDays(1)));
        leader.commit(new SetOffloading(leader.clock.millis(), new Offloading(true, 0, 0)));
    }

    /** The archiver never leads, so it only downloads. */
    private Archiver newArchiver() {
        var environment = new BackupEnvironment(
                BackupConfig.toDirectory(Path.of("/unused"), Duration.ofSeconds(1), Duration.ofHours(1)),
                this::archive,
                Optional.empty(),
                directory -> 0,
                Path.of("/unused"),
                task -> time.schedule(DOWNLOAD_TIME.toNanos(), task),
                () -> {},
                () -> 0,
                () -> new UUID(1, 1));
        return new Archiver(
                new Archiver.Dependencies(
                        leader.raft,
                        leader.messageLog,
                        leader.state,
                        leader.proposer,
                        new LeadershipTracker(new ReplicaId(1)),
                        new BackupFence(
                                "g1", () -> leader.state.backup().current().mode()),
                        () -> false,
                        environment,
                        leader.clock,
                        time::nanos),
                this);
    }

    private Archive archive() {
        return new Archive(store, keys, "g1");
    }

    /** Moves the whole log to offloaded files, of which the cache keeps no copy. Returns the last of them. */
    public HistoryFile offloadLog() throws IOException {
        var steps = new JobSteps(new CallingThread(), leader.proposer);
        var job = new HistoryJob(leader.state, leader.messageLog, steps, offloadStore, leader.clock);
        var selection = new RangeSelector(leader.queues)
                .fromLog(leader.topics.all(), leader.raft.status().lastIndex(), 1L << 30);
        steps.start(() -> true, () -> job.run(selection.ranges(), selection.upToIndex(), List.of()))
                .join();
        leader.commit(new TrimLog(leader.clock.millis(), selection.upToIndex()));
        leader.raft.trim(leader.queues.trimIndex());
        for (HistoryFileName name : cachedFiles.names()) {
            cachedFiles.delete(name);
        }
        return leader.state.history().manifest().files().lastEntry().getValue();
    }

    public void deleteObjectOf(HistoryFile file) throws IOException {
        for (String key : store.objects.keys()) {
            if (key.contains(file.name().toString())) {
                store.delete(key);
            }
        }
    }

    /** Makes the cache hold so many of the largest files, and returns its size. */
    public long limitToFiles(int count) {
        int fileBytes = leader.state.history().manifest().files().values().stream()
                .mapToInt(file -> file.name().sizeBytes())
                .max()
                .orElseThrow();
        cache.setLimitBytes((long) count * fileBytes);
        return (long) count * fileBytes;
    }

    /** Returns the largest size that the cache has had after a download. */
    public long peakBytes() {
        return peakBytes;
    }

    public void advance(Duration duration) {
        time.runUntil(time.nanos() + duration.toNanos());
    }

    @Override
    public void execute(Runnable task) {
        time.schedule(0, task);
    }

    @Override
    public Runnable scheduleAfter(long millis, Runnable task) {
        var cancelled = new AtomicBoolean();
        time.schedule(Duration.ofMillis(millis).toNanos(), () -> {
            if (!cancelled.get()) {
                task.run();
            }
        });
        return () -> cancelled.set(true);
    }

    @Override
    public void close() {}

    private final class Store implements OffloadStore {
        private final OffloadStore backup;

        Store(OffloadStore backup) {
            this.backup = backup;
        }

        @Override
        public CompletableFuture<Void> upload(HistoryFileName name) {
            try {
                archive().history().upload(name.toString(), List.of(cachedFiles.read(name, 0, name.sizeBytes())));
                return CompletableFuture.completedFuture(null);
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        @Override
        public CompletableFuture<Void> download(HistoryFileName name) {
            downloads.add(name);
            return backup.download(name)
                    .thenRun(() -> peakBytes = Math.max(peakBytes, cachedFiles.sizeBytes()))
                    .thenRunAsync(() -> {}, task -> time.schedule(completionDelay.toNanos(), task));
        }

        @Override
        public boolean acceptsUploads() {
            return true;
        }
    }

    /** An object store whose downloads and listings fail on demand. */
    public static final class FailingStore implements ObjectStore {
        public @Nullable IOException downloadFailure;

        @Nullable
        IOException listingFailure;

        final InMemoryStore objects = new InMemoryStore();

        private static void failWith(@Nullable IOException failure) throws IOException {
            if (failure != null) {
                throw failure;
            }
        }

        @Override
        public boolean create(String key, ObjectContent content) throws IOException {
            return objects.create(key, content);
        }

        @Override
        public Optional<byte[]> get(String key, long position, int length) throws IOException {
            failWith(downloadFailure);
            return objects.get(key, position, length);
        }

        @Override
        public List<ListedObject> list(String directory, String afterKey, int limit) throws IOException {
            failWith(listingFailure);
            return objects.list(directory, afterKey, limit);
        }

        @Override
        public List<String> listDirectories(String directory) throws IOException {
            failWith(listingFailure);
            return objects.listDirectories(directory);
        }

        @Override
        public void delete(String key) throws IOException {
            objects.delete(key);
        }
    }
}
