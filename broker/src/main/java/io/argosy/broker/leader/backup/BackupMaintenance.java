package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.archive.JournalWriter;
import io.argosy.archive.VerificationProgress;
import io.argosy.archive.VerificationReport;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.history.HistoryManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes expired objects from the backup after each regular checkpoint (an uploaded state snapshot), and verifies the backup
 * once a day. Once a minute, it also checks that the oldest journal record still exists, because a deletion of the whole
 * backup can miss the newest records.
 *
 * <p>A failed deletion is not retried until after the next one. No checkpoint is taken during a deletion, so
 * immediate retries would block checkpoints forever if the object store forbids deletions. A verification can take
 * hours, so no other task waits for it.
 */
final class BackupMaintenance {

    private static final Logger log = LoggerFactory.getLogger(BackupMaintenance.class);

    private static final Duration VERIFY_INTERVAL = Duration.ofDays(1);

    /** Shorter than the normal interval, so that the alert ends soon after a repair. */
    private static final Duration CORRUPT_BACKUP_VERIFY_INTERVAL = Duration.ofHours(1);

    private static final Duration VERIFY_RETRY_DELAY = Duration.ofMinutes(1);
    private static final Duration JOURNAL_START_CHECK_INTERVAL = Duration.ofMinutes(1);

    /**
     * During a key rotation, the previous leader may regard another key as the newest, and its last deletion may still be in flight. A
     * new leader therefore keeps all copies of a file for this long.
     */
    private static final Duration SUPERSEDED_COPY_DELAY = Duration.ofMinutes(50);

    private static final int DELETIONS_PER_TASK = 1_000;
    private static final int CORRUPTION_TEXT_CHARS_MAX = 1_000;

    private final SessionContext context;
    private final Archive archive;
    private final JournalWriter writer;
    private final TaskSlot expiryTask;
    private final TaskSlot verification;
    private final TaskSlot oldestJournalRecordCheck;
    private final BackupScrubber scrubber;
    private final long startNanos;

    private long journalStartCheckedNanos;
    private boolean expiryRequested;

    /** The earliest time that must stay restorable. Empty unless a deletion of expired objects is ready. */
    private OptionalLong pendingExpiryCutoffMillis = OptionalLong.empty();

    private Optional<Long> verifyStartedNanos = Optional.empty();

    BackupMaintenance(SessionContext context, Archive archive, JournalWriter writer) {
        this.context = context;
        this.archive = archive;
        this.writer = writer;
        this.expiryTask = new TaskSlot(context);
        this.verification = new TaskSlot(context);
        this.oldestJournalRecordCheck = new TaskSlot(context);
        this.scrubber = new BackupScrubber(context, writer);
        this.startNanos = context.nowNanos();
        this.journalStartCheckedNanos = startNanos;
    }

    void requestExpiry() {
        expiryRequested = true;
    }

    /**
     * Starts deleting expired backup objects or verifying the backup, if either is due.
     *
     * @param verified receives the problem that a verification found, or an empty string
     */
    void startDueTasks(BackupProgress progress, Consumer<String> verified) {
        if (isExpiring()) {
            return;
        }
        if (expiryRequested) {
            expiryRequested = false;
            // Confirm leadership first. A deposed leader may not know that an operator has extended the backup's
            // retention, and would delete too much.
            expiryTask.await(
                    "confirm the leadership",
                    context.confirmLeadership(),
                    index -> pendingExpiryCutoffMillis = currentExpiryCutoffMillis());
        } else if (isVerificationDue(progress)) {
            verifyStartedNanos = Optional.of(context.nowNanos());
            verification.run(
                    "verify the backup",
                    () -> verifyBackup(progress.detectedCorruption()),
                    damage -> reportVerificationResult(damage, verified));
        } else if (!verification.isRunning()) {
            // The two never overlap, because a verification would clear damage that was found after its start. Known
            // damage is kept: a pass finds the newest object first, which is the last to expire.
            scrubber.scrubIfDue(damage -> {
                if (progress.detectedCorruption().isEmpty()) {
                    verified.accept(truncateCorruptionText(damage));
                }
            });
        }
    }

    /** Returns the earliest time that must stay restorable, or empty if nothing may expire now. */
    private OptionalLong currentExpiryCutoffMillis() {
        long nowMillis = context.nowMillis();
        if (context.state().isInGracePeriod(nowMillis)) {
            return OptionalLong.empty();
        }
        // The window ends an hour after the newest checkpoint that is an hour old. That is about now, unless the clocks
        // have jumped ahead or the backup was stopped. The skipped time then deletes nothing for an hour.
        long endMillis = writer.head().checkpoints().stream()
                .mapToLong(checkpoint -> checkpoint.position().timeMillis() + UndoWindow.RETENTION_REDUCTION.toMillis())
                .filter(millis -> millis <= nowMillis)
                .max()
                .orElse(nowMillis);
        return OptionalLong.of(endMillis - context.state().restoreWindow().toMillis());
    }

    /**
     * Starts the check for the oldest journal record, if it is due.
     *
     * @param damaged receives the problem if the record is missing
     */
    void checkOldestJournalRecordExists(BackupProgress progress, Consumer<String> damaged) {
        if (progress.detectedCorruption().isEmpty()
                && oldestJournalRecordCheck.isReady()
                && context.hasElapsed(journalStartCheckedNanos, JOURNAL_START_CHECK_INTERVAL)) {
            journalStartCheckedNanos = context.nowNanos();
            oldestJournalRecordCheck.run(
                    "read the oldest journal record",
                    writer::oldestRecordKeyIfMissing,
                    lost -> lost.ifPresent(key -> reportVerificationResult(key + " is missing", damaged)));
        }
    }

    private static String truncateCorruptionText(String damage) {
        return damage.substring(0, Math.min(damage.length(), CORRUPTION_TEXT_CHARS_MAX));
    }

    private static void reportVerificationResult(String damage, Consumer<String> verified) {
        if (!damage.isEmpty()) {
            log.error("the backup is damaged; run 'argosy backup verify' for details: {}", damage);
        }
        verified.accept(damage);
    }

    private boolean isVerificationDue(BackupProgress progress) {
        long lastMillis = Math.max(progress.verifiedMillis(), context.state().sinceMillis());
        Duration interval = progress.detectedCorruption().isEmpty() ? VERIFY_INTERVAL : CORRUPT_BACKUP_VERIFY_INTERVAL;
        return !verification.isRunning()
                && !scrubber.isRunning()
                && context.nowMillis() - lastMillis >= interval.toMillis()
                && (verification.problem().isEmpty()
                        || context.hasElapsed(verifyStartedNanos.orElseThrow(), VERIFY_RETRY_DELAY));
    }

    /**
     * Verifies the backup, and returns the first problem or an empty string. Runs on the I/O executor.
     *
     * @param knownDamage the previous result. If it names a chunk or a checkpoint piece, that is downloaded again, so that
     *     the damage stays reported until the object is repaired or expires.
     */
    private String verifyBackup(String knownDamage) throws IOException {
        VerificationProgress untilClosed = (timeline, done, total) -> {
            if (context.isClosed()) {
                throw new CancellationException("the backup session has ended");
            }
        };
        List<VerificationReport.Problem> problems = archive.verifyTimelineWithInheritedObjects(
                        writer.head().timeline(),
                        key -> knownDamage.contains(key) || scrubber.isSuspect(key),
                        untilClosed)
                .problems();
        if (problems.isEmpty()) {
            return "";
        }
        return truncateCorruptionText(problems.get(0).toString())
                + (problems.size() > 1 ? ", and other objects are damaged too" : "");
    }

    /** Returns and clears {@link #pendingExpiryCutoffMillis}. */
    OptionalLong takeExpiryCutoff() {
        OptionalLong taken = pendingExpiryCutoffMillis;
        pendingExpiryCutoffMillis = OptionalLong.empty();
        return taken;
    }

    /**
     * Deletes the expired backup objects from the object store. Called once the backup's journal (its list of objects)
     * has recorded them as expired. Also deletes the timelines (earlier histories of the log) that ended before the
     * cutoff time, and the history files that no timeline needs.
     */
    void onExpiryCommitted(long committedCutoffMillis) {
        expiryTask.run("delete expired objects", () -> writer.deleteGarbage(DELETIONS_PER_TASK), deleted -> {
            if (deleted >= DELETIONS_PER_TASK) {
                onExpiryCommitted(committedCutoffMillis);
            } else {
                boolean deletesSuperseded = context.hasElapsed(startNanos, SUPERSEDED_COPY_DELAY);
                expiryTask.run(
                        "delete expired timelines",
                        () -> archive.deleteExpiredTimelines(committedCutoffMillis)
                                + archive.deleteExpiredHistory(
                                        this::isInManifest, () -> !context.isClosed(), deletesSuperseded),
                        objects -> {});
            }
        });
    }

    /** Runs on the I/O executor. */
    private boolean isInManifest(String name) {
        HistoryManifest manifest = context.dependencies.state().history().manifest();
        return HistoryFileName.parse(name)
                .filter(parsed -> !manifest.hasDropped(parsed))
                .filter(parsed -> manifest.files().containsKey(parsed.id()))
                .isPresent();
    }

    boolean isExpiring() {
        return expiryTask.isRunning() || pendingExpiryCutoffMillis.isPresent();
    }

    Optional<String> problem() {
        return expiryTask.problem().or(verification::problem).or(scrubber::problem);
    }
}
