package io.argosy.broker.restore;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The backup from which the empty replicas of a broker group are restored.
 *
 * @param backupUrl the URL of the backup
 * @param targetTime the point in time to restore; empty for a standby, which keeps replaying the newest entries
 * @param timeline the ID of the log history to restore, if the backup has several; empty for the one that was being
 *     written at the time {@code targetTime}
 * @param salvage whether to continue past damaged objects
 */
public record RestoreConfig(String backupUrl, Optional<Instant> targetTime, Optional<UUID> timeline, boolean salvage) {

    /** Creates the settings of a restore that stops at a damaged object. */
    public RestoreConfig(String from, Optional<Instant> to, Optional<UUID> timeline) {
        this(from, to, timeline, false);
    }
}
