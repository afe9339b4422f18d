package io.argosy.broker.state.settings;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.GroupSettings;
import io.argosy.broker.state.command.OldRetention;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.topic.TopicTable;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The settings that operators gave to topics and consumer groups here, as commands that copy them into another broker
 * group. Any thread.
 */
public record ChangedSettings(TopicTable topics, AppliedProgress groups) {
    /** The settings of a consumer group have less than 4 KiB. */
    public static final int PAGE_BYTES_MAX = 8 << 20;

    static final int PAGE = 2000;

    /** @param next after which the next page begins; empty if this is the last */
    public record Page(List<Command> copies, String next) {}

    /** Differs after each change of settings since this replica started. Read it before the pages. */
    public long revision() {
        return topics.settingsChanges() + groups.settingsChanges();
    }

    /** @param after empty for the first page */
    public Page page(String after) {
        Stream<Map.Entry<String, Command>> ofGroups = groups.groups().stream()
                .map(name -> new ConfigureGroup(0, name, groups.settings(name), true))
                .filter(copy -> !copy.settings().equals(GroupSettings.NONE))
                .map(copy -> Map.entry("group " + copy.name(), copy));
        Stream<Map.Entry<String, Command>> ofTopics = topics.changed().stream()
                .map(topic ->
                        Map.entry("topic " + topic.name(), new ConfigureTopic(0, topic.name(), topic.shared(), true)));
        List<Map.Entry<String, Command>> page = Stream.concat(ofGroups, ofTopics)
                .filter(entry -> entry.getKey().compareTo(after) > 0)
                .limit(PAGE)
                .toList();
        return new Page(
                page.stream().map(Map.Entry::getValue).toList(),
                page.size() < PAGE ? "" : page.get(PAGE - 1).getKey());
    }

    /**
     * The command of another group's page for the log of this one; empty if it would change nothing here.
     *
     * @throws IllegalArgumentException if this program does not know all that it says
     */
    public Optional<Command> news(ByteBuffer copy, long nowMillis) {
        if (Command.kindOf(copy) == Command.Kind.CONFIGURE) {
            ConfigureTopic theirs = ConfigureTopic.decode(copy);
            // The hour begins here: this group may have been away while it passed in the others.
            TopicSettings settings = theirs.settings().keeping(OldRetention.forAnHour(nowMillis));
            return topics.topic(theirs.name())
                    .filter(own -> theirs.settings().isNewerThan(own.shared()))
                    .map(own -> new ConfigureTopic(nowMillis, theirs.name(), settings, true));
        }
        ConfigureGroup theirs = ConfigureGroup.decode(copy);
        return groups.wants(theirs.name(), theirs.settings(), nowMillis)
                ? Optional.of(new ConfigureGroup(nowMillis, theirs.name(), theirs.settings(), true))
                : Optional.empty();
    }

    /** Returns whether every replica here can apply the copy. The other broker group may have a higher feature level. */
    public boolean isSupported(Command copy) {
        return !(copy instanceof ConfigureGroup group)
                || group.settings().ackTimeout().isEmpty()
                || groups.hasAckTimeouts();
    }
}
