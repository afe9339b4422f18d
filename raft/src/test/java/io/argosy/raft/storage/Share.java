package io.argosy.raft.storage;

/** Selects the cases of a long loop that this run tests. The first seed chooses them, and the long run tests all. */
public final class Share {

    private static final boolean ALL = Boolean.getBoolean("argosy.long");
    private static final long TURN = Long.getLong("argosy.firstSeed", 1);

    private Share() {}

    /** Whether the case with this number is run, if one of so many is. */
    public static boolean takes(long number, int oneOf) {
        return ALL || Math.floorMod(number - TURN, oneOf) == 0;
    }
}
