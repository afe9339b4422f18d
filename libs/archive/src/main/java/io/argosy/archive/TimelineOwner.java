package io.argosy.archive;

import java.util.UUID;

/** The broker group that may write to a timeline. A restored or forcibly recovered group is a different owner. */
public record TimelineOwner(UUID groupUuid, long recoveryEpoch) {}
