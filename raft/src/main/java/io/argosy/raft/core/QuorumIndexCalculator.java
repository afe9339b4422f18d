package io.argosy.raft.core;

import java.util.Arrays;

/** Computes the highest value, such as a match index, that a majority of voters has reached. */
final class QuorumIndexCalculator {

    private final long[] scratch;

    QuorumIndexCalculator(int voters) {
        this.scratch = new long[voters];
    }

    int majority() {
        return scratch.length / 2 + 1;
    }

    /** Returns the array that the caller fills with one value per voter, in any order. */
    long[] slots() {
        return scratch;
    }

    /** Returns the highest value that a majority of the voters has reached, based on the values in {@link #slots()}. */
    long quorumValue() {
        Arrays.sort(scratch);
        return scratch[scratch.length - majority()];
    }
}
