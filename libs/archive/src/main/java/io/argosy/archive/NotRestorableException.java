package io.argosy.archive;

import java.time.Instant;
import java.util.Optional;

/** Reports a time that lies outside every restorable period, with the nearest times that can be restored. */
public final class NotRestorableException extends ArchiveException {
    private static final long serialVersionUID = 1L;

    /** Why a time cannot be restored. */
    public enum Reason {
        NO_CHECKPOINT("it has no checkpoint yet"),
        BEFORE_START("that time is before its oldest checkpoint"),
        IN_GAP("that time is in a gap"),
        AFTER_END("that time is after its last restorable entry");

        private final String text;

        Reason(String text) {
            this.text = text;
        }
    }

    private final Reason reason;
    private final Optional<Instant> nearestBefore;
    private final Optional<Instant> nearestAfter;

    NotRestorableException(Optional<Instant> target, Optional<Instant> nearestBefore, Optional<Instant> nearestAfter) {
        super("The backup cannot be restored"
                + target.map(time -> " to " + time).orElse("") + ": "
                + reasonOf(nearestBefore, nearestAfter).text + "."
                + nearestBefore
                        .map(time -> " The nearest earlier restorable time is " + time + ".")
                        .orElse("")
                + nearestAfter
                        .map(time -> " The nearest later restorable time is " + time + ".")
                        .orElse(""));
        this.reason = reasonOf(nearestBefore, nearestAfter);
        this.nearestBefore = nearestBefore;
        this.nearestAfter = nearestAfter;
    }

    private static Reason reasonOf(Optional<Instant> before, Optional<Instant> after) {
        if (before.isPresent()) {
            return after.isPresent() ? Reason.IN_GAP : Reason.AFTER_END;
        }
        return after.isPresent() ? Reason.BEFORE_START : Reason.NO_CHECKPOINT;
    }

    public Reason reason() {
        return reason;
    }

    public Optional<Instant> nearestBefore() {
        return nearestBefore;
    }

    public Optional<Instant> nearestAfter() {
        return nearestAfter;
    }
}
