package io.argosy.broker.leader.backup;

import io.argosy.archive.LogPosition;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.Command;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The dependencies and helper methods that the components of one {@link ArchiveSession} share. Methods run on the
 * backup's event loop unless noted.
 */
final class SessionContext {

    private static final Logger log = LoggerFactory.getLogger(SessionContext.class);

    private static final long WARNING_INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

    /**
     * The end of the applied log.
     *
     * @param bytes the size of all entries that this process has applied
     */
    record AppliedEnd(long index, long bytes) {}

    /** The services that the {@link Archiver} provides to the backup session that it runs. */
    interface Owner {
        AppliedEnd appliedEnd();

        /** Runs the action on the backup's event loop, and then starts due tasks. Callable from any thread. */
        void post(Runnable action);

        void countError();
    }

    final Archiver.Dependencies dependencies;
    final BackupEnvironment environment;
    final long term;

    private final Owner owner;
    private volatile boolean closed;
    private long nextWarningNanos;
    private long nextUploadNanos;

    SessionContext(Archiver.Dependencies dependencies, Owner owner, long term) {
        this.dependencies = dependencies;
        this.environment = dependencies.environment();
        this.owner = owner;
        this.term = term;
        this.nextWarningNanos = nowNanos();
        this.nextUploadNanos = nowNanos();
    }

    /** Callable from any thread. */
    long nowNanos() {
        return dependencies.nanoClock().getAsLong();
    }

    /** Callable from any thread. */
    long nowMillis() {
        return dependencies.clock().millis();
    }

    boolean hasElapsed(long sinceNanos, Duration time) {
        return nowNanos() - sinceNanos >= time.toNanos();
    }

    /** Callable from any thread. */
    BackupState state() {
        return dependencies.state().backup().current();
    }

    /** Callable from any thread. */
    long trimIndex() {
        return dependencies.state().queues().trimIndex();
    }

    AppliedEnd appliedEnd() {
        return owner.appliedEnd();
    }

    /** Returns the last trimmed entry's position, after which a backup can start. Callable from any thread. */
    LogPosition trimPosition() {
        long index = trimIndex();
        return new LogPosition(
                index,
                dependencies.log().termAt(index),
                dependencies.state().machine().entryTimeMillis(),
                0);
    }

    /** Completes with the applied index once a quorum confirms this replica's leadership, and fails otherwise. */
    CompletableFuture<Long> confirmLeadership() {
        return dependencies.proposer().confirmLeadership();
    }

    /** Proposes a backup command. The future fails unless the command was applied. */
    CompletableFuture<BackupState> propose(Command command) {
        CompletableFuture<BackupState> applied = new CompletableFuture<>();
        dependencies.proposer().propose(command, BackupState.class, outcome -> {
            if (outcome instanceof Outcome.Done<BackupState> done) {
                applied.complete(done.result());
            } else {
                applied.completeExceptionally(new IOException(
                        outcome instanceof Outcome.Busy<BackupState> busy ? busy.reason() : "the leader has changed"));
            }
        });
        return applied;
    }

    /** Returns whether {@code backup.bytesPerSecond} allows another upload now. */
    boolean mayUpload() {
        return nowNanos() - nextUploadNanos >= 0;
    }

    void chargeUploadRateLimit(long bytes) {
        long rate = environment.config().bytesPerSecond();
        if (rate > 0) {
            // Carry over up to one second of unused upload allowance. Uploads start only at periodic checks, so without
            // this the actual rate would stay below the configured limit.
            long earliestNanos = nowNanos() - Duration.ofSeconds(1).toNanos();
            long fromNanos = nextUploadNanos - earliestNanos < 0 ? earliestNanos : nextUploadNanos;
            nextUploadNanos = fromNanos + (long) (1e9 * bytes / rate);
        }
    }

    /** Runs the action on the event loop unless the session has ended by then. Callable from any thread. */
    void post(Runnable action) {
        owner.post(() -> {
            if (!closed) {
                action.run();
            }
        });
    }

    void recordFailure(String problem, Throwable cause) {
        owner.countError();
        if (nowNanos() - nextWarningNanos >= 0) {
            nextWarningNanos = nowNanos() + WARNING_INTERVAL_NANOS;
            log.warn("backup: {}; retrying", problem);
            log.debug("the cause of the backup failure", cause);
        }
    }

    /** Callable from any thread. */
    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
    }
}
