package io.argosy.client.internal;

import java.util.random.RandomGenerator;

/** Computes capped exponential backoff. Half of each delay is random, so that clients do not retry in lockstep. */
final class Backoff {

    static final long FIRST_MILLIS = 10;
    static final long LAST_MILLIS = 200;

    private Backoff() {}

    /** Returns the delay in milliseconds before a retry. The first retry is round 0. */
    static long millis(int round, RandomGenerator random) {
        long full = Math.min(LAST_MILLIS, FIRST_MILLIS << Math.min(round, 10));
        return full / 2 + random.nextLong(full / 2 + 1);
    }
}
