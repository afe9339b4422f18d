package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.archive.JournalWriter;
import io.argosy.archive.VerificationProgress;
import io.argosy.archive.VerificationReport;
import io.argosy.broker.state.command.BackupProgress;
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
 * Expires the objects that are older than the window after each checkpoint, and verifies the backup daily. A failed
 * expiry is repeated only after the next checkpoint, so that a store that forbids deletions still gets checkpoints.
 * A verification reads every journal record and can take hours, so nothing waits for it.
 */
final class BackupMaintenance {

    private static final Logger log = LoggerFactory.getLogger(BackupMaintenance.class);

    private static final Duration VERIFY_INTERVAL = Duration.ofDays(1);

    /** The interval while the backup is damaged, so that a repair soon ends the alert. */
    private static final Duration VERIFY_AGAIN_INTERVAL = Duration.ofHours(1);

    private static final Duration VERIFY_RETRY = Duration.ofMinutes(1);
    private static final int DELETIONS_PER_TASK = 1_000;
    private static final int DAMAGE_CHARS_MAX = 1_000;

    private final SessionContext context;
    private final Archive archive;
    private final JournalWriter writer;
    private final TaskSlot expiry;
    private final TaskSlot verification;

    private boolean expiryRequested;

    /** The start of the window, once the leadership is confirmed and until the session takes it. */
    private OptionalLong cutoffMillis = OptionalLong.empty();

    private Optional<Long> verifyStartedNanos = Optional.empty();

    BackupMaintenance(SessionContext context, Archive archive, JournalWriter writer) {
        this.context = context;
        this.archive = archive;
        this.writer = writer;
        this.expiry = new TaskSlot(context);
        this.verification = new TaskSlot(context);
    }

    void requestExpiry() {
        expiryRequested = true;
    }

    /** @param verified receives the problem that a verification found, or an empty string */
    void advance(BackupProgress progress, Consumer<String> verified) {
        if (isExpiring()) {
            return;
        }
        if (expiryRequested && context.dependencies.clockChecked().getAsBoolean()) {
            expiryRequested = false;
            // A deposed leader might not know that the window was extended.
            expiry.await(
                    "confirm the leadership",
                    context.confirmLeadership(),
                    index -> cutoffMillis = OptionalLong.of(
                            context.millis() - context.state().window().toMillis()));
        } else if (isVerificationDue(progress)) {
            verifyStartedNanos = Optional.of(context.nanos());
            verification.run("verify the backup", this::verify, damage -> {
                if (!damage.isEmpty()) {
                    log.error("the backup is damaged; run 'argosy backup verify' for details: {}", damage);
                }
                verified.accept(damage);
            });
        }
    }

    private boolean isVerificationDue(BackupProgress progress) {
        long lastMillis = Math.max(progress.verifiedMillis(), context.state().sinceMillis());
        Duration interval = progress.damage().isEmpty() ? VERIFY_INTERVAL : VERIFY_AGAIN_INTERVAL;
        return !verification.isRunning()
                && context.millis() - lastMillis >= interval.toMillis()
                && (verification.problem().isEmpty()
                        || context.hasPassed(verifyStartedNanos.orElseThrow(), VERIFY_RETRY));
    }

    /** Runs on the I/O executor. */
    private String verify() throws IOException {
        VerificationProgress untilClosed = (timeline, done, total) -> {
            if (context.isClosed()) {
                throw new CancellationException("the backup session has ended");
            }
        };
        List<VerificationReport.Problem> problems =
                archive.verify(writer.head().timeline(), false, untilClosed).problems();
        if (problems.isEmpty()) {
            return "";
        }
        String first = problems.get(0).toString();
        return first.substring(0, Math.min(first.length(), DAMAGE_CHARS_MAX))
                + (problems.size() > 1 ? ", and other objects are damaged too" : "");
    }

    /** Returns the time before which the journal may expire objects now, once for each expiry. */
    OptionalLong takeExpiryCutoff() {
        OptionalLong taken = cutoffMillis;
        cutoffMillis = OptionalLong.empty();
        return taken;
    }

    /** Deletes the objects that the journal no longer lists, and then the timelines that have left the window. */
    void expiryCommitted(long committedCutoffMillis) {
        expiry.run("delete expired objects", () -> writer.deleteGarbage(DELETIONS_PER_TASK), deleted -> {
            if (deleted >= DELETIONS_PER_TASK) {
                expiryCommitted(committedCutoffMillis);
            } else {
                expiry.run(
                        "delete expired timelines",
                        () -> archive.deleteExpiredTimelines(committedCutoffMillis),
                        objects -> {});
            }
        });
    }

    boolean isExpiring() {
        return expiry.isRunning() || cutoffMillis.isPresent();
    }

    Optional<String> problem() {
        return expiry.problem().or(verification::problem);
    }
}
