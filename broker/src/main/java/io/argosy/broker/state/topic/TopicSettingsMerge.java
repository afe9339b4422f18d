package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.KafkaSettings;
import io.argosy.broker.state.command.SettingsTimestamp;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.wire.topic.TopicValues;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Decides what a CONFIGURE command makes of a topic. The settings with the latest modification time replace all others. Settings
 * without that time are a broker group's own, so a partial change leaves them without it, and is stored beside them (ADR 152).
 */
public final class TopicSettingsMerge {

    /** On a tie, the sum of two changes wins over each of them. */
    private static final Comparator<TopicSettings> PARTIAL_ORDER = Comparator.comparingLong(
                    TopicSettings::changedMillis)
            .thenComparingInt(changes -> changes.encode().length)
            .thenComparing(TopicSettings::encode, Arrays::compare);

    private TopicSettingsMerge() {}

    /** Returns whether settings from another broker group apply to the topic. */
    public static boolean isNewer(TopicSettings copy, TopicView own) {
        if (!copy.isPartial()) {
            return copy.isNewerThan(own.clusterWideSettings());
        }
        if (own.changedMillis() != 0) {
            return copy.changedMillis() > own.changedMillis();
        }
        TopicSettings changes = TopicSettings.NONE.followedBy(copy).withChangeTime(copy.changedMillis());
        return PARTIAL_ORDER.compare(changes, own.partialChanges()) > 0;
    }

    /** Returns the topic after the command. It can have a {@linkplain TopicView#settingsConflict conflict}. */
    public static TopicView apply(ConfigureTopic command, TopicView before, int queueCount, long entryTimeMillis) {
        TopicSettings change = command.settings();
        boolean isCopy = command.copiedFromOtherBrokerGroup();
        if (!isCopy && !change.hasClusterWideSettings()) {
            return before.withSettings(change, queueCount, before.changedMillis(), entryTimeMillis);
        }
        long changedMillis = isCopy
                ? change.changedMillis()
                : SettingsTimestamp.afterOperatorChange(
                        before.lastChangeMillis(), change.changedMillis(), entryTimeMillis);
        TopicSettings partialChanges = before.partialChanges();
        if (change.isPartial()) {
            TopicSettings applied = isCopy ? withoutConflicts(change, before) : change;
            if (before.changedMillis() != 0) {
                return before.withSettings(applied, queueCount, changedMillis, entryTimeMillis);
            }
            return before.withSettings(applied, queueCount, 0, entryTimeMillis)
                    .withPartialChanges(partialChanges.followedBy(change).withChangeTime(changedMillis));
        }
        TopicView replaced = before.withSettings(change, queueCount, changedMillis, entryTimeMillis);
        if (!isCopy || partialChanges.changedMillis() < Math.max(1, changedMillis)) {
            return replaced;
        }
        long mergedMillis = Math.max(changedMillis + 1, partialChanges.changedMillis());
        TopicSettings merged = change.followedBy(withoutConflicts(partialChanges, replaced));
        return before.withSettings(merged, queueCount, mergedMillis, entryTimeMillis);
    }

    /** Omits the settings that the topic cannot have beside its others, such as a TTL if it is compacted. */
    private static TopicSettings withoutConflicts(TopicSettings changes, TopicView topic) {
        if (suits(changes, topic)) {
            return changes;
        }
        List<TopicSettings> parts = new ArrayList<>();
        changes.values()
                .bySetting()
                .forEach((setting, value) ->
                        parts.add(TopicSettings.of(TopicValues.NONE.with(setting, value), KafkaSettings.NONE, 0)));
        parts.add(TopicSettings.of(TopicValues.NONE, changes.publishSettings().kafka(), 0));
        TopicSettings kept = TopicSettings.NONE.withRetentionGracePeriod(changes.retentionGracePeriod());
        for (TopicSettings part : parts) {
            if (suits(kept.followedBy(part), topic)) {
                kept = kept.followedBy(part);
            }
        }
        return kept;
    }

    private static boolean suits(TopicSettings changes, TopicView topic) {
        return topic.withSettings(changes, 0, topic.changedMillis(), 0)
                .settingsConflict()
                .isEmpty();
    }
}
