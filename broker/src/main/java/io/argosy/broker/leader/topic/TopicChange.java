package io.argosy.broker.leader.topic;

import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.topic.TopicSetting;
import java.util.List;
import java.util.Optional;

/** A wanted change of a topic, as one broker group receives it. */
public sealed interface TopicChange {

    String name();

    /** Returns the copy to claim before the other broker groups are asked; empty if the change does not depend on them. */
    Optional<TopicCopy> claim(Optional<TopicView> local);

    /** The source of a new copy. */
    enum Source {
        /** An operator, who may replace the topic of an absent broker group. */
        OPERATOR,
        /** A tool that sends its request to every broker group, and so must not replace the topic of an absent one. */
        BROADCAST,
        /** The spread of a topic that other broker groups host. */
        SPREAD,
        /** The first send to the topic. */
        AUTOMATIC
    }

    /**
     * Creates a copy, unless this broker group has one.
     *
     * @param settings include the queue count
     * @param partitionGroups the broker groups of the topic's partition map, if it gets one
     */
    record Create(String name, TopicSettings settings, Source source, List<String> partitionGroups)
            implements TopicChange {

        TopicCopy copy() {
            return TopicCopy.of(settings);
        }

        /** Returns the combination of this creation and a pin. */
        public Create pinned() {
            return new Create(name, settings.withPinned(Optional.of(true)), source, partitionGroups);
        }

        /** The owner of a new map checks the name itself. */
        @Override
        public Optional<TopicCopy> claim(Optional<TopicView> local) {
            boolean addsCopy = source == Source.SPREAD || (local.isEmpty() && partitionGroups.isEmpty());
            return addsCopy ? Optional.of(copy()) : Optional.empty();
        }
    }

    /**
     * Changes settings or the placement.
     *
     * @param forcesUnpin whether unread records are no reason to keep the pin
     * @param partitionCount the new size of the partition map; 0 to keep it
     * @param partitionGroups further broker groups that may get added partitions
     * @param followsPin whether this is a dry run, in whose real run another host has pinned a spread topic first
     */
    record Alter(
            String name,
            TopicSettings settings,
            boolean forcesUnpin,
            int partitionCount,
            List<String> partitionGroups,
            boolean followsPin)
            implements TopicChange {

        boolean pins() {
            return settings.pinned().orElse(false);
        }

        boolean unpins() {
            return !settings.pinned().orElse(true);
        }

        boolean addsPartitions() {
            return partitionCount != 0 || !partitionGroups.isEmpty();
        }

        boolean startsCompaction(TopicView topic) {
            return settings.compaction().cleanup().compacts() && !topic.isCompacted();
        }

        /** Only what the change itself asks for restricts the hosts, so that a topic that exists twice can be repaired. */
        TopicCopy copy(TopicView topic) {
            return new TopicCopy(
                    settings.type().orElse(topic.type()),
                    Math.max(topic.queueCount(), settings.queueCount().orElse(0)),
                    settings.compaction().cleanup().compacts(),
                    /* ordered= */ false,
                    pins(),
                    Optional.empty());
        }

        boolean changesHostRules(TopicView topic) {
            return pins() || startsCompaction(topic) || !CopyRules.haveSameType(copy(topic), TopicCopy.of(topic));
        }

        /** Returns whether the change depends on all hosts of the topic's queue list, which it neither gives up nor resets. */
        boolean needsListedHosts(TopicView topic) {
            boolean keepsList = topic.hasListedHosts()
                    && settings.queueList().isEmpty()
                    && settings.values().find(TopicSetting.ORDERED).orElse(1L) != 0;
            return keepsList && (changesHostRules(topic) || copy(topic).queueCount() > topic.queueCount());
        }

        /** An import needs the queues of RocketMQ, and its messages may lack a key or a priority. */
        boolean breaksImport(TopicView topic) {
            return addsPartitions()
                    || copy(topic).queueCount() > topic.queueCount()
                    || copy(topic).type() == TopicType.PRIORITY
                    || startsCompaction(topic);
        }

        /** Returns whether a host that misses the change would move keys when it returns. */
        boolean movesKeys(TopicView topic) {
            return topic.isOrdered()
                    ? copy(topic).queueCount() > topic.queueCount()
                            || settings.queueList().isPresent()
                    : TopicCopy.of(settings).ordered();
        }

        @Override
        public Optional<TopicCopy> claim(Optional<TopicView> local) {
            return local.filter(topic -> topic.partitionMap().isPresent()
                            ? unpins()
                            : changesHostRules(topic) || needsListedHosts(topic))
                    .map(this::copy);
        }
    }

    /**
     * Restores a deleted copy under this name.
     *
     * @param isFirstStep whether the caller cannot have restored any of the other copies yet
     * @param deleted the copy, whose settings reach the other hosts. If it was deleted during an import, it returns closed to clients
     * @param replaces whether the caller wants these settings to replace those of the other hosts
     */
    record Restore(String name, TopicCopy copy, boolean isFirstStep, TopicView deleted, boolean replaces)
            implements TopicChange {
        @Override
        public Optional<TopicCopy> claim(Optional<TopicView> local) {
            return Optional.of(copy);
        }
    }

    /**
     * Deletes the topic on behalf of a tool that does not know its hosts.
     *
     * @param allCopies whether the other copies are deleted too
     * @param needsAllGroups whether every broker group must respond, even if it has no route of the topic
     */
    record Delete(String name, boolean allCopies, boolean needsAllGroups) implements TopicChange {
        /** A deletion conflicts with the same changes as a plain copy does. */
        static final TopicCopy CLAIM = TopicCopy.of(TopicSettings.NONE);

        @Override
        public Optional<TopicCopy> claim(Optional<TopicView> local) {
            return Optional.of(CLAIM);
        }
    }
}
