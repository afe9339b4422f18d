package io.argosy.wire.protocol;

import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds tags that were probably meant as patterns. They only deserve a warning, because such tags are valid. */
public final class TagWildcards {

    private static final Pattern WILDCARD_INSIDE_WORD = Pattern.compile("[^.][*#]|[*#][^.]");

    private TagWildcards() {}

    /** Returns whether each wildcard is a whole word between dots, as a pattern requires. */
    public static boolean isPattern(String text) {
        return !text.isEmpty() && !WILDCARD_INSIDE_WORD.matcher(text).find();
    }

    /** Returns the SQL filter to suggest instead of the tag. It has a placeholder if the tag is not a valid pattern. */
    public static String suggestedFilter(String tag) {
        return "TAGS MATCHES '" + (isPattern(tag) ? tag.replace("'", "''") : "WORD.*") + "'";
    }

    /** Returns the first tag of an expression such as {@code a || b.*} in which a wildcard character is taken literally. */
    public static Optional<String> firstIn(String expression) {
        return expression.strip().equals("*")
                ? Optional.empty()
                : Arrays.stream(expression.split("\\|\\|", -1))
                        .map(String::strip)
                        .filter(tag -> tag.contains("*") || tag.contains("#"))
                        .findFirst();
    }
}
