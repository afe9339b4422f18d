package io.argosy.raft.node;

import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.StateMachine;
import io.argosy.raft.storage.LogVerifier;
import io.argosy.raft.storage.ReplicaStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically rereads all stored data at a low rate, so that corruption is found and repaired while other replicas
 * still have intact copies (docs/internals/raft-rules.md, section 9). Runs on the thread of the
 * {@code BulkTransferWorker}, and reads one chunk at a time. Corrupt files are rewritten on the log writer thread.
 *
 * <p>Reads use the page cache, so cached data is verified in memory rather than on disk.
 */
final class DiskScrubber {

    private static final Logger log = LoggerFactory.getLogger(DiskScrubber.class);

    private static final int STEP_BYTES = 1 << 20;
    /**
     * The minimum rate at which stored data is reread for verification. A small log is therefore verified long before
     * the configured interval ends, and the scrubber idles until the next interval.
     */
    private static final long BYTES_PER_SECOND_MIN = 256 << 10;

    private static final int REPORTED_ISSUES_MAX = 100;

    private final ReplicaStore store;
    private final StateMachine stateMachine;
    private final RaftConfig.ScrubConfig config;
    private final Runnable onCorruption;
    private final BiConsumer<RaftLogWriter.DiskAction, Runnable> writerExecutor;

    private Phase phase = Phase.IDLE;
    private long passStartNanos;
    private long startNanos;
    private ByteRateLimiter rateLimiter = new ByteRateLimiter(1);
    private Optional<LogVerifier> verifier = Optional.empty();
    private String lastVerifiedStateFile = "";

    private long completedPasses;
    private long doneBytes;
    private long totalBytes;
    private long corruptCount;
    private long repairedCount;
    /**
     * The ranges of corrupt log entries that are not repaired yet. They are remembered so that the corruption
     * statistics do not count the same range twice.
     */
    private List<CorruptRange> unrepairedRanges = List.of();
    /**
     * The log segment files in which a redundant copy of metadata is corrupt and not repaired yet. They are remembered
     * so that the statistics count each file only once.
     */
    private List<String> segmentsWithCorruptMetadataCopy = List.of();
    /** The problem of each corrupt state machine file, by file name. */
    private final Map<String, String> corruptStateFiles = new TreeMap<>();

    private List<String> corruptSharedFiles = List.of();
    private volatile ScrubStatus status = ScrubStatus.NONE;

    private enum Phase {
        IDLE,
        LOG,
        /** The phase in which the log writer thread verifies the small metadata files and rewrites corrupt ones. */
        SMALL_FILES,
        STATE
    }

    /**
     * Creates an idle scrubber.
     *
     * @param writerExecutor runs a disk action on the log writer thread, and then a completion callback on the scrubber's
     *     thread
     */
    DiskScrubber(
            ReplicaStore store,
            StateMachine stateMachine,
            RaftConfig.ScrubConfig config,
            Runnable onCorruption,
            BiConsumer<RaftLogWriter.DiskAction, Runnable> writerExecutor,
            long nowNanos) {
        this.store = store;
        this.stateMachine = stateMachine;
        this.config = config;
        this.onCorruption = onCorruption;
        this.writerExecutor = writerExecutor;
        this.passStartNanos = nowNanos;
    }

    /** Returns the latest status. May be called from any thread. */
    ScrubStatus status() {
        return status;
    }

    /**
     * Starts verifying all stored data from the beginning, on an operator's request. Reads at the given rate, or at the
     * configured rate if the argument is 0.
     */
    void startPass(long bytesPerSecond, long nowNanos) throws IOException {
        if (phase == Phase.SMALL_FILES) {
            return; // No restart is needed: the running scrub is almost done.
        }
        endPass(nowNanos);
        start(bytesPerSecond > 0 ? bytesPerSecond : config.bytesPerSecond(), nowNanos);
    }

    private void start(long bytesPerSecond, long nowNanos) {
        startNanos = nowNanos;
        rateLimiter = new ByteRateLimiter(bytesPerSecond);
        LogVerifier begun = store.newLogVerifier();
        verifier = Optional.of(begun);
        totalBytes = begun.totalBytes() + stateMachine.sizeOnDiskBytes();
        doneBytes = 0;
        lastVerifiedStateFile = "";
        phase = Phase.LOG;
        publishStatus();
    }

    private long targetBytesPerSecond() {
        long seconds = Math.max(1, config.interval().toSeconds());
        long bytes = store.log().sizeBytes() + stateMachine.sizeOnDiskBytes();
        return Math.min(config.bytesPerSecond(), Math.max(BYTES_PER_SECOND_MIN, bytes / seconds + 1));
    }

    /** Performs the pending work, and returns the nanoseconds until the next step. */
    long step(long nowNanos) throws IOException {
        countCorruptSharedFiles();
        if (phase == Phase.IDLE) {
            if (updateCorruptionCounts()) {
                onCorruption.run(); // Report corruption that an ordinary log read has found.
            }
            if (config.interval().isZero()) {
                return Long.MAX_VALUE;
            }
            if (passStartNanos - nowNanos > 0) {
                return passStartNanos - nowNanos;
            }
            // The first scrub after startup reads at the maximum configured rate, because the disk may have been
            // corrupted while the process was down.
            start(completedPasses == 0 ? config.bytesPerSecond() : targetBytesPerSecond(), nowNanos);
        }
        long waitNanos = rateLimiter.waitNanos(nowNanos);
        if (phase == Phase.SMALL_FILES || waitNanos > 0) {
            return phase == Phase.SMALL_FILES ? Long.MAX_VALUE : waitNanos;
        }
        if (phase == Phase.LOG) {
            scrubLog(nowNanos);
        } else if (phase == Phase.STATE) {
            scrubStateMachineFiles(nowNanos);
        }
        publishStatus();
        return phase == Phase.SMALL_FILES ? Long.MAX_VALUE : 1;
    }

    private void scrubLog(long nowNanos) throws IOException {
        LogVerifier reading = verifier.orElseThrow();
        rateLimiter.consume(reading.step(STEP_BYTES), nowNanos);
        doneBytes = reading.verifiedBytes();
        if (updateCorruptionCounts()) {
            onCorruption.run();
        }
        if (reading.isDone()) {
            phase = Phase.SMALL_FILES;
            List<String> renewed = new ArrayList<>();
            writerExecutor.accept(() -> renewed.addAll(store.repairMetadata(reading.corruptIndexFiles())), () -> {
                if (!renewed.isEmpty()) {
                    log.warn("corrupt files were rewritten files={}", renewed);
                    corruptCount += renewed.size();
                    repairedCount += renewed.size();
                }
                phase = Phase.STATE;
                publishStatus();
            });
        }
    }

    private void scrubStateMachineFiles(long nowNanos) throws IOException {
        Optional<StateMachine.CheckedFile> next = stateMachine.verifyNextStateFile(lastVerifiedStateFile);
        if (next.isEmpty()) {
            completedPasses++;
            log.info(
                    "scrub finished bytes={} seconds={} damaged={} repaired={}",
                    totalBytes,
                    (nowNanos - startNanos) / 1_000_000_000,
                    corruptCount,
                    repairedCount);
            endPass(nowNanos);
            return;
        }
        StateMachine.CheckedFile file = next.get();
        lastVerifiedStateFile = file.name();
        countCorruptSharedFiles();
        rateLimiter.consume(file.sizeBytes(), nowNanos);
        doneBytes = Math.min(totalBytes, doneBytes + file.sizeBytes());
        Optional<String> problem = file.problem();
        if (problem.isPresent() && corruptStateFiles.put(file.name(), problem.get()) == null) {
            corruptCount++;
            log.error("a state file is corrupt file={} detail={}", file.name(), problem.get());
        }
    }

    private void endPass(long nowNanos) throws IOException {
        if (verifier.isPresent()) {
            verifier.get().close();
            verifier = Optional.empty();
        }
        if (phase != Phase.IDLE) {
            phase = Phase.IDLE;
            doneBytes = totalBytes;
            passStartNanos =
                    Math.max(nowNanos + 1, startNanos + config.interval().toNanos());
            publishStatus();
        }
    }

    /** Releases the open files on shutdown. */
    void stop() throws IOException {
        if (verifier.isPresent()) {
            verifier.get().close();
        }
    }

    /** Ends the scrub in progress, because a snapshot has replaced the files that it was verifying. */
    void abortPassAfterSnapshotInstall(long nowNanos) throws IOException {
        repairedCount += corruptStateFiles.size();
        corruptStateFiles.clear();
        if (phase != Phase.SMALL_FILES) {
            endPass(nowNanos);
        }
    }

    /**
     * Updates the statistics of corrupt and repaired log locations, including corruption that ordinary reads have
     * found. Returns whether there is new corruption since the last call.
     */
    private boolean updateCorruptionCounts() {
        List<CorruptRange> now = store.log().corruptRanges();
        List<String> wornNow = store.log().filesWithCorruptMetadata();
        if (now.equals(unrepairedRanges) && wornNow.equals(segmentsWithCorruptMetadataCopy)) {
            return false;
        }
        List<CorruptRange> before = unrepairedRanges;
        List<String> wornBefore = segmentsWithCorruptMetadataCopy;
        long more = now.stream().filter(d -> !overlaps(before, d)).count()
                + wornNow.stream().filter(w -> !wornBefore.contains(w)).count();
        corruptCount += more;
        repairedCount += before.stream().filter(d -> !overlaps(now, d)).count()
                + wornBefore.stream().filter(w -> !wornNow.contains(w)).count();
        unrepairedRanges = now;
        segmentsWithCorruptMetadataCopy = wornNow;
        publishStatus();
        return more > 0;
    }

    /** The application finds and repairs these files itself. */
    private void countCorruptSharedFiles() {
        List<String> before = corruptSharedFiles;
        List<String> now = stateMachine.sharedFiles().corruptFiles();
        if (!now.equals(before)) {
            corruptCount += now.stream().filter(name -> !before.contains(name)).count();
            repairedCount += before.stream().filter(name -> !now.contains(name)).count();
            corruptSharedFiles = now;
            publishStatus();
        }
    }

    private static boolean overlaps(List<CorruptRange> list, CorruptRange range) {
        return list.stream().anyMatch(d -> d.toIndex() >= range.fromIndex() && d.fromIndex() <= range.toIndex());
    }

    private void publishStatus() {
        List<String> open = new ArrayList<>();
        unrepairedRanges.stream()
                .limit(REPORTED_ISSUES_MAX)
                .map(d -> d.file() + ": entries " + d.fromIndex() + " to " + d.toIndex() + ", " + d.detail())
                .forEach(open::add);
        segmentsWithCorruptMetadataCopy.forEach(
                file -> open.add(file + ": a spare copy of its header or of an end mark"));
        corruptSharedFiles.stream()
                .limit(REPORTED_ISSUES_MAX)
                .forEach(name -> open.add(name + ": waiting for an intact copy"));
        corruptStateFiles.forEach((name, problem) -> open.add(name + ": " + problem));
        status = new ScrubStatus(
                phase != Phase.IDLE, completedPasses, doneBytes, totalBytes, corruptCount, repairedCount, open);
    }
}
