package io.argosy.broker.leader.backup;

import io.argosy.broker.leader.history.FileGrouping;
import io.argosy.broker.leader.history.OffloadStore;
import io.argosy.broker.log.HistoryFileName;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives jobs and the cache access to the backup's store, and remembers why the last upload has failed. Thread-safe. */
public final class BackupOffloadStore implements OffloadStore {

    private static final Logger log = LoggerFactory.getLogger(BackupOffloadStore.class);

    /** The log grows during a pause, so a single failed request causes only a short one. Each further failure doubles it. */
    private static final long PAUSE_NANOS_MIN = Duration.ofMillis(100).toNanos();

    private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(5).toNanos();

    private record Failure(String cause, long atNanos, long pauseNanos) {}

    private final Archiver archiver;
    private final Archiver.Dependencies dependencies;
    private volatile @Nullable Failure lastFailure;

    BackupOffloadStore(Archiver archiver, Archiver.Dependencies dependencies) {
        this.archiver = archiver;
        this.dependencies = dependencies;
    }

    @Override
    public CompletableFuture<Void> upload(HistoryFileName name) {
        return archiver.offload(name).whenComplete((done, failure) -> {
            if (failure == null) {
                lastFailure = null;
            } else if (!(failure instanceof CancellationException)
                    && !dependencies.state().history().manifest().hasDropped(name)) {
                onFailure("cannot upload a history file: " + TaskSlot.describe(failure));
            }
        });
    }

    private void onFailure(String cause) {
        Failure previous = lastFailure;
        if (previous == null) {
            log.warn("{}. The messages stay in the log, and offloading is retried", cause);
        }
        long pauseNanos = previous == null ? PAUSE_NANOS_MIN : Math.min(PAUSE_NANOS_MAX, 2 * previous.pauseNanos);
        lastFailure = new Failure(cause, dependencies.nanoClock().getAsLong(), pauseNanos);
    }

    @Override
    public boolean acceptsUploads() {
        Failure failure = lastFailure;
        return archiver.isArchiving()
                && (failure == null || dependencies.nanoClock().getAsLong() - failure.atNanos >= failure.pauseNanos);
    }

    @Override
    public CompletableFuture<Void> download(HistoryFileName name) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        new OffloadedObjects(dependencies).install(name);
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                dependencies.environment().ioExecutor());
    }

    /** Returns why this leader's last upload has failed. */
    public Optional<String> problem() {
        Failure failure = lastFailure;
        boolean uploads = archiver.isArchiving() && FileGrouping.offloadsNewFiles(dependencies.state());
        return failure == null || !uploads ? Optional.empty() : Optional.of(failure.cause);
    }

    /** Returns why this leader's backup makes no progress. Offloading never passes the backup, so it then attempts no upload. */
    public Optional<String> backupProblem() {
        if (archiver.uploadObstacle().isEmpty() || !FileGrouping.offloadsNewFiles(dependencies.state())) {
            return Optional.empty();
        }
        return Optional.of("the backup makes no progress");
    }

    /** Returns the time from which another cluster may delete the objects of offloaded files; 0 if none can. */
    public long readableUntilMillis() {
        return archiver.readableUntilMillis();
    }

    /** Describes a missing object and the messages in it, for operators. May block on the state store. */
    public String describeMissing(HistoryFileName name) {
        return new OffloadedObjects(dependencies).describe(name);
    }
}
