package io.argosy.broker.state.settings;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.topic.TopicTable;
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
    /** A page covers at most 2,000 topics and consumer groups, whose settings take less than 4 KiB each. */
    public static final int PAGE_BYTES_MAX = 8 << 20;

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
     * @param withReserves whether to include the reserves of topics. Both broker groups must have feature level 16: a
     *     lower one can neither read a reserve nor know that a topic has none
     */
    public Page readPage(String after, boolean withReserves) {
        Stream<Map.Entry<String, Command>> ofGroups = groups.groups().stream()
                .map(name -> new ConfigureConsumerGroup(0, name, groups.settings(name), true))
                .filter(copy -> !copy.settings().equals(ConsumerGroupSettings.NONE))
                .map(copy -> Map.entry("group " + copy.name(), copy));
        Stream<Map.Entry<String, Command>> ofTopics = topics.topicsToSync().stream()
                .map(topic -> Map.entry(
                        "topic " + topic.name(),
                        new ConfigureTopic(
                                0,
                                topic.name(),
                                withReserves
                                        ? topic.clusterWideSettings()
                                        : topic.clusterWideSettings().withReserve(Optional.empty()),
                                true)));
        List<Map.Entry<String, Command>> page = Stream.concat(ofGroups, ofTopics)
                .filter(entry -> entry.getKey().compareTo(after) > 0)
                .limit(PAGE_SIZE)
                .toList();
        return new Page(
                page.stream().map(Map.Entry::getValue).toList(),
                page.size() < PAGE_SIZE ? "" : page.get(PAGE_SIZE - 1).getKey());
    }

    /**
     * Converts settings that were received from another broker group into a command to propose in this one; empty if
     * they would change nothing.
     *
     * @throws IllegalArgumentException if the received command contains a setting that this broker version does not
     *     support
     */
    public Optional<Command> toLocalCommand(ByteBuffer copy, long nowMillis) {
        if (Command.kindOf(copy) == Command.Kind.CONFIGURE) {
            ConfigureTopic theirs = ConfigureTopic.decode(copy);
            // A shortened retention takes effect only after a grace period. Start that period afresh in this broker
            // group, which may have been offline while the period elapsed in the other broker groups.
            TopicSettings settings =
                    theirs.settings().withRetentionGracePeriod(RetentionGracePeriod.forAnHour(nowMillis));
            return topics.topic(theirs.name())
                    .filter(own -> theirs.settings().isNewerThan(own.clusterWideSettings()))
                    .map(own -> new ConfigureTopic(nowMillis, theirs.name(), settings, true));
        }
        ConfigureConsumerGroup theirs = ConfigureConsumerGroup.decode(copy);
        return groups.shouldSyncSettings(theirs.name(), theirs.settings(), nowMillis)
                ? Optional.of(new ConfigureConsumerGroup(nowMillis, theirs.name(), theirs.settings(), true))
                : Optional.empty();
    }

    /** Returns whether all replicas support these settings, whose source broker group may run a newer version. */
    public boolean isSupported(Command copy) {
        return !(copy instanceof ConfigureConsumerGroup group)
                || group.settings().ackTimeout().isEmpty()
                || groups.hasAckTimeouts();
    }
}
