package io.argosy.archive;

/** Selects the cases of a long loop that this run tests. The first seed chooses them, and the long run tests all. */
final class CaseSampler {

    private CaseSampler() {}

    static boolean includes(long number, int oneOf) {
        return Boolean.getBoolean("argosy.long")
                || Math.floorMod(number - Long.getLong("argosy.firstSeed", 1), oneOf) == 0;
    }
}
