package io.argosy.raft.storage;

import io.argosy.wire.testing.LongRun;

/** Selects the cases of a long loop that this run tests. The first seed chooses them, and the long run tests all. */
public final class CaseSampler {

    private static final long SEED = Long.getLong("argosy.firstSeed", 1);

    private CaseSampler() {}

    /** Whether the case with this number is run, if one of so many is. */
    public static boolean includes(long number, int oneOf) {
        return LongRun.ENABLED || Math.floorMod(number - SEED, oneOf) == 0;
    }
}
