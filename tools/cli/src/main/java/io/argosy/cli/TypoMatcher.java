package io.argosy.cli;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the known word that is closest to a mistyped word, by edit distance. */
final class TypoMatcher {

    private TypoMatcher() {}

    /** Returns the closest known word, or empty if none is within one edit per three letters. */
    static Optional<String> closestMatch(String typed, Collection<String> known) {
        return known.stream()
                .filter(word ->
                        editDistance(typed, word) <= Math.max(1, Math.min(letterCount(typed), letterCount(word)) / 3))
                .min(Comparator.<String>comparingInt(word -> editDistance(typed, word))
                        .thenComparing(word -> word));
    }

    private static int letterCount(String word) {
        return (int) word.chars().filter(each -> each != '-').count();
    }

    /** Returns the Damerau-Levenshtein distance (optimal string alignment variant). */
    private static int editDistance(String one, String other) {
        int[][] cost = new int[one.length() + 1][other.length() + 1];
        for (int i = 0; i <= one.length(); i++) {
            for (int j = 0; j <= other.length(); j++) {
                if (i == 0 || j == 0) {
                    cost[i][j] = i + j;
                    continue;
                }
                int changed = one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1;
                cost[i][j] = Math.min(Math.min(cost[i - 1][j], cost[i][j - 1]) + 1, cost[i - 1][j - 1] + changed);
                boolean exchanged = i > 1
                        && j > 1
                        && one.charAt(i - 1) == other.charAt(j - 2)
                        && one.charAt(i - 2) == other.charAt(j - 1);
                if (exchanged) {
                    cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
                }
            }
        }
        return cost[one.length()][other.length()];
    }
}
