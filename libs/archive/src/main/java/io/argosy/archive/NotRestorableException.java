package io.argosy.archive;

import java.time.Instant;
import java.util.Optional;

/** Reports a time that lies outside every restorable period, with the nearest times that can be restored. */
public final class NotRestorableException extends ArchiveException {
    private static final long serialVersionUID = 1L;

    NotRestorableException(Optional<Instant> target, Optional<Instant> nearestBefore, Optional<Instant> nearestAfter) {
        super("The backup cannot be restored"
                + target.map(time -> " to " + time).orElse("") + ": "
                + reasonOf(nearestBefore, nearestAfter) + "."
                + nearestBefore
                        .map(time -> " The nearest earlier restorable time is " + time + ".")
                        .orElse("")
                + nearestAfter
                        .map(time -> " The nearest later restorable time is " + time + ".")
                        .orElse(""));
    }

    private static String reasonOf(Optional<Instant> before, Optional<Instant> after) {
        if (before.isPresent()) {
            return after.isPresent() ? "that time is in a gap" : "that time is after its last restorable entry";
        }
        return after.isPresent() ? "that time is before its oldest checkpoint" : "it has no checkpoint yet";
    }
}
