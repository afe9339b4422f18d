package io.argosy.wire.name;

import java.util.regex.Pattern;

/**
 * Shell-quotes names for the commands that error messages suggest. Valid names can contain special characters and start with
 * {@code -}.
 */
public final class ShellQuoting {

    private static final Pattern SHELL_SAFE = Pattern.compile("[\\w@%+=:,./-]+");

    /** Matches text that needs no escaping inside double quotes, which all shells support. */
    private static final Pattern QUOTABLE = Pattern.compile("[^\"$`\\\\!]*");

    private ShellQuoting() {}

    public static String quote(String text) {
        if (SHELL_SAFE.matcher(text).matches()) {
            return text;
        }
        return QUOTABLE.matcher(text).matches() ? '"' + text + '"' : "'" + text.replace("'", "'\\''") + "'";
    }

    /** Puts a command into single quotes for use in a sentence, unless its arguments contain single quotes. */
    public static String inSentence(String command) {
        return command.contains("'") ? command : "'" + command + "'";
    }

    /** Quotes the last argument of a command, and puts {@code --} before a name that looks like an option. */
    public static String quoteLastArgument(String name) {
        return (name.startsWith("-") ? "-- " : "") + quote(name);
    }
}
