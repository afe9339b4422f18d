package io.argosy.wire.route;

/**
 * A restore or a forced recovery starts a new history of a broker group, in which offsets are used again. It skips many Raft
 * terms, so that everyone who knows the term can tell the histories apart (docs/adr/0080).
 */
public final class HistoryTerms {

    /** The number of skipped terms. The lost history may have reached higher terms than the surviving data shows. */
    public static final long JUMP = 1 << 16;

    private HistoryTerms() {}

    /** Returns a number that rises with each new history, and otherwise only once in {@link #JUMP} elections. */
    public static long historyOf(long term) {
        return term / JUMP;
    }
}
