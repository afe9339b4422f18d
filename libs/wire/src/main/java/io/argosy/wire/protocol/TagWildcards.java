package io.argosy.wire.protocol;

import java.util.Arrays;
import java.util.Optional;

/** Finds tags that were probably meant as patterns. They only deserve a warning, because such tags are valid. */
public final class TagWildcards {

    private TagWildcards() {}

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
