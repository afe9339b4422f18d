package io.argosy.raft.core;

/** The term and index of a log's last entry, by which elections compare logs (Raft paper, section 5.4.1). */
public record LogEnd(long term, long index) {

    /** The end of a log that has never had an entry. */
    public static final LogEnd NONE = new LogEnd(0, 0);

    /**
     * Returns whether the log's true last index is unknown. This happens after a power loss with asynchronous flush,
     * which can lose any number of acknowledged entries of this term. The replica then votes only for candidates that
     * have an entry of a later term.
     */
    public boolean isUnknown() {
        return index == Long.MAX_VALUE;
    }

    boolean isBehind(LogEnd other) {
        return term < other.term || (term == other.term && index < other.index);
    }

    LogEnd max(LogEnd other) {
        return isBehind(other) ? other : this;
    }
}
