package io.argosy.archive;

/**
 * The work of one restore: install the checkpoint, append the entries after {@code previous} up to and including
 * {@code end}, and apply those after the checkpoint.
 *
 * @param previous the entry before {@code checkpoint.neededFromIndex()}
 */
public record RestorePlan(Checkpoint checkpoint, LogPosition previous, LogPosition end) {}
