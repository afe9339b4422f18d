package io.argosy.raft.core;

import java.util.Arrays;

/** Computes the highest value, such as a match index, that a majority of voters has reached. */
final class QuorumIndexCalculator {

    private final long[] voterValues;

    QuorumIndexCalculator(int voters) {
        this.voterValues = new long[voters];
    }

    int majority() {
        return voterValues.length / 2 + 1;
    }

    /** Returns the array that the caller fills with one value per voter, in any order. */
    long[] voterValuesToFill() {
        return voterValues;
    }

    /** Returns the highest value that a majority of the voters has reached, based on the values in {@link #voterValuesToFill()}. */
    long quorumValue() {
        Arrays.sort(voterValues);
        return voterValues[voterValues.length - majority()];
    }
}
