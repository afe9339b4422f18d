package io.argosy.cli.config;

import static java.util.stream.Collectors.joining;

import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.topic.TopicSetting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * The copies of one topic at one time, by broker group.
 *
 * @param partialChanges the settings that commands have set by partial changes (ADR 152), which a description does not name
 */
record TopicSnapshot(SortedMap<String, TopicInfo> copies, Map<TopicSetting, String> partialChanges) {

    static final TopicSnapshot ABSENT = new TopicSnapshot(new TreeMap<>(), Map.of());

    /** Returns this snapshot for a command that has set these settings. */
    TopicSnapshot afterChangeOf(Map<TopicSetting, String> changed) {
        Map<TopicSetting, String> sum = new EnumMap<>(TopicSetting.class);
        if (isLastChangePartial()) {
            sum.putAll(partialChanges);
            sum.putAll(changed);
        }
        return new TopicSnapshot(copies, sum);
    }

    private boolean isLastChangePartial() {
        return latest(TopicInfo::getPartialChangeMillis) > latest(TopicInfo::getChangedMillis);
    }

    private long latest(ToLongFunction<TopicInfo> time) {
        return copies.values().stream().mapToLong(time).max().orElse(0);
    }

    /** Returns whether each of these broker groups has the latest change that one of them has. */
    boolean haveSameLastChange(List<String> brokerGroups) {
        return copies.entrySet().stream()
                        .filter(copy -> brokerGroups.contains(copy.getKey()))
                        .map(copy -> Math.max(
                                copy.getValue().getChangedMillis(),
                                copy.getValue().getPartialChangeMillis()))
                        .distinct()
                        .count()
                <= 1;
    }

    boolean exists() {
        return !copies.isEmpty();
    }

    /** Returns the settings that all hosts will have once they have synchronized them. */
    Map<TopicSetting, String> settings() {
        if (!exists()) {
            return Map.of();
        }
        Map<TopicSetting, String> settings =
                settingsOf(Collections.max(copies.values(), Comparator.comparingLong(TopicInfo::getChangedMillis)));
        if (isLastChangePartial()) {
            settings.putAll(partialChanges);
        }
        return settings;
    }

    boolean has(TopicSetting setting, String value) {
        return value.equals(settings().get(setting));
    }

    boolean hasOnSomeHost(TopicSetting setting, String value) {
        return copies.values().stream().anyMatch(copy -> setting.textIn(copy).equals(value));
    }

    boolean isSynchronized() {
        return copies.values().stream().allMatch(copy -> settingsOf(copy).equals(settings()));
    }

    /** The hosts of an ordered topic without a partition map record each other's queues in the background. */
    boolean hasCompleteQueueLists() {
        if (!has(TopicSetting.ORDERED, "true") || map().isPresent()) {
            return true;
        }
        return copies.entrySet().stream()
                .allMatch(copy -> copies.keySet().stream()
                        .allMatch(host ->
                                host.equals(copy.getKey()) || copy.getValue().containsOtherHostQueues(host)));
    }

    private static Map<TopicSetting, String> settingsOf(TopicInfo copy) {
        Map<TopicSetting, String> texts = new EnumMap<>(TopicSetting.class);
        for (TopicSetting setting : TopicSetting.values()) {
            texts.put(setting, setting.textIn(copy));
        }
        return texts;
    }

    boolean isPinned() {
        return copies.values().stream().anyMatch(TopicInfo::getPinned);
    }

    Optional<PartitionMap> map() {
        return copies.values().stream()
                .filter(TopicInfo::hasPartitionMap)
                .map(part -> new PartitionMap(part.getPartitionMap()))
                .max(Comparator.comparingInt(PartitionMap::size));
    }

    int queueCountOf(String host) {
        TopicInfo copy = copies.get(host);
        return copy == null ? 0 : copy.getQueueCount();
    }

    /** Returns the host of each queue, in the order in which producers hash keys into the queues. */
    List<String> queueHosts() {
        List<String> hosts = new ArrayList<>();
        PartitionMap map = map().orElse(null);
        if (map == null) {
            copies.forEach((host, copy) -> hosts.addAll(Collections.nCopies(copy.getQueueCount(), host)));
        } else {
            for (int partition = 0; partition < map.size(); partition++) {
                hosts.add(map.groupOf(partition));
            }
        }
        return hosts;
    }

    /** Returns everything that the hosts do not synchronize. */
    String placement() {
        return copies.entrySet().stream()
                .map(copy -> copy.getKey() + placementOf(copy.getValue()))
                .collect(joining(" "));
    }

    private static String placementOf(TopicInfo copy) {
        return "(id " + copy.getTopicId() + ", " + copy.getQueueCount() + " " + TopicSetting.TYPE.textIn(copy)
                + (copy.getPinned() ? ", pinned" : "") + (copy.hasPartitionMap() ? ", mapped" : "") + ")";
    }

    @Override
    public String toString() {
        Map<TopicSetting, String> chosen = new TreeMap<>(settings());
        chosen.entrySet()
                .removeIf(each -> each.getValue()
                        .equals(each.getKey().type().format(each.getKey().defaultValue())));
        return exists() ? placement() + " " + chosen : "no topic";
    }
}
