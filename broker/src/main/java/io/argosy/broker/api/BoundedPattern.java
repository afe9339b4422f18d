package io.argosy.broker.api;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;

/** A client's regular expression. It has RE2's syntax, as in Kafka, and is matched in linear time. */
public final class BoundedPattern {

    /** RE2/J expands repetitions without a limit of its own, and recurses over the result. */
    private static final int PATTERN_CHARS_MAX = 1024;

    private static final int EXPANDED_CHARS_MAX = 100_000;
    private static final int INSTRUCTIONS_MAX = 2000;

    /** Only a repetition after a group, or after an empty quotation, can contain another one. */
    private static final java.util.regex.Pattern REPETITION =
            java.util.regex.Pattern.compile("(?<=([)E])|.)\\{(?:\\d*,)?(\\d+),?}", java.util.regex.Pattern.DOTALL);

    /** RE2/J never finishes folding the case of U+1C80 to U+1C88, which a range up to a higher character includes. */
    private static final java.util.regex.Pattern ENDLESS_FOLDING =
            java.util.regex.Pattern.compile("(?s)\\(\\?[a-zA-Z]*i.*(?:[^\\x00-\\x{1c7f}]|\\\\x\\{)");

    private final Pattern pattern;

    private BoundedPattern(Pattern pattern) {
        this.pattern = pattern;
    }

    /** @throws BrokerError if the pattern is invalid or too large */
    public static BoundedPattern compile(String regex) {
        try {
            boolean fits = regex.length() <= PATTERN_CHARS_MAX && expandedCharsOf(regex) <= EXPANDED_CHARS_MAX;
            if (fits && ENDLESS_FOLDING.matcher(regex).find()) {
                throw new BrokerError(
                        ErrorCode.BAD_REQUEST,
                        "the flag i cannot precede \\x{...} or a character from U+1C80 on; remove the flag");
            }
            Pattern compiled = fits ? Pattern.compile(regex) : null;
            if (compiled == null || compiled.programSize() > INSTRUCTIONS_MAX) {
                throw new BrokerError(ErrorCode.BAD_REQUEST, "the pattern is too large; shorten it or its repetitions");
            }
            return new BoundedPattern(compiled);
        } catch (PatternSyntaxException e) {
            throw new BrokerError(ErrorCode.BAD_REQUEST, "the pattern is invalid: " + e.getDescription());
        }
    }

    /** Returns an upper bound. */
    private static double expandedCharsOf(String regex) {
        double outer = 1;
        double inner = 1;
        for (var repetition = REPETITION.matcher(regex); repetition.find(); ) {
            double count = 1 + Double.parseDouble(repetition.group(2));
            if (repetition.group(1) == null) {
                inner = Math.max(inner, count);
            } else {
                outer *= count;
            }
        }
        return outer * inner * regex.length();
    }

    /** Returns whether the whole text matches. */
    public boolean matches(String text) {
        return pattern.matches(text);
    }

    /** Returns the most steps that {@link #matches} can take for the text. */
    public long stepsMax(String text) {
        return (long) pattern.programSize() * text.length();
    }
}
