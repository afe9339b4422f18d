package io.argosy.archive;

/**
 * A time range within which the backup can be restored to any point. The range starts at a checkpoint, and ends at the
 * next gap in the backed-up log or at the last backed-up entry.
 */
public record RestorablePeriod(LogPosition from, LogPosition to) {}
