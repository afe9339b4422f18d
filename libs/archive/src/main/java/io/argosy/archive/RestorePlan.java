package io.argosy.archive;

/**
 * The steps of one restore. First, install the checkpoint. Then append the log entries after {@code positionBeforeFirstEntry}, up to
 * and including {@code end}. Apply only those that are newer than the checkpoint; the older ones just supply message
 * bodies.
 *
 * @param positionBeforeFirstEntry the entry before {@code checkpoint.neededFromIndex()}
 */
public record RestorePlan(Checkpoint checkpoint, LogPosition positionBeforeFirstEntry, LogPosition end) {}
