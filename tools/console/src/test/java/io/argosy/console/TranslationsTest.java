package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each text in the console's scripts has a Chinese translation with the same placeholders. */
final class TranslationsTest {

    private static final Path PAGES_DIRECTORY = Path.of("src/main/resources/io/argosy/console/web");

    /** Ends before the English text, which the Chinese one follows. */
    private static final Pattern TRANSLATION_PAIR =
            Pattern.compile("(?:\\b(?:L|say)\\(|\\bnone\\(a, |\\ben: )(?=['`])");

    /** Such as {@code {n}}, and the {@code g.attempts} of a template. */
    private static final Pattern PLACEHOLDER = Pattern.compile("(?<!\\$)\\{\\w+}|(?<=\\$\\{|\\()[a-z][\\w.]*+(?![(=])");

    @Test
    void everyTextHasATranslationWithTheSamePlaceholders() throws IOException {
        List<String> faults = new ArrayList<>();
        long pairs = 0;
        try (Stream<Path> files = Files.list(PAGES_DIRECTORY)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".js")).toList()) {
                String script = Files.readString(file);
                faults.addAll(translationErrors(script));
                pairs += TRANSLATION_PAIR.matcher(script).results().count();
            }
        }

        assertThat(faults).isEmpty();
        assertThat(pairs).isGreaterThan(400);
    }

    @Test
    void missingTranslationsAreDetected() {
        assertThat(List.of(
                        "L('Send it')",
                        "L('Send it', 'Send it')",
                        "{ en: 'Topic', wide: true }",
                        "L(`${n(count)} letters`, `死信`)",
                        "say('{g} forgets {t}', '{g} 忘记', { g, t: topic })",
                        "say('{g} forgets', '{g} 忘记 {t}', { g })"))
                .allSatisfy(script ->
                        assertThat(translationErrors(script)).as(script).hasSize(1));
        assertThat(translationErrors("say('{n} {are} late', '{n} 个落后', { n, are: one(n, 'is', 'are') })"))
                .isEmpty();
    }

    private static List<String> translationErrors(String script) {
        List<String> faults = new ArrayList<>();
        TRANSLATION_PAIR.matcher(script).results().forEach(found -> {
            List<String> arguments = parseCallArguments(script, found.end());
            String english = arguments.get(0);
            String chinese = arguments.size() > 1 ? arguments.get(1) : "";
            String parts = arguments.size() > 2 ? arguments.get(2) : "";
            Set<String> wanted = placeholders(english);
            // Chinese has no plural.
            wanted.removeIf(place -> parts.contains(" " + place.replaceAll("[{}]", "") + ": one("));
            boolean hasWords = english.replaceAll("\\$?\\{[^}]*}", "").matches("(?s).*[A-Za-z]{3}.*");
            if (hasWords && !chinese.matches("(?s).*\\p{IsHan}.*")) {
                faults.add(english + " has no Chinese");
            } else if (!placeholders(chinese).equals(wanted)) {
                faults.add(english + " has " + wanted + ", and its Chinese " + placeholders(chinese));
            }
        });
        return faults;
    }

    private static Set<String> placeholders(String text) {
        Set<String> placeholders = new TreeSet<>();
        PLACEHOLDER.matcher(text).results().forEach(place -> placeholders.add(place.group()));
        if (!text.contains("${")) {
            placeholders.removeIf(place -> !place.startsWith("{")); // Parentheses in plain text are not calls.
        }
        placeholders.removeAll(Set.of("en", "zh")); // Themselves a pair.
        return placeholders;
    }

    /** Up to the bracket that closes their list. */
    private static List<String> parseCallArguments(String script, int from) {
        List<String> arguments = new ArrayList<>();
        int at = from;
        do {
            int end = endOfExpression(script, at, ",)}");
            arguments.add(script.substring(at, end));
            at = end + 1;
        } while (script.charAt(at - 1) == ',');
        return arguments;
    }

    /** The first of these characters that is not within brackets or quotes. */
    private static int endOfExpression(String script, int from, String ends) {
        int at = from;
        while (ends.indexOf(script.charAt(at)) < 0) {
            char first = script.charAt(at);
            int bracket = "([{".indexOf(first);
            if (bracket >= 0) {
                at = endOfExpression(script, at + 1, ")]}".substring(bracket, bracket + 1));
            } else if ("'\"`".indexOf(first) >= 0) {
                at = endOfStringLiteral(script, at + 1, first);
            }
            at++;
        }
        return at;
    }

    private static int endOfStringLiteral(String script, int from, char quote) {
        int at = from;
        while (script.charAt(at) != quote) {
            if (quote == '`' && script.startsWith("${", at)) {
                at = endOfExpression(script, at + 2, "}");
            }
            at += script.charAt(at) == '\\' ? 2 : 1;
        }
        return at;
    }
}
