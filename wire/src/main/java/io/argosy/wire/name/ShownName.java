package io.argosy.wire.name;

import java.util.regex.Pattern;

/**
 * Shell-quotes names for the commands that error messages suggest. Valid names can contain {@code |} and start with
 * {@code -}.
 */
public final class ShownName {

    private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");

    /** Matches text that needs no escaping inside double quotes, which all shells support. */
    private static final Pattern QUOTABLE = Pattern.compile("[^\"$`\\\\!]*");

    private ShownName() {}

    public static String word(String text) {
        if (PLAIN.matcher(text).matches()) {
            return text;
        }
        return QUOTABLE.matcher(text).matches() ? '"' + text + '"' : "'" + text.replace("'", "'\\''") + "'";
    }

    /** Quotes the last argument of a command, and puts {@code --} before a name that looks like an option. */
    public static String last(String name) {
        return (name.startsWith("-") ? "-- " : "") + word(name);
    }
}
