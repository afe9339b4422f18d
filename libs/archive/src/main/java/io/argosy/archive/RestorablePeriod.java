package io.argosy.archive;

/** A period in which every entry can be the end of a restore. It runs from a checkpoint to a gap or the last entry. */
public record RestorablePeriod(LogPosition from, LogPosition to) {}
