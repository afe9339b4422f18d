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
    public static PrintWriter escapingWriter(PrintWriter out) {
        return new PrintWriter(new ControlCharEscaper(out));
    }

    /** Escapes all control characters, including line breaks and tabs, so that the text stays on one line. */
    public static String escape(String text) {
        if (text.chars().noneMatch(Character::isISOControl)) {
            return text;
        }
        StringBuilder escaped = new StringBuilder(text.length() + 16);
        for (int i = 0; i < text.length(); i++) {
            escaped.append(escape(text.charAt(i)));
        }
        return escaped.toString();
    }

    private static String escape(char c) {
        return switch (c) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> Character.isISOControl(c) ? String.format(Locale.ROOT, "\\u%04x", (int) c) : String.valueOf(c);
        };
    }

    @Override
    public void write(int c) throws IOException {
        if (c == '\n' || c == '\t') {
            out.write(c);
        } else {
            out.write(escape((char) c));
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
