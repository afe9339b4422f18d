package io.argosy.cli.config;

import io.argosy.wire.topic.SettingType;
import io.argosy.wire.topic.TopicSetting;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The creation or the change of a topic, in the keys and values of a configuration file.
 *
 * @param brokerGroups the number of broker groups in the cluster
 * @param existing the topic before the change; empty for a creation
 */
record TopicCase(int brokerGroups, Map<String, String> existing, boolean hasUnreadRecord, Map<String, String> wanted) {

    static final String QUEUES = "queues";
    static final String GROUPS = "groups";
    static final String BROKER_GROUP = "broker-group";
    static final String PIN = "pin";
    static final String TYPE = TopicSetting.TYPE.key();
    static final String CLEANUP_POLICY = TopicSetting.CLEANUP_POLICY.key();

    private static final String NONSENSE = "nonsense";

    private record Placement(int brokerGroups, int hosts, boolean pinned) {}

    private static final List<Placement> PLACEMENTS = List.of(
            new Placement(1, 1, false),
            new Placement(1, 1, true),
            new Placement(2, 1, false),
            new Placement(2, 1, true),
            new Placement(2, 2, false),
            new Placement(2, 2, true));

    /** The topics that have other rules than a normal one. */
    private static final List<Map<String, String>> SPECIAL_KINDS =
            List.of(Map.of(TYPE, "fifo"), Map.of(TYPE, "priority"), Map.of(CLEANUP_POLICY, "compact"));

    /** A topic starts with four queues, and a priority topic can have 256. */
    private static final Map<String, List<String>> PLACEMENT_VALUES = new TreeMap<>(Map.of(
            QUEUES, List.of("2", "6", "260"),
            GROUPS, List.of("1", "2"),
            BROKER_GROUP, List.of("g1,g2"),
            PIN, List.of("true", "false")));

    private static final Map<String, List<String>> INVALID_PLACEMENT_VALUES = new TreeMap<>(Map.of(
            QUEUES, List.of("0", "200000", NONSENSE),
            GROUPS, List.of("0", "3"),
            BROKER_GROUP, List.of("g9"),
            PIN, List.of(NONSENSE)));

    /**
     * Returns each key with its ordinary values for every placement, kind of topic, and for creation and change. Limits
     * and invalid values are combined only with normal topics. Existing topics of other kinds have an unread record.
     */
    static List<TopicCase> all() {
        Set<TopicCase> cases = new LinkedHashSet<>();
        for (Placement placement : PLACEMENTS) {
            Map<String, String> normal = topicOf(placement);
            for (Map<String, String> value : Stream.concat(ordinaryValues().stream(), limitValues().stream())
                    .toList()) {
                cases.add(new TopicCase(placement.brokerGroups, Map.of(), false, merge(normal, value)));
                cases.add(new TopicCase(placement.brokerGroups, normal, false, value));
            }
            for (Map<String, String> value : ordinaryValues()) {
                cases.add(new TopicCase(placement.brokerGroups, normal, true, value));
                for (Map<String, String> kind : SPECIAL_KINDS) {
                    Map<String, String> topic = merge(normal, kind);
                    cases.add(new TopicCase(placement.brokerGroups, Map.of(), false, merge(topic, value)));
                    if (canExist(topic)) {
                        cases.add(new TopicCase(placement.brokerGroups, topic, true, value));
                    }
                }
            }
        }
        // Kafka's requests pin a spread topic when they grow or compact it.
        for (Map<String, String> value : List.of(Map.of(QUEUES, "6"), Map.of(CLEANUP_POLICY, "compact"))) {
            Map<String, String> spread = topicOf(new Placement(2, 2, false));
            cases.add(new TopicCase(2, spread, true, merge(value, Map.of(PIN, "true"))));
        }
        return List.copyOf(cases);
    }

    private static Map<String, String> topicOf(Placement placement) {
        Map<String, String> topic = Map.of(QUEUES, "4", GROUPS, Integer.toString(placement.hosts));
        return placement.pinned ? merge(topic, Map.of(PIN, "true")) : topic;
    }

    /** On several broker groups, a topic with a partition map is of type normal, and a compacted topic needs a map. */
    static boolean canExist(Map<String, String> topic) {
        if (topic.getOrDefault(GROUPS, "1").equals("1") && !topic.containsKey(BROKER_GROUP)) {
            return true;
        }
        String type = topic.getOrDefault(TYPE, "normal");
        if (isPinned(topic)) {
            return type.equals("normal");
        }
        return !type.equals("fifo") && !topic.getOrDefault(CLEANUP_POLICY, "").startsWith("compact");
    }

    static boolean isPinned(Map<String, String> topic) {
        return topic.getOrDefault(PIN, "").equals("true");
    }

    private static List<Map<String, String>> ordinaryValues() {
        List<Map<String, String>> values = new ArrayList<>();
        PLACEMENT_VALUES.forEach((key, texts) -> texts.forEach(text -> values.add(Map.of(key, text))));
        for (TopicSetting setting : TopicSetting.values()) {
            ordinaryTexts(setting).forEach(text -> values.add(Map.of(setting.key(), text)));
        }
        return values;
    }

    static List<String> ordinaryTexts(TopicSetting setting) {
        SettingType type = setting.type();
        return switch (type.kind()) {
            case CHOICE -> List.copyOf(type.words().keySet());
            case FLAG -> List.of("true", "false");
            case RATIO -> List.of("0.25");
            case DURATION -> List.of(type.format(Math.min(type.max(), Math.max(type.min(), 7_200_000))));
            case SIZE -> List.of(type.format(Math.min(type.max(), Math.max(type.min(), 1 << 20))));
        };
    }

    private static List<Map<String, String>> limitValues() {
        List<Map<String, String>> values = new ArrayList<>();
        INVALID_PLACEMENT_VALUES.forEach((key, texts) -> texts.forEach(text -> values.add(Map.of(key, text))));
        for (TopicSetting setting : TopicSetting.values()) {
            limitTexts(setting.type()).forEach(text -> values.add(Map.of(setting.key(), text)));
        }
        return values;
    }

    private static List<String> limitTexts(SettingType type) {
        return switch (type.kind()) {
            case CHOICE, FLAG -> List.of(NONSENSE);
            case RATIO -> List.of("0", "1", "1.5");
            case DURATION -> limitTexts(type, "ms");
            case SIZE -> limitTexts(type, "B");
        };
    }

    /** Returns the words, the limits and the nearest values beyond them. */
    private static List<String> limitTexts(SettingType type, String unit) {
        List<String> texts = new ArrayList<>(type.words().keySet());
        texts.add(type.min() + unit);
        texts.add((type.min() - 1) + unit);
        if (type.max() < Long.MAX_VALUE) {
            texts.add(type.format(type.max()));
            texts.add((type.max() + 1) + unit);
        }
        return texts;
    }

    private static Map<String, String> merge(Map<String, String> first, Map<String, String> second) {
        Map<String, String> all = new TreeMap<>(first);
        all.putAll(second);
        return all;
    }

    /** Returns empty for a key of the placement. */
    static Optional<TopicSetting> settingOf(String key) {
        return Stream.of(TopicSetting.values())
                .filter(setting -> setting.key().equals(key))
                .findFirst();
    }

    boolean isCreation() {
        return existing.isEmpty();
    }

    /** Returns the topic after the change. */
    Map<String, String> result() {
        return merge(existing, wanted);
    }

    /** Returns the broker groups of the existing topic. */
    List<String> existingHosts() {
        return firstBrokerGroups(Integer.parseInt(existing.getOrDefault(GROUPS, "1")));
    }

    static List<String> firstBrokerGroups(int count) {
        return List.of("g1", "g2").subList(0, count);
    }

    /** Returns the queues that each broker group has of a topic without a partition map. */
    static int queuesPerHost(Map<String, String> topic, int hosts) {
        int queues = Integer.parseInt(topic.getOrDefault(QUEUES, ""));
        return topic.getOrDefault(TYPE, "").equals("priority") ? queues : queues / hosts;
    }

    @Override
    public String toString() {
        String cluster = brokerGroups == 1 ? "one broker group: " : "two broker groups: ";
        if (isCreation()) {
            return cluster + "create " + new TreeMap<>(wanted);
        }
        return cluster + "change " + (hasUnreadRecord ? "unread " : "empty ") + new TreeMap<>(existing) + " to "
                + wanted;
    }
}
