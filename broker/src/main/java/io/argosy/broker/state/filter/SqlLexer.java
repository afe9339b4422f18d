package io.argosy.broker.state.filter;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Splits a SQL92 filter expression into tokens. Positions start at 1, because they appear in error messages. */
final class SqlLexer {

    enum Kind {
        WORD,
        /** A reserved word, whose token text is upper case. */
        KEYWORD,
        TEXT,
        WHOLE,
        DECIMAL,
        SYMBOL,
        END
    }

    record Token(Kind kind, String text, int position) {
        boolean is(String keywordOrSymbol) {
            return (kind == Kind.KEYWORD || kind == Kind.SYMBOL) && text.equals(keywordOrSymbol);
        }
    }

    private static final Set<String> KEYWORDS = Set.of(
            "NOT", "AND", "OR", "BETWEEN", "IN", "TRUE", "FALSE", "NULL", "IS", "CONTAINS", "STARTSWITH", "ENDSWITH");

    private final String text;
    private final List<Token> tokens = new ArrayList<>();
    private int at;

    private SqlLexer(String text) {
        this.text = text;
    }

    /** Returns all tokens of the expression. The last token has the kind END. */
    static List<Token> tokens(String condition) {
        SqlLexer lexer = new SqlLexer(condition);
        while (lexer.skipBlanks()) {
            lexer.next();
        }
        lexer.add(Kind.END, "", lexer.at);
        return lexer.tokens;
    }

    /** Skips whitespace and comments, and returns whether any input remains. */
    private boolean skipBlanks() {
        while (at < text.length()) {
            if (" \t\n\r\f".indexOf(text.charAt(at)) >= 0) {
                at++;
            } else if (text.startsWith("--", at)) {
                while (at < text.length() && text.charAt(at) != '\n' && text.charAt(at) != '\r') {
                    at++;
                }
            } else if (text.startsWith("/*", at)) {
                int end = text.indexOf("*/", at + 2);
                if (end < 0) {
                    throw illegal("unterminated comment: /* has no matching */", at);
                }
                at = end + 2;
            } else {
                return true;
            }
        }
        return false;
    }

    private void next() {
        char c = text.charAt(at);
        if (isWordStart(c)) {
            word();
        } else if (isDigit(c) || (c == '.' && at + 1 < text.length() && isDigit(text.charAt(at + 1)))) {
            number();
        } else if (c == '\'') {
            quoted();
        } else {
            symbol(c);
        }
    }

    private void word() {
        int start = at;
        while (at < text.length() && (isWordStart(text.charAt(at)) || isDigit(text.charAt(at)))) {
            at++;
        }
        String word = text.substring(start, at);
        String upper = word.toUpperCase(Locale.ROOT);
        if (KEYWORDS.contains(upper)) {
            add(Kind.KEYWORD, upper, start);
        } else {
            add(Kind.WORD, word, start);
        }
    }

    private void number() {
        int start = at;
        boolean decimal = false;
        digits();
        if (at < text.length() && text.charAt(at) == '.') {
            decimal = true;
            at++;
            digits();
        }
        if (exponentFollows()) {
            decimal = true;
            at += 2;
            digits();
        }
        String number = text.substring(start, at);
        if (!decimal && at < text.length() && (text.charAt(at) == 'l' || text.charAt(at) == 'L')) {
            at++;
        }
        if (at < text.length() && isWordStart(text.charAt(at))) {
            throw illegal("a number is followed by a letter", at);
        }
        add(decimal ? Kind.DECIMAL : Kind.WHOLE, number, start);
    }

    private void digits() {
        while (at < text.length() && isDigit(text.charAt(at))) {
            at++;
        }
    }

    private boolean exponentFollows() {
        if (at + 1 >= text.length() || (text.charAt(at) != 'e' && text.charAt(at) != 'E')) {
            return false;
        }
        char next = text.charAt(at + 1);
        boolean signed = next == '+' || next == '-';
        return isDigit(next) || (signed && at + 2 < text.length() && isDigit(text.charAt(at + 2)));
    }

    private void quoted() {
        int start = at++;
        StringBuilder value = new StringBuilder();
        while (at < text.length()) {
            char c = text.charAt(at++);
            if (c != '\'') {
                value.append(c);
            } else if (at < text.length() && text.charAt(at) == '\'') {
                value.append(c);
                at++;
            } else {
                add(Kind.TEXT, value.toString(), start);
                return;
            }
        }
        throw illegal("unterminated string: the closing ' is missing", start);
    }

    private void symbol(char c) {
        String two = at + 1 < text.length() ? text.substring(at, at + 2) : "";
        if (two.equals("<>") || two.equals(">=") || two.equals("<=")) {
            add(Kind.SYMBOL, two, at);
            at += 2;
        } else if ("=<>(),+-".indexOf(c) >= 0) {
            add(Kind.SYMBOL, String.valueOf(c), at);
            at++;
        } else if (c == '"') {
            throw illegal("strings must be in single quotes, not double quotes", at);
        } else {
            throw illegal("unexpected character '" + Character.toString(text.codePointAt(at)) + "'", at);
        }
    }

    private void add(Kind kind, String value, int position) {
        tokens.add(new Token(kind, value, position + 1));
    }

    private static IllegalFilterException illegal(String what, int position) {
        return new IllegalFilterException(what + ", at character " + (position + 1));
    }

    private static boolean isWordStart(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$';
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }
}
