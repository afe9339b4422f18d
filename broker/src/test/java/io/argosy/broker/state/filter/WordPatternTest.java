package io.argosy.broker.state.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WordPatternTest {

    private static boolean holds(String condition, @Nullable String value) {
        return MessageFilter.isTrueFor(SqlParser.parse(condition), name -> Optional.ofNullable(value));
    }

    @ParameterizedTest
    @CsvSource({
        "a.*.c, a.b.c, true", "a.*.c, a.b.x.c, false", "a.*.c, a..c, true", "a.*, a.b.c, false", "a.*, a, false",
        "a.*, a., true", "a.#, a, true", "a.#, ab, false", "a.*.c.#, a.b.c, true", "a.#.b, a.b, true",
        "a.#.b, ab, false", "a, A, false", "a.1, a.12, false", "a.b, a.*, false", "a+, aa, false",
        "'#', , true", "'#.#', , true", "*, , false", "*, '', false", "订单.*, 订单.华东, true"
    })
    void patternMatchesAsInATopicExchange(String pattern, @Nullable String tag, boolean expected) {
        assertThat(holds("TAGS MATCHES '" + pattern + "'", tag)).isEqualTo(expected);
        assertThat(holds("TAGS not matches '" + pattern + "'", tag)).isEqualTo(!expected);
    }

    @Test
    void resultEqualsThatOfANaiveMatcher() {
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            List<String> pattern = randomWords(random, "a", "ab", "", "*", "#", "#");
            List<String> words = randomWords(random, "a", "a", "ab", "", "#");
            String text = String.join(".", words);

            assertThat(new WordPattern(pattern).matches(text))
                    .as("%s and '%s'", pattern, text)
                    .isEqualTo(matchesNaively(pattern, text.isEmpty() ? List.of() : words));
        }
    }

    private static List<String> randomWords(Random random, String... choices) {
        return random.ints(random.nextInt(1, 7), 0, choices.length)
                .mapToObj(i -> choices[i])
                .toList();
    }

    private static boolean matchesNaively(List<String> pattern, List<String> words) {
        if (pattern.isEmpty()) {
            return words.isEmpty();
        }
        if (pattern.get(0).equals("#")) {
            return matchesNaively(rest(pattern), words) || (!words.isEmpty() && matchesNaively(pattern, rest(words)));
        }
        return !words.isEmpty()
                && List.of("*", words.get(0)).contains(pattern.get(0))
                && matchesNaively(rest(pattern), rest(words));
    }

    private static List<String> rest(List<String> words) {
        return words.subList(1, words.size());
    }

    @Test
    void manyWildcardsDoNotTakeExponentialTime() {
        assertThat(holds("TAGS MATCHES '" + "#.a.".repeat(120) + "b'", "a.".repeat(10_000)))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "TAGS MATCHES '', the pattern is empty, 14",
                "TAGS MATCHES 'ord*', 'ord*' has a wildcard inside a word, 15",
                "TAGS MATCHES 'it''s.##', '##' has a wildcard inside a word, 21",
                "TAGS MATCHES a, expected a string, 14",
                "'a' MATCHES 'a', must follow a property name, 13",
                "TAGS 'MATCHES' 'a', expected AND, 6"
            })
    void invalidPatternIsRejectedWithItsPosition(String condition, String cause, int position) {
        assertThatThrownBy(() -> MessageFilter.ofSql(condition))
                .isInstanceOf(IllegalFilterException.class)
                .hasMessageContaining(cause)
                .hasMessageEndingWith("at character " + position);
    }

    @Test
    void wordsCountTowardTheSizeLimit() {
        assertThatThrownBy(() -> MessageFilter.ofSql("TAGS MATCHES '" + "a.".repeat(SqlParser.NODES_MAX) + "'"))
                .hasMessageContaining("more than 256 parts");
    }

    @Test
    void propertyMayBeNamedMatches() {
        assertThat(holds("matches = 'a' AND NOT matches AND matches MATCHES '*'", "a"))
                .isTrue();
        assertThat(MessageFilter.ofSql("matches = 'x MATCHES ''a'''").hasPattern())
                .isFalse();
        assertThat(MessageFilter.ofSql("a = 1 OR NOT (b NOT MATCHES 'a')").hasPattern())
                .isTrue();
    }
}
