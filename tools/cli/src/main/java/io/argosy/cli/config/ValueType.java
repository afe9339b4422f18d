package io.argosy.cli.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.connection.CaCertificates;
import io.argosy.cli.users.LoginRules;
import io.argosy.proto.v1.LoginRule;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.protocol.DelayLevels;
import io.argosy.wire.text.Durations;
import io.argosy.wire.text.OffsetTimes;
import io.argosy.wire.topic.SettingType;
import io.argosy.wire.topic.TopicSetting;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * How the value of a setting is written in a file. Two spellings of one value, such as {@code 72h} and {@code 3d},
 * parse to equal objects.
 *
 * @param isList whether the value may be a YAML list
 * @param parser converts the items of a list, or a single scalar; throws {@link IllegalArgumentException} with a
 *     message for the user
 */
record ValueType<V>(boolean isList, Function<List<String>, V> parser, Function<V, JsonNode> formatter) {

    private static final String DEFAULT_KEYWORD = "default";

    static final ValueType<String> TEXT = scalar(text -> text, TextNode::valueOf);

    /** The word "none" is stored as an empty text. */
    static final ValueType<String> TEXT_OR_NONE =
            scalar(text -> text.equals("none") ? "" : text, text -> TextNode.valueOf(text.isEmpty() ? "none" : text));

    /** A sorted set of texts, which may contain commas. The word "none" is an empty set. */
    static final ValueType<List<String>> TEXTS = new ValueType<>(
            true,
            items -> items.equals(List.of("none"))
                    ? List.of()
                    : items.stream().distinct().sorted().toList(),
            JsonDocuments.MAPPER::valueToTree);

    static final ValueType<Boolean> BOOLEAN = scalar(text -> SettingType.FLAG.parse(text) != 0, BooleanNode::valueOf);

    /**
     * The type of a timestamp setting, stored as epoch milliseconds. The text must include a time zone, so that a
     * configuration file means the same on every machine.
     */
    static final ValueType<Long> TIMESTAMP = scalar(
            ValueType::parseTime,
            millis -> TextNode.valueOf(Instant.ofEpochMilli(millis).toString()));

    /** The size of a reserve in bytes. The word "none" is stored as 0. */
    static final ValueType<Long> RESERVED_SPACE = of(TopicSetting.RESERVE);

    /** A size limit in bytes. The word "none" is stored as 0. */
    static final ValueType<Long> SIZE_LIMIT = of(TopicSetting.RETENTION_BYTES);

    static final ValueType<DelayLevels> DELAY_LEVELS =
            scalar(DelayLevels::parse, levels -> TextNode.valueOf(levels.toString()));

    /** A sorted set of names. */
    static final ValueType<List<String>> NAMES = new ValueType<>(
            true,
            items -> {
                List<String> names = splitAtCommas(items).distinct().sorted().toList();
                if (names.isEmpty()) {
                    throw new IllegalArgumentException("the list is empty; list at least one name");
                }
                return names;
            },
            JsonDocuments.MAPPER::valueToTree);

    /**
     * A sorted set of permissions, each in the form of {@link AccessPermission#toString}. Commas separate permissions, so a comma in the
     * name of a consumer group or a transactional ID has a backslash before it.
     */
    static final ValueType<List<String>> PERMISSIONS = new ValueType<>(
            true,
            items -> items.stream()
                    .flatMap(item -> Stream.of(item.split("(?<!\\\\),", -1)))
                    .map(item -> parsePermission(item.replace("\\,", ",")).toString())
                    .distinct()
                    .sorted()
                    .toList(),
            permissions -> JsonDocuments.MAPPER.valueToTree(permissions.stream()
                    .map(permission -> permission.replace(",", "\\,"))
                    .toList()));

    /** A sorted set of login rules. Each names its issuer, so that a change of the issuers cannot change its meaning. */
    static final ValueType<List<String>> LOGIN_RULES = new ValueType<>(
            true,
            items -> items.stream()
                    .map(ValueType::normalizeLoginRule)
                    .distinct()
                    .sorted()
                    .toList(),
            JsonDocuments.MAPPER::valueToTree);

    /** PEM certificates. The word "none" is stored as an empty text. */
    static final ValueType<String> CERTIFICATES =
            scalar(ValueType::parseCertificates, pem -> TextNode.valueOf(pem.isEmpty() ? "none" : pem));

    private static String parseCertificates(String text) {
        if (text.equalsIgnoreCase("none")) {
            return "";
        }
        if (!text.contains("BEGIN CERTIFICATE")) {
            throw new IllegalArgumentException("give the PEM text of the certificates, not a file name, or give none");
        }
        return CaCertificates.extract(Path.of("the value"), text);
    }

    private static String normalizeLoginRule(String text) {
        LoginRule rule = LoginRules.parse(text);
        if (rule.getIssuer().isEmpty()) {
            throw invalidValueError(text, "'" + text + " from ISSUER', with the issuer's URL");
        }
        return LoginRules.format(rule);
    }

    private static <V> ValueType<V> scalar(Function<String, V> parser, Function<V, JsonNode> formatter) {
        return new ValueType<>(false, items -> parser.apply(items.get(0)), formatter);
    }

    /** Also accepts the former spelling of a word, and exports that spelling, which scripts and older CLIs expect. */
    ValueType<V> withLegacyExportName(String word, String former) {
        return scalar(
                text -> parser.apply(List.of(text.equalsIgnoreCase(former) ? word : text)),
                formatter.andThen(node -> node.asText().equals(word) ? TextNode.valueOf(former) : node));
    }

    static ValueType<Long> of(TopicSetting setting) {
        SettingType type = setting.type();
        return new ValueType<>(
                setting == TopicSetting.CLEANUP_POLICY,
                items -> type.normalize(type.parse(String.join(",", items))),
                value -> type.kind() == SettingType.Kind.FLAG
                        ? BooleanNode.valueOf(value != 0)
                        : TextNode.valueOf(type.format(value)));
    }

    static ValueType<Integer> integerInRange(int min, int max) {
        return scalar(
                text -> (int) parseNumber(text, min, max, "a whole number from " + min + " to " + max),
                value -> LongNode.valueOf(value));
    }

    /** Returns the type of a count that may also be written as "default", which is stored as 0. */
    static ValueType<Integer> integerOrDefault(int max) {
        String expected = "a whole number from 1 to " + max + ", or " + DEFAULT_KEYWORD;
        return scalar(
                text -> text.equalsIgnoreCase(DEFAULT_KEYWORD) ? 0 : (int) parseNumber(text, 0, max, expected),
                value -> value == 0 ? TextNode.valueOf(DEFAULT_KEYWORD) : LongNode.valueOf(value));
    }

    /** Returns the type of a limit that may also be written as "none", which is stored as 0. */
    static ValueType<Long> quota() {
        return scalar(
                text -> text.equalsIgnoreCase("none")
                        ? 0L
                        : parseNumber(text, 1, Long.MAX_VALUE, "a whole number above 0, or none"),
                value -> value == 0 ? TextNode.valueOf("none") : LongNode.valueOf(value));
    }

    /** Returns the type of a duration, stored in milliseconds. The word "default" is stored as 0. */
    static ValueType<Long> durationOrDefault(Duration min, Duration max) {
        return scalar(
                text -> isDefaultKeywordOrZero(text) ? 0L : parseDuration(text, min, max, ", or " + DEFAULT_KEYWORD),
                millis -> TextNode.valueOf(millis == 0 ? DEFAULT_KEYWORD : Durations.format(millis)));
    }

    /** Returns the type of a list of durations in milliseconds. "default" is stored as an empty list. */
    static ValueType<List<Long>> durationsOrDefault(int countMax, Duration max) {
        return new ValueType<>(
                true,
                items -> {
                    List<String> texts = splitAtCommas(items).toList();
                    if (texts.size() > countMax) {
                        throw new IllegalArgumentException(
                                "the list has " + texts.size() + " durations, but the maximum is " + countMax);
                    }
                    return texts.size() == 1 && isDefaultKeywordOrZero(texts.get(0))
                            ? List.of()
                            : texts.stream()
                                    .map(text -> parseDuration(text, Duration.ZERO, max, ""))
                                    .toList();
                },
                values -> values.isEmpty()
                        ? TextNode.valueOf(DEFAULT_KEYWORD)
                        : JsonDocuments.MAPPER.valueToTree(
                                values.stream().map(Durations::format).toList()));
    }

    /** Returns the type of a setting whose value is one of the map's keys, in any letter case. */
    static <V> ValueType<V> oneOf(Map<String, V> byWord) {
        Map<String, V> sorted = new TreeMap<>(byWord);
        return scalar(
                text -> {
                    V value = sorted.get(text.toLowerCase(Locale.ROOT));
                    if (value == null) {
                        throw invalidValueError(text, "one of " + String.join(", ", sorted.keySet()));
                    }
                    return value;
                },
                value -> TextNode.valueOf(sorted.entrySet().stream()
                        .filter(entry -> entry.getValue().equals(value))
                        .map(Map.Entry::getKey)
                        .findFirst()
                        .orElse("unknown")));
    }

    /**
     * Returns the type of a setting whose value is a protobuf enum constant. A configuration file omits the constant's
     * prefix, for example {@code refuse} for {@code WHEN_FULL_REFUSE}.
     */
    static <E extends Enum<E>> ValueType<E> oneOf(Class<E> type, String prefix) {
        Map<String, E> byWord = new TreeMap<>();
        for (E value : type.getEnumConstants()) {
            if (value.name().startsWith(prefix) && !value.name().endsWith("UNSPECIFIED")) {
                String word = value.name().substring(prefix.length());
                byWord.put(word.toLowerCase(Locale.ROOT).replace('_', '-'), value);
            }
        }
        return oneOf(byWord);
    }

    /** Parses the arguments of {@code argosy acl grant} that follow the user, such as {@code publish topic:orders}. */
    static AccessPermission parsePermission(String text) {
        String[] words = text.strip().split("\\s+", 2);
        Action action = Action.ofLabel(words[0])
                .filter(found -> words.length == 2)
                .orElseThrow(() -> invalidValueError(
                        text,
                        "publish, subscribe, describe or manage, and then a resource, as in 'publish topic:orders'"));
        return AccessPermission.parse(action, words[1]);
    }

    private static Stream<String> splitAtCommas(List<String> items) {
        return items.stream().flatMap(item -> Stream.of(item.split(",", -1))).map(String::strip);
    }

    private static long parseNumber(String text, long min, long max, String expected) {
        if (!text.matches("[0-9]{1,19}") || new BigInteger(text).bitLength() >= Long.SIZE) {
            throw invalidValueError(text, expected);
        }
        long value = Long.parseLong(text);
        if (value < min || value > max) {
            throw invalidValueError(text, expected);
        }
        return value;
    }

    private static boolean isDefaultKeywordOrZero(String text) {
        return text.equalsIgnoreCase(DEFAULT_KEYWORD)
                || Durations.parse(text).filter(Duration::isZero).isPresent();
    }

    private static long parseDuration(String text, Duration min, Duration max, String alternative) {
        return Durations.parse(text)
                .filter(value -> value.compareTo(min) >= 0 && value.compareTo(max) <= 0)
                .orElseThrow(() -> invalidValueError(
                        text,
                        "a duration from " + Durations.format(min) + " to " + Durations.format(max)
                                + ", written as a whole number and a unit (ms, s, m, h or d)" + alternative))
                .toMillis();
    }

    private static long parseTime(String text) {
        String expected = "a fixed time with its time zone, such as 2026-01-31T12:00:00Z";
        Instant time = OffsetTimes.parse(text).orElseThrow(() -> invalidValueError(text, expected));
        try {
            return time.truncatedTo(ChronoUnit.SECONDS).toEpochMilli();
        } catch (ArithmeticException e) {
            throw invalidValueError(text, expected);
        }
    }

    private static IllegalArgumentException invalidValueError(String text, String expected) {
        return new IllegalArgumentException("'" + text + "' is not valid; use " + expected);
    }
}
