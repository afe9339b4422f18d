package io.argosy.raft;

/**
 * The entries and the size of one segment of a replica's log. A segment is the unit in which the log shrinks.
 *
 * @param lastIndex {@code firstIndex - 1} if the segment has no entries
 */
public record SegmentSummary(long firstIndex, long lastIndex, long bytes) {}
