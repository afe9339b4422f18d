package io.argosy.raft.core;

/** An inclusive range of log indexes. */
public record IndexRange(long from, long to) {
    public IndexRange {
        if (from < 1 || to < from) {
            throw new IllegalArgumentException("indexes " + from + " to " + to);
        }
    }
}
