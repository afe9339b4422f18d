package io.argosy.broker.restore;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The backup from which the empty replicas of a broker group are restored.
 *
 * @param from the URL of the backup
 * @param to the time to restore; empty for a standby, which follows the newest entry
 * @param timeline the timeline to restore; empty for the one that was current at that time
 */
public record RestoreConfig(String from, Optional<Instant> to, Optional<UUID> timeline) {}
