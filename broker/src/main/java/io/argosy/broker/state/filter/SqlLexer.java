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
        INTEGER,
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
    private int position;

    private SqlLexer(String text) {
        this.text = text;
    }

    /** Returns all tokens of the expression. The last token has the kind END. */
    static List<Token> tokens(String condition) {
        SqlLexer lexer = new SqlLexer(condition);
        while (lexer.skipBlanks()) {
            lexer.readToken();
        }
        lexer.addToken(Kind.END, "", lexer.position);
        return lexer.tokens;
    }

    /** Skips whitespace and comments, and returns whether any input remains. */
    private boolean skipBlanks() {
        while (position < text.length()) {
            if (" \t\n\r\f".indexOf(text.charAt(position)) >= 0) {
                position++;
            } else if (text.startsWith("--", position)) {
                while (position < text.length() && text.charAt(position) != '\n' && text.charAt(position) != '\r') {
                    position++;
                }
            } else if (text.startsWith("/*", position)) {
                int end = text.indexOf("*/", position + 2);
                if (end < 0) {
                    throw syntaxError("unterminated comment: /* has no matching */", position);
                }
                position = end + 2;
            } else {
                return true;
            }
        }
        return false;
    }

    private void readToken() {
        char c = text.charAt(position);
        if (isWordStart(c)) {
            readWord();
        } else if (isDigit(c) || (c == '.' && position + 1 < text.length() && isDigit(text.charAt(position + 1)))) {
            readNumber();
        } else if (c == '\'') {
            readString();
        } else {
            readSymbol(c);
        }
    }

    private void readWord() {
        int start = position;
        while (position < text.length() && (isWordStart(text.charAt(position)) || isDigit(text.charAt(position)))) {
            position++;
        }
        String word = text.substring(start, position);
        String upper = word.toUpperCase(Locale.ROOT);
        if (KEYWORDS.contains(upper)) {
            addToken(Kind.KEYWORD, upper, start);
        } else {
            addToken(Kind.WORD, word, start);
        }
    }

    private void readNumber() {
        int start = position;
        boolean decimal = false;
        skipDigits();
        if (position < text.length() && text.charAt(position) == '.') {
            decimal = true;
            position++;
            skipDigits();
        }
        if (exponentFollows()) {
            decimal = true;
            position += 2;
            skipDigits();
        }
        String number = text.substring(start, position);
        if (!decimal && position < text.length() && (text.charAt(position) == 'l' || text.charAt(position) == 'L')) {
            position++;
        }
        if (position < text.length() && isWordStart(text.charAt(position))) {
            throw syntaxError("a number is followed by a letter", position);
        }
        addToken(decimal ? Kind.DECIMAL : Kind.INTEGER, number, start);
    }

    private void skipDigits() {
        while (position < text.length() && isDigit(text.charAt(position))) {
            position++;
        }
    }

    private boolean exponentFollows() {
        if (position + 1 >= text.length() || (text.charAt(position) != 'e' && text.charAt(position) != 'E')) {
            return false;
        }
        char next = text.charAt(position + 1);
        boolean signed = next == '+' || next == '-';
        return isDigit(next) || (signed && position + 2 < text.length() && isDigit(text.charAt(position + 2)));
    }

    private void readString() {
        int start = position++;
        StringBuilder value = new StringBuilder();
        while (position < text.length()) {
            char c = text.charAt(position++);
            if (c != '\'') {
                value.append(c);
            } else if (position < text.length() && text.charAt(position) == '\'') {
                value.append(c);
                position++;
            } else {
                addToken(Kind.TEXT, value.toString(), start);
                return;
            }
        }
        throw syntaxError("unterminated string: the closing ' is missing", start);
    }

    private void readSymbol(char c) {
        String two = position + 1 < text.length() ? text.substring(position, position + 2) : "";
        if (two.equals("<>") || two.equals(">=") || two.equals("<=")) {
            addToken(Kind.SYMBOL, two, position);
            position += 2;
        } else if ("=<>(),+-".indexOf(c) >= 0) {
            addToken(Kind.SYMBOL, String.valueOf(c), position);
            position++;
        } else if (c == '"') {
            throw syntaxError("strings must be in single quotes, not double quotes", position);
        } else {
            throw syntaxError(
                    "unexpected character '" + Character.toString(text.codePointAt(position)) + "'", position);
        }
    }

    private void addToken(Kind kind, String value, int position) {
        tokens.add(new Token(kind, value, position + 1));
    }

    private static IllegalFilterException syntaxError(String what, int position) {
        return new IllegalFilterException(what + ", at character " + (position + 1));
    }

    private static boolean isWordStart(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$';
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }
}
