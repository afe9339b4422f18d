package io.argosy.archive;

/**
 * A period to any point of which the backup can be restored. It starts at a checkpoint, and ends at the next gap in the
 * backed-up log or at the last backed-up entry.
 */
public record RestorablePeriod(LogPosition from, LogPosition to) {}
