package io.argosy.archive;

import java.util.UUID;

/**
 * The broker group that may write to a backup timeline. After a restore or a forced recovery, the broker group counts
 * as a different owner.
 */
public record TimelineOwner(UUID groupUuid, long recoveryEpoch) {}
