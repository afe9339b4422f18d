package io.argosy.raft.storage;

/** The part of a long loop that this run takes: another one with each commit, and all of it in a long run. */
final class Share {

    private static final boolean ALL = Boolean.getBoolean("argosy.long");
    private static final long TURN = Long.getLong("argosy.firstSeed", 1);

    private Share() {}

    /** Whether the case with this number is run, if one of so many is. */
    static boolean takes(long number, int oneOf) {
        return ALL || Math.floorMod(number - TURN, oneOf) == 0;
    }
}
