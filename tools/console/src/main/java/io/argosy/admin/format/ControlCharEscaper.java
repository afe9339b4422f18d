package io.argosy.admin.format;

import java.io.FilterWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.Locale;

/**
 * Escapes control characters, such as ESC as {@code \}{@code u001b}, so that message content cannot control the
 * reader's terminal. Inside JSON, the escape denotes the same character.
 */
public final class ControlCharEscaper extends FilterWriter {

    private ControlCharEscaper(Writer out) {
        super(out);
    }

    /**
     * Returns a writer that escapes control characters before they reach the terminal. Line feeds and tabs pass
     * unchanged, because the output's layout needs them.
     */
    public static PrintWriter escaping(PrintWriter out) {
        return new PrintWriter(new ControlCharEscaper(out));
    }

    /** Escapes all control characters, including line breaks and tabs, so that the text stays on one line. */
    public static String shown(String text) {
        if (text.chars().noneMatch(Character::isISOControl)) {
            return text;
        }
        StringBuilder shown = new StringBuilder(text.length() + 16);
        for (int i = 0; i < text.length(); i++) {
            shown.append(shown(text.charAt(i)));
        }
        return shown.toString();
    }

    private static String shown(char one) {
        return switch (one) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default ->
                Character.isISOControl(one) ? String.format(Locale.ROOT, "\\u%04x", (int) one) : String.valueOf(one);
        };
    }

    @Override
    public void write(int one) throws IOException {
        if (one == '\n' || one == '\t') {
            out.write(one);
        } else {
            out.write(shown((char) one));
        }
    }

    @Override
    public void write(char[] text, int from, int count) throws IOException {
        for (int i = from; i < from + count; i++) {
            write(text[i]);
        }
    }

    @Override
    public void write(String text, int from, int count) throws IOException {
        for (int i = from; i < from + count; i++) {
            write(text.charAt(i));
        }
    }
}
