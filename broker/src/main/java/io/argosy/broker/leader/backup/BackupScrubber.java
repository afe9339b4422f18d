package io.argosy.broker.leader.backup;

import io.argosy.archive.ArchiveScrubber;
import io.argosy.archive.ChunkBuilder;
import io.argosy.archive.ChunkRef;
import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.JournalWriter;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link ArchiveScrubber} at {@code backup.scrubBytesPerSecond}, and supplies it with the leader's log,
 * history files and users. Methods run on the backup's event loop unless noted.
 */
final class BackupScrubber implements ArchiveScrubber.RepairSource {

    private static final Logger log = LoggerFactory.getLogger(BackupScrubber.class);

    /** The age of a timeline at its first pass. The first upload comes first. */
    private static final Duration FIRST_SCRUB_DELAY = Duration.ofHours(1);

    private static final Duration PROGRESS_SAVE_INTERVAL = Duration.ofSeconds(30);

    /** The least that a step counts against the rate, which thus also limits the requests for small objects. */
    private static final long STEP_BYTES_MIN = 64 << 10;

    /** The unused allowance that carries over, because steps start only at periodic checks. */
    private static final long BURST_NANOS = Duration.ofMillis(200).toNanos();

    private static final int POSSIBLY_CORRUPT_OBJECTS_MAX = 100;

    private final SessionContext context;
    private final JournalWriter writer;
    private final TaskSlot slot;
    private final Set<String> possiblyCorruptObjectKeys = ConcurrentHashMap.newKeySet();
    private Optional<ArchiveScrubber> scrubber = Optional.empty();
    private long nextStepNanos;
    private long lastProgressSaveNanos;
    private boolean hasUnsavedProgress;

    BackupScrubber(SessionContext context, JournalWriter writer) {
        this.context = context;
        this.writer = writer;
        this.slot = new TaskSlot(context);
        this.nextStepNanos = context.nowNanos();
        this.lastProgressSaveNanos = context.nowNanos();
    }

    /**
     * Starts the next step, if one is due.
     *
     * @param damaged receives the description of an object that could not be repaired
     */
    void scrubIfDue(Consumer<String> damaged) {
        long rate = context.environment.config().scrubBytesPerSecond();
        if (rate == 0
                || !slot.isReady()
                || context.nowMillis() - context.state().sinceMillis() < FIRST_SCRUB_DELAY.toMillis()) {
            return;
        }
        if (scrubber.isEmpty()) {
            slot.run(
                    "read the position of the scrub",
                    () -> new ArchiveScrubber(writer, this),
                    opened -> scrubber = Optional.of(opened));
            return;
        }
        ArchiveScrubber open = scrubber.get();
        if (hasUnsavedProgress
                && context.hasElapsed(lastProgressSaveNanos, PROGRESS_SAVE_INTERVAL)
                && context.dependencies.state().features().isOn(Feature.SALVAGE)) {
            lastProgressSaveNanos = context.nowNanos();
            slot.run(
                    "save the position of the scrub",
                    () -> {
                        open.savePosition();
                        return true;
                    },
                    saved -> hasUnsavedProgress = false);
        } else if (open.isDue(context.nowMillis()) && context.nowNanos() - nextStepNanos >= 0) {
            slot.run("scrub the backup", () -> open.scrubNext(context.nowMillis()), step -> {
                hasUnsavedProgress = true;
                nextStepNanos += Math.max(0, context.nowNanos() - BURST_NANOS - nextStepNanos)
                        + (long) (1e9 * Math.max(STEP_BYTES_MIN, step.bytes()) / rate);
                step.corruption().ifPresent(damage -> onCorruption(damage, step.repaired(), damaged));
            });
        }
    }

    private void onCorruption(DamagedObjectException damage, boolean repaired, Consumer<String> damaged) {
        String description = damage.key() + " " + damage.problem();
        if (repaired) {
            log.warn("uploaded a damaged backup object again: {}", description);
            return;
        }
        log.error("cannot repair a damaged backup object: {}", description);
        if (possiblyCorruptObjectKeys.size() < POSSIBLY_CORRUPT_OBJECTS_MAX) {
            possiblyCorruptObjectKeys.add(damage.key());
        }
        damaged.accept(description);
    }

    /** Returns whether this leader has failed to repair the object. Callable from any thread. */
    boolean isSuspect(String key) {
        return possiblyCorruptObjectKeys.contains(key);
    }

    boolean isRunning() {
        return slot.isRunning();
    }

    Optional<String> problem() {
        return slot.problem();
    }

    /** Runs on the I/O executor. */
    @Override
    public Optional<ChunkBuilder> entries(ChunkRef chunk) {
        try {
            return Optional.of(new ChunkReader(context)
                    .read(chunk.previousPosition(), chunk.lastPosition().index(), false)
                    .entries());
        } catch (TrimmedException | CorruptEntryException e) {
            log.info("the log lacks the entries of a damaged backup object reason={}", e.getMessage());
            return Optional.empty();
        }
    }

    /** Runs on the I/O executor. */
    @Override
    public Optional<List<ByteBuffer>> historyFile(String name) {
        try {
            return Optional.of(new HistoryUploader(context.dependencies.state(), writer)
                    .read(HistoryFileName.parse(name).orElseThrow()));
        } catch (IOException | CorruptEntryException e) {
            log.info("this replica lacks the history file of a damaged backup object reason={}", e.getMessage());
            return Optional.empty();
        }
    }

    /** Runs on the I/O executor. */
    @Override
    public Optional<ByteBuffer> userTable() {
        return context.dependencies.state().settings().current().map(ReplaceClusterSettings::encode);
    }
}
