package io.argosy.raft.core;

/**
 * An inclusive range of entries that are corrupt or missing on the local disk.
 *
 * @param termsKnown whether the terms of these entries are known, so that a peer's copy can be verified as the same
 *     entry
 * @param possiblyTorn whether the entries may be a torn write that never became durable. If false, they were durable once,
 *     so this replica may have acknowledged them
 */
public record LostEntryRange(long from, long to, boolean termsKnown, boolean possiblyTorn) {
    public LostEntryRange {
        if (from < 1 || to < from) {
            throw new IllegalArgumentException("indexes " + from + " to " + to);
        }
    }
}
