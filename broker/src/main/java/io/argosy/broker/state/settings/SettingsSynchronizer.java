package io.argosy.broker.state.settings;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicSettingsMerge;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Synchronizes topic and consumer group settings between broker groups. It exports the local settings, page by page, as
 * commands that another broker group can apply. It also decides which commands from another broker group to apply
 * locally. Any thread may call it.
 */
public record SettingsSynchronizer(TopicTable topics, ConsumerGroupTable groups) {
    /** The topics and consumer groups of one page. The settings of each take less than 4 KiB. */
    static final int PAGE_SIZE = 2000;

    /**
     * One page of settings, as commands that copy them to another broker group.
     *
     * @param nextCursor the cursor for the next page; empty on the last page
     */
    public record Page(List<Command> settingsCommands, String nextCursor) {}

    /**
     * Returns a counter that changes whenever the settings of a topic or consumer group change; it is not persisted.
     * Read it before calling {@link #readPage}, so that a concurrent change is noticed later.
     */
    public long revision() {
        return topics.settingsChangeCount() + groups.settingsChangeCount();
    }

    /**
     * Returns one page of the local topic and consumer group settings, as commands that copy them to another broker
     * group.
     *
     * @param after the cursor from the previous page; empty for the first page
     * @param sharedLevel the lower feature level of the two broker groups. Settings of higher levels are omitted: one
     *     of the groups could neither read them nor know that they are unset
     */
    public Page readPage(String after, int sharedLevel) {
        Stream<Map.Entry<String, Command>> ofGroups = groups.groups().stream()
                .filter(name -> sharedLevel >= Feature.KAFKA_PROTOCOL.level() || !name.contains("."))
                .map(name -> new ConfigureConsumerGroup(
                        0, name, withUnshared(groups.settings(name), ConsumerGroupSettings.NONE, sharedLevel), true))
                .filter(copy -> !copy.settings().equals(ConsumerGroupSettings.NONE))
                .map(copy -> Map.entry("group " + copy.name(), copy));
        Stream<Map.Entry<String, Command>> ofTopics = topics.topicsToSync().stream()
                .map(topic -> Map.entry(
                        "topic " + topic.name(),
                        new ConfigureTopic(0, topic.name(), supportedAt(changesOf(topic), sharedLevel), true)));
        List<Map.Entry<String, Command>> page = Stream.concat(ofGroups, ofTopics)
                .filter(entry -> entry.getKey().compareTo(after) > 0)
                .limit(PAGE_SIZE)
                .toList();
        return new Page(
                page.stream().map(Map.Entry::getValue).toList(),
                page.size() < PAGE_SIZE ? "" : page.get(PAGE_SIZE - 1).getKey());
    }

    /** A broker group that does not support forever returns the retention that stands in for it. */
    private static TopicSettings withUnshared(TopicSettings settings, TopicView own, int sharedLevel) {
        return sharedLevel < Feature.HISTORY_FILES.level()
                        && own.retainsForever()
                        && settings.retention().equals(Optional.of(TopicLimits.RETENTION_MAX))
                ? settings.withRetention(own.retention())
                : settings;
    }

    private static TopicSettings changesOf(TopicView topic) {
        return topic.changedMillis() == 0 ? topic.partialChanges().asPartial() : topic.clusterWideSettings();
    }

    private static TopicSettings supportedAt(TopicSettings settings, int sharedLevel) {
        if (sharedLevel < Feature.HISTORY_FILES.level()
                && settings.retention().equals(Optional.of(TopicLimits.RETENTION_FOREVER))) {
            // The longest finite retention stands in for forever, which wins the tie once both groups support it.
            return settings.withRetention(TopicLimits.RETENTION_MAX).supportedAt(sharedLevel);
        }
        return settings.supportedAt(sharedLevel);
    }

    /** Returns the settings, with the values of {@code source} for those that the two broker groups cannot share. */
    private static ConsumerGroupSettings withUnshared(
            ConsumerGroupSettings settings, ConsumerGroupSettings source, int sharedLevel) {
        return sharedLevel < Feature.MESSAGE_EXPIRY.level()
                ? settings.withPriorityFactor(source.priorityFactor()).withDiscardExpired(source.discardExpired())
                : settings;
    }

    /**
     * Converts settings that were received from another broker group into a command to propose in this one; empty if
     * they would change nothing.
     *
     * @param sharedLevel the level with which the page was read; the local settings of higher levels stay unchanged
     * @throws IllegalArgumentException if the received command contains a setting that this broker version does not
     *     support
     */
    public Optional<Command> toLocalCommand(ByteBuffer copy, int sharedLevel, long nowMillis) {
        if (Command.kindOf(copy) == Command.Kind.CONFIGURE) {
            return toLocalCommand(ConfigureTopic.decode(copy), sharedLevel, nowMillis)
                    .map(Command.class::cast);
        }
        ConfigureConsumerGroup theirs = ConfigureConsumerGroup.decode(copy);
        ConsumerGroupSettings settings = withUnshared(theirs.settings(), groups.settings(theirs.name()), sharedLevel);
        return groups.shouldSyncSettings(theirs.name(), settings, nowMillis)
                ? Optional.of(new ConfigureConsumerGroup(nowMillis, theirs.name(), settings, true))
                : Optional.empty();
    }

    /** Returns the command that copies the settings of another broker group's topic; empty if they would change nothing. */
    public Optional<ConfigureTopic> toLocalCommand(TopicView theirs, int sharedLevel, long nowMillis) {
        if (theirs.lastChangeMillis() == 0 || sharedLevel < Feature.SETTINGS_SYNC.level()) {
            return Optional.empty();
        }
        var copy = new ConfigureTopic(0, theirs.name(), supportedAt(changesOf(theirs), sharedLevel), true);
        return toLocalCommand(ConfigureTopic.decode(copy.encode()), sharedLevel, nowMillis);
    }

    private Optional<ConfigureTopic> toLocalCommand(ConfigureTopic theirs, int sharedLevel, long nowMillis) {
        // A shortened retention takes effect only after a grace period. Start that period afresh in this broker
        // group, which may have been offline while the period elapsed in the other broker groups.
        TopicSettings settings = theirs.settings().withRetentionGracePeriod(RetentionGracePeriod.forAnHour(nowMillis));
        return topics.topic(theirs.name())
                .filter(own -> TopicSettingsMerge.isNewer(theirs.settings(), own))
                .map(own ->
                        new ConfigureTopic(nowMillis, theirs.name(), withUnshared(settings, own, sharedLevel), true));
    }

    /** Returns whether all replicas support these settings, whose source broker group may run a newer version. */
    public boolean isSupported(Command copy) {
        return !(copy instanceof ConfigureConsumerGroup group)
                || group.settings().ackTimeout().isEmpty()
                || groups.hasAckTimeouts();
    }
}
