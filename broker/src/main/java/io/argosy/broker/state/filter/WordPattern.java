package io.argosy.broker.state.filter;

import java.util.List;

/**
 * The pattern of a MATCHES test, with the meaning of a binding key in a RabbitMQ topic exchange. Dots separate words,
 * {@code *} is exactly one word, and {@code #} is zero or more. A word may be empty, but the empty text has no words.
 */
record WordPattern(List<String> words) {

    private static final String ONE = "*";
    private static final String ANY = "#";

    /**
     * @param quotePosition the position of the pattern's opening quote in the condition
     * @throws IllegalFilterException if the pattern is empty, or has a wildcard inside a word
     */
    static WordPattern parse(String pattern, int quotePosition) {
        if (pattern.isEmpty()) {
            throw new IllegalFilterException(
                    "the pattern is empty: write '#' to match every message, at character " + quotePosition);
        }
        List<String> words = List.of(pattern.split("\\.", -1));
        int position = quotePosition + 1;
        for (String word : words) {
            if (word.length() > 1 && (word.contains(ONE) || word.contains(ANY))) {
                throw new IllegalFilterException("'" + word + "' has a wildcard inside a word: * and # must stand alone"
                        + " between dots, as in 'orders.*.eu', at character " + position);
            }
            position += word.replace("'", "''").length() + 1;
        }
        return new WordPattern(words);
    }

    /**
     * Takes at most pattern words times text words steps. After a mismatch, only the latest {@code #} takes one more
     * word, because it can also absorb every word that an earlier one could.
     */
    boolean matches(String text) {
        int next = 0;
        int start = text.isEmpty() ? 1 : 0;
        int nextAfterAny = -1;
        int startAfterAny = 0;
        while (start <= text.length()) {
            int end = endOfWord(text, start);
            if (isAny(next)) {
                nextAfterAny = ++next;
                startAfterAny = start;
            } else if (next < words.size() && wordMatches(words.get(next), text, start, end)) {
                next++;
                start = end + 1;
            } else if (nextAfterAny >= 0) {
                next = nextAfterAny;
                startAfterAny = endOfWord(text, startAfterAny) + 1;
                start = startAfterAny;
            } else {
                return false;
            }
        }
        while (isAny(next)) {
            next++;
        }
        return next == words.size();
    }

    private boolean isAny(int index) {
        return index < words.size() && words.get(index).equals(ANY);
    }

    private static boolean wordMatches(String word, String text, int start, int end) {
        return word.equals(ONE) || (word.length() == end - start && text.startsWith(word, start));
    }

    private static int endOfWord(String text, int start) {
        int dot = text.indexOf('.', start);
        return dot < 0 ? text.length() : dot;
    }
}
