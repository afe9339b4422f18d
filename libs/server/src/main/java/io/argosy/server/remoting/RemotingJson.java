package io.argosy.server.remoting;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A JSON object that a remoting client sent. A member that is missing or has another type reads as empty, because
 * clients of different languages and versions omit different members.
 *
 * @param members strings, {@link Number}s, {@link Boolean}s, lists and objects
 */
public record RemotingJson(Map<String, Object> members) {

    private static final int DEPTH_MAX = 16;

    public static final RemotingJson EMPTY = new RemotingJson(Map.of());

    /**
     * Parses a JSON object.
     *
     * @throws IllegalArgumentException if the text is not a JSON object
     */
    public static RemotingJson parse(String text) {
        Reader reader = new Reader(text);
        Object value = reader.readValue(0);
        reader.expectEnd();
        if (value instanceof RemotingJson object) {
            return object;
        }
        throw new IllegalArgumentException("not a JSON object");
    }

    public Optional<String> text(String name) {
        Object value = members.get(name);
        return value == null || value instanceof RemotingJson || value instanceof List
                ? Optional.empty()
                : Optional.of(value.toString());
    }

    public long getLong(String name) {
        return members.get(name) instanceof Number number ? number.longValue() : 0;
    }

    public boolean getBoolean(String name) {
        return Boolean.TRUE.equals(members.get(name));
    }

    public RemotingJson getObject(String name) {
        return members.get(name) instanceof RemotingJson object ? object : EMPTY;
    }

    public List<RemotingJson> getObjectList(String name) {
        List<RemotingJson> objects = new ArrayList<>();
        if (members.get(name) instanceof List<?> values) {
            for (Object value : values) {
                if (value instanceof RemotingJson object) {
                    objects.add(object);
                }
            }
        }
        return objects;
    }

    /** Returns all string, number and boolean members as strings. */
    public Map<String, String> toStringMap() {
        Map<String, String> texts = new LinkedHashMap<>();
        members.keySet().forEach(name -> text(name).ifPresent(text -> texts.put(name, text)));
        return texts;
    }

    static StringBuilder appendQuoted(StringBuilder out, String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"', '\\' -> out.append('\\').append(c);
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                default -> {
                    if (c < ' ' || c == '\u2028' || c == '\u2029') {
                        out.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
                    } else {
                        out.append(c);
                    }
                }
            }
        }
        return out.append('"');
    }

    public static String quoted(String text) {
        return appendQuoted(new StringBuilder(text.length() + 2), text).toString();
    }

    public static String formatStringArray(Collection<String> texts) {
        return '[' + join(texts, RemotingJson::quoted) + ']';
    }

    /** Encodes the elements of an array or the members of an object, and separates them with commas. */
    public static <T> String join(Collection<T> items, Function<T, String> encoder) {
        return items.stream().map(encoder).collect(Collectors.joining(","));
    }

    private static final class Reader {

        /** The parsed value of JSON's null. It is an empty list, which all accessors treat like a missing member. */
        private static final Object JSON_NULL = List.of();

        private final String text;
        private int position;

        Reader(String text) {
            this.text = text;
        }

        Object readValue(int depth) {
            if (depth > DEPTH_MAX) {
                throw syntaxError("is nested too deeply");
            }
            return switch (peek()) {
                case '{' -> readObject(depth);
                case '[' -> readArray(depth);
                case '"' -> readString();
                case 't' -> readLiteral("true", true);
                case 'f' -> readLiteral("false", false);
                case 'n' -> readLiteral("null", JSON_NULL);
                default -> readNumber();
            };
        }

        void expectEnd() {
            skipWhitespace();
            if (position < text.length()) {
                throw syntaxError("has extra text after its end");
            }
        }

        private RemotingJson readObject(int depth) {
            Map<String, Object> members = new LinkedHashMap<>();
            position++;
            while (peek() != '}') {
                if (!members.isEmpty()) {
                    expect(',');
                }
                // RocketMQ clients send nonstandard JSON, in which a key may also be an unquoted number or an object
                // that names a queue.
                String name =
                        (peek() == '"' ? readString() : peek() == '{' ? readValue(depth + 1) : readNumber()).toString();
                expect(':');
                members.put(name, readValue(depth + 1));
            }
            position++;
            return new RemotingJson(members);
        }

        private List<Object> readArray(int depth) {
            List<Object> values = new ArrayList<>();
            position++;
            while (peek() != ']') {
                if (!values.isEmpty()) {
                    expect(',');
                }
                values.add(readValue(depth + 1));
            }
            position++;
            return values;
        }

        private String readString() {
            expect('"');
            int end = position;
            while (end < text.length() && text.charAt(end) != '"' && text.charAt(end) != '\\') {
                end++;
            }
            StringBuilder out = new StringBuilder(text.substring(position, end));
            position = end;
            while (next() != '"') {
                char c = text.charAt(position - 1);
                out.append(c == '\\' ? readEscape() : c);
            }
            return out.toString();
        }

        private char readEscape() {
            char c = next();
            return switch (c) {
                case 'n' -> '\n';
                case 'r' -> '\r';
                case 't' -> '\t';
                case 'b' -> '\b';
                case 'f' -> '\f';
                case 'u' -> {
                    if (position + 4 > text.length()) {
                        throw syntaxError("ends early");
                    }
                    position += 4;
                    yield (char) Integer.parseInt(text.substring(position - 4, position), 16);
                }
                default -> c;
            };
        }

        private Number readNumber() {
            int begin = position;
            while (position < text.length() && "+-.eE0123456789".indexOf(text.charAt(position)) >= 0) {
                position++;
            }
            String digits = text.substring(begin, position);
            if (digits.isEmpty()) {
                throw syntaxError("has an unexpected character");
            }
            return digits.matches("-?\\d{1,18}")
                    ? (Number) Long.parseLong(digits)
                    : (Number) Double.parseDouble(digits);
        }

        private Object readLiteral(String word, Object value) {
            if (!text.startsWith(word, position)) {
                throw syntaxError("has an unexpected word");
            }
            position += word.length();
            return value;
        }

        private void skipWhitespace() {
            while (position < text.length() && text.charAt(position) <= ' ') {
                position++;
            }
        }

        private char peek() {
            skipWhitespace();
            if (position >= text.length()) {
                throw syntaxError("ends early");
            }
            return text.charAt(position);
        }

        private char next() {
            if (position >= text.length()) {
                throw syntaxError("ends early");
            }
            return text.charAt(position++);
        }

        private void expect(char wanted) {
            if (peek() != wanted) {
                throw syntaxError("lacks a '" + wanted + "'");
            }
            position++;
        }

        private IllegalArgumentException syntaxError(String what) {
            return new IllegalArgumentException("JSON " + what + " at character " + position);
        }
    }
}
