package io.argosy.server.config;

import java.math.BigDecimal;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Parses, validates and formats one type of configuration value. Lists are comma-separated, and maps are lists of
 * {@code key=value}. A YAML file may use native lists and maps instead.
 *
 * @param allowedValuesDescription a human-readable description of the allowed values, such as {@code 10ms to 10s}
 * @param reader parses a value, or throws an IllegalArgumentException that says what is wrong
 * @param writer formats a value so that {@code reader} accepts it
 */
public record ConfigValueType<T>(
        String name, String allowedValuesDescription, Function<String, T> reader, Function<T, String> writer) {

    private static final Pattern NUMBER_AND_UNIT = Pattern.compile("([0-9]+(?:\\.[0-9]+)?)\\s*([a-zA-Z]*)");
    private static final Map<String, Long> NANOS_BY_UNIT = sortUnitsBySize(Map.of(
            "us",
            1_000L,
            "ms",
            1_000_000L,
            "s",
            1_000_000_000L,
            "m",
            60_000_000_000L,
            "h",
            3_600_000_000_000L,
            "d",
            86_400_000_000_000L));
    private static final Map<String, Long> BYTES_BY_UNIT =
            sortUnitsBySize(Map.of("B", 1L, "KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30, "TiB", 1L << 40));

    /**
     * Returns a type for durations such as {@code 50ms}, {@code 1.5s} or {@code 72h}. The units are us, ms, s, m, h and
     * d.
     */
    public static ConfigValueType<Duration> duration(Duration min, Duration max) {
        return boundedType("duration", min, max, ConfigValueType::readDuration, ConfigValueType::writeDuration);
    }

    /** Returns a type for sizes such as {@code 64MiB}. The units are B, KiB, MiB, GiB and TiB. */
    public static ConfigValueType<Long> bytes(long min, long max) {
        return boundedType(
                "size",
                min,
                max,
                text -> parseWithUnit(text, BYTES_BY_UNIT, "a size such as 64MiB"),
                v -> formatWithUnit(v, BYTES_BY_UNIT));
    }

    public static ConfigValueType<Integer> integer(int min, int max) {
        return boundedType("integer", min, max, ConfigValueType::readInteger, v -> Integer.toString(v));
    }

    public static ConfigValueType<Boolean> bool() {
        return new ConfigValueType<>(
                "boolean",
                "true or false",
                text -> switch (text.toLowerCase(Locale.ROOT)) {
                    case "true" -> true;
                    case "false" -> false;
                    default -> throw new IllegalArgumentException("'" + text + "' is neither true nor false");
                },
                v -> Boolean.toString(v));
    }

    /** Returns a type for the constants of an enum, written in lower case. */
    public static <E extends Enum<E>> ConfigValueType<E> oneOf(Class<E> type) {
        List<E> constants = List.of(type.getEnumConstants());
        String allowed = constants.stream().map(ConfigValueType::lowerCase).collect(Collectors.joining(" or "));
        return new ConfigValueType<>(
                "choice",
                allowed,
                text -> constants.stream()
                        .filter(constant -> lowerCase(constant).equals(text))
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException("'" + text + "' is not one of them")),
                ConfigValueType::lowerCase);
    }

    /** Returns a type for text that fully matches a pattern. */
    public static ConfigValueType<String> text(Pattern pattern, String allowed) {
        return new ConfigValueType<>(
                "text",
                allowed,
                text -> {
                    if (!pattern.matcher(text).matches()) {
                        throw new IllegalArgumentException("'" + text + "' is not allowed");
                    }
                    return text;
                },
                v -> v);
    }

    public static ConfigValueType<Path> path() {
        return new ConfigValueType<>(
                "path",
                "a path of this machine",
                text -> {
                    if (text.isBlank()) {
                        throw new IllegalArgumentException("empty path");
                    }
                    try {
                        return Path.of(text);
                    } catch (InvalidPathException e) {
                        throw new IllegalArgumentException("'" + text + "' is not a path: " + e.getReason(), e);
                    }
                },
                Path::toString);
    }

    /** Returns a type for {@code host:port}. Port 0 lets the operating system choose a free port. */
    public static ConfigValueType<HostPort> hostPort() {
        return new ConfigValueType<>("address", "host:port", HostPort::parse, HostPort::toString);
    }

    public static <T> ConfigValueType<List<T>> listOf(ConfigValueType<T> element) {
        return new ConfigValueType<>(
                "list of " + element.name,
                element.allowedValuesDescription + ", ...",
                text -> splitOnCommas(text).stream().map(element::read).toList(),
                values -> values.stream().map(element::write).collect(Collectors.joining(",")));
    }

    public static <K extends Comparable<K>, V> ConfigValueType<SortedMap<K, V>> mapOf(
            ConfigValueType<K> key, ConfigValueType<V> value) {
        return new ConfigValueType<>(
                "map",
                key.name + " (" + key.allowedValuesDescription + ") = " + value.allowedValuesDescription + ", ...",
                text -> readMap(text, key, value),
                values -> values.entrySet().stream()
                        .map(e -> key.write(e.getKey()) + "=" + value.write(e.getValue()))
                        .collect(Collectors.joining(",")));
    }

    /** Returns a type for an optional value, where the empty string means absent. */
    public static <T> ConfigValueType<Optional<T>> optional(ConfigValueType<T> type) {
        return new ConfigValueType<>(
                type.name,
                type.allowedValuesDescription,
                text -> text.isEmpty() ? Optional.empty() : Optional.of(type.read(text)),
                value -> value.map(type::write).orElse(""));
    }

    /**
     * Parses and validates the text of a configuration value.
     *
     * @throws IllegalArgumentException if the text is invalid; the message does not list the allowed values
     */
    public T read(String text) {
        return reader.apply(text);
    }

    /** Returns the shortest text that {@link #read} parses to the given value. */
    public String write(T value) {
        return writer.apply(value);
    }

    private static <T extends Comparable<? super T>> ConfigValueType<T> boundedType(
            String name, T min, T max, Function<String, T> reader, Function<T, String> writer) {
        return new ConfigValueType<>(
                name,
                writer.apply(min) + " to " + writer.apply(max),
                text -> {
                    T value = reader.apply(text);
                    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
                        throw new IllegalArgumentException("'" + text + "' is out of range");
                    }
                    return value;
                },
                writer);
    }

    private static int readInteger(String text) {
        try {
            return Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + text + "' is not a whole number", e);
        }
    }

    private static Duration readDuration(String text) {
        return Duration.ofNanos(parseWithUnit(text, NANOS_BY_UNIT, "a length of time such as 50ms"));
    }

    private static String writeDuration(Duration value) {
        long nanos = value.toNanos();
        return nanos == 0 ? "0s" : formatWithUnit(nanos, NANOS_BY_UNIT);
    }

    /** Parses a number with a unit. Only 0 may omit the unit, because guessing a unit invites misconfiguration. */
    private static long parseWithUnit(String text, Map<String, Long> unitsByName, String expected) {
        Matcher matcher = NUMBER_AND_UNIT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not " + expected);
        }
        BigDecimal number = new BigDecimal(matcher.group(1));
        if (matcher.group(2).isEmpty() && number.signum() == 0) {
            return 0;
        }
        Long scale = unitsByName.get(matcher.group(2));
        if (scale == null) {
            throw new IllegalArgumentException((matcher.group(2).isEmpty()
                            ? "'" + text + "' lacks a unit: "
                            : "'" + text + "' has an unknown unit: ")
                    + String.join(", ", unitsByName.keySet()));
        }
        try {
            return number.multiply(BigDecimal.valueOf(scale)).longValueExact();
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("'" + text + "' is not a whole number of the smallest unit", e);
        }
    }

    private static String formatWithUnit(long value, Map<String, Long> unitsByName) {
        String best = "";
        for (Map.Entry<String, Long> unit : unitsByName.entrySet()) {
            if (value % unit.getValue() == 0 && (value != 0 || best.isEmpty())) {
                best = value / unit.getValue() + unit.getKey();
            }
        }
        return best.isEmpty() ? Long.toString(value) : best;
    }

    private static <K extends Comparable<K>, V> SortedMap<K, V> readMap(
            String text, ConfigValueType<K> key, ConfigValueType<V> value) {
        SortedMap<K, V> values = new TreeMap<>();
        for (String part : splitOnCommas(text)) {
            int equals = part.indexOf('=');
            if (equals < 0) {
                throw new IllegalArgumentException("'" + part + "' is not key=value");
            }
            K k = key.read(part.substring(0, equals).strip());
            if (values.put(k, value.read(part.substring(equals + 1).strip())) != null) {
                throw new IllegalArgumentException("'" + key.write(k) + "' occurs twice");
            }
        }
        return Collections.unmodifiableSortedMap(values);
    }

    /** Splits a comma-separated list or map and trims each element. */
    public static List<String> splitOnCommas(String text) {
        return text.isBlank()
                ? List.of()
                : Arrays.stream(text.split(",", -1)).map(String::strip).toList();
    }

    private static String lowerCase(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Sorts the units by ascending size, so that formatting can pick the largest that divides a value evenly. */
    private static Map<String, Long> sortUnitsBySize(Map<String, Long> units) {
        Map<String, Long> sorted = new LinkedHashMap<>();
        units.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .forEach(e -> sorted.put(e.getKey(), e.getValue()));
        return Collections.unmodifiableMap(sorted);
    }
}
