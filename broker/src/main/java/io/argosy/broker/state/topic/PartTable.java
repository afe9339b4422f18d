package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.ChangePart;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicCommandOutcome.Conflict;
import io.argosy.broker.state.topic.TopicCommandOutcome.Missing;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.PartitionMap;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link ChangePart} to the {@link TopicTable}, and keeps other commands from contradicting a partition map. The applier
 * thread writes; any thread may read.
 *
 * <p>A <i>fence</i> counts the commands for a part, so that a late one has no effect. Parts share a fixed number of fences by
 * their UUID, so a purged part needs no row. All fences (4 bytes each) are stored under one key.
 */
public final class PartTable {
    public static final int FENCES = 256;

    private record IndexEntry(UUID topicUuid, int topicId) {}

    private final TopicTable topics;
    private final AtomicIntegerArray fences = new AtomicIntegerArray(FENCES);

    /** The topics with a map, including the soft-deleted ones. */
    private final NavigableSet<IndexEntry> index = new ConcurrentSkipListSet<>(
            Comparator.comparing(IndexEntry::topicUuid).thenComparingInt(IndexEntry::topicId));

    private boolean dirty;
    private Predicate<Feature> featureEnabled = any -> false;
    private TopicTable.ExtendListener adoptionListener = (topicId, queueCount, readers, entryTimeMillis) -> {};

    PartTable(TopicTable topics) {
        this.topics = topics;
    }

    boolean isEnabled(Feature feature) {
        return featureEnabled.test(feature);
    }

    /**
     * Connects the other tables, before the first entry is applied.
     *
     * @param onAdopted runs when an existing copy joins a dead-letter, retry or trace topic that Kafka clients already read
     */
    public void connect(Predicate<Feature> features, TopicTable.ExtendListener onAdopted) {
        featureEnabled = features;
        adoptionListener = onAdopted;
    }

    /** A fence rises after its command has taken effect, so read it before the part. */
    public int fenceOf(UUID topic) {
        return fences.get(slotOf(topic));
    }

    /** Returns the current fences, which later commands do not change. */
    public ToIntFunction<UUID> copyOfFences() {
        int[] copy = IntStream.range(0, FENCES).map(fences::get).toArray();
        return topic -> copy[slotOf(topic)];
    }

    /** Returns the number of the topic's fence. Of two concurrent commands with the same fence, one has no effect. */
    public static int slotOf(UUID topic) {
        return Math.floorMod(topic.getLeastSignificantBits(), FENCES);
    }

    /** Changes the last byte of a UUID, so that it has the fence of this number. */
    public static UUID withSlot(UUID topic, long slot) {
        long low = topic.getLeastSignificantBits() - slotOf(topic) + Math.floorMod(slot, FENCES);
        return new UUID(topic.getMostSignificantBits(), low);
    }

    /** Returns the topic that the command addresses, which can be soft-deleted or have another name. */
    public Optional<TopicView> find(ChangePart command) {
        if (command.topicId() != 0) {
            return topics.topicIncludingDeleted(command.topicId());
        }
        UUID uuid = command.map().topicUuid();
        return topics.topic(command.part().name())
                .filter(topic -> hasMap(topic, uuid))
                .or(() -> find(uuid));
    }

    /** Returns this broker group's part of a topic, which can be soft-deleted. */
    public Optional<TopicView> find(UUID topicUuid) {
        return index.subSet(new IndexEntry(topicUuid, 0), new IndexEntry(topicUuid, Integer.MAX_VALUE)).stream()
                .flatMap(entry -> topics.topicIncludingDeleted(entry.topicId).stream())
                .filter(topic -> hasMap(topic, topicUuid))
                .findFirst();
    }

    private static boolean hasMap(TopicView topic, UUID topicUuid) {
        return topic.partitionMap().map(PartitionMap::topicUuid).equals(Optional.of(topicUuid));
    }

    /** Updates the index when a topic is stored or purged. Null stands for no topic. */
    void onReplaced(@Nullable TopicView before, @Nullable TopicView after) {
        Optional<IndexEntry> added = entryOf(after);
        added.ifPresent(index::add);
        Optional<IndexEntry> removed = entryOf(before);
        if (!removed.equals(added)) {
            removed.ifPresent(index::remove);
        }
    }

    private static Optional<IndexEntry> entryOf(@Nullable TopicView topic) {
        return topic == null
                ? Optional.empty()
                : topic.partitionMap().map(map -> new IndexEntry(map.topicUuid(), topic.topicId()));
    }

    TopicCommandOutcome apply(ChangePart command, long entryTimeMillis) {
        UUID uuid = command.map().topicUuid();
        if (command.fence() != fenceOf(uuid)) {
            return new TopicCommandOutcome.Overtaken();
        }
        Optional<TopicView> part = find(command);
        boolean stores = command.action() == ChangePart.Action.STORE;
        TopicCommandOutcome outcome;
        if (part.isPresent()) {
            outcome = stores ? store(part.get(), command, entryTimeMillis) : remove(part.get(), command);
        } else if (stores && command.topicId() == 0) {
            outcome = topics.extendTopicToBrokerGroup(command.part(), command.queueCount(), entryTimeMillis);
        } else {
            outcome = new Missing(command.part().name());
        }
        fences.incrementAndGet(slotOf(uuid));
        dirty = true;
        return outcome;
    }

    private TopicCommandOutcome store(TopicView part, ChangePart command, long entryTimeMillis) {
        PartitionMap map = command.map();
        String name = command.part().name();
        boolean hasFirstUseMaps = featureEnabled.test(Feature.FIRST_USE_MAPS);
        // A restored or re-created copy can have fewer queues, and then grows.
        boolean queuesFit =
                hasFirstUseMaps ? part.queueCount() <= command.queueCount() : part.queueCount() == command.queueCount();
        boolean fits = part.partitionMap()
                .map(old -> map.includes(old)
                        && (part.isDeleted() || map.visibleCount() >= old.visibleCount())
                        && (!old.isBeingDeleted() || map.isBeingDeleted()))
                .orElse(!part.isDeleted() && part.name().equals(name) && queuesFit);
        boolean isAdopted = part.partitionMap().isEmpty() && hasFirstUseMaps;
        // The owner has not seen this pin, and clients may already use its partition numbers.
        if (!fits || (isAdopted && part.pinned() && !map.owner().equals(command.group()))) {
            return new Conflict("the partition map contradicts the stored topic " + part.name());
        }
        if (part.isDeleted() && map.isBeingDeleted()) {
            return topics.replace(part, part.withPin(true, Optional.of(map)));
        }
        if (part.isDeleted() || !part.name().equals(name)) {
            Optional<TopicView> other = topics.topic(name);
            if (other.isPresent()) {
                return new TopicCommandOutcome.Exists(other.get());
            }
            topics.restoreAs(
                    part.withPin(true, part.partitionMap().map(old -> old.withVisibleCount(0))),
                    name,
                    part.changedMillis(),
                    entryTimeMillis);
        }
        boolean startsReaders = isAdopted && map.visibleCount() > 0 && ResourceNames.isInternalTopic(name);
        var readers = command.part().subscribers();
        if (startsReaders) {
            adoptionListener.onExtended(part.topicId(), part.queueCount(), readers, entryTimeMillis);
        }
        var change = new ConfigureTopic(entryTimeMillis, name, TopicSettings.PIN.withPartitionMap(map));
        TopicCommandOutcome outcome = topics.alter(change, command.queueCount(), entryTimeMillis);
        // The existing queues need their offsets before clients see the map, and the added ones exist only now.
        int queueCount = topics.topic(part.topicId()).map(TopicView::queueCount).orElse(0);
        if (startsReaders && queueCount > part.queueCount()) {
            adoptionListener.onExtended(part.topicId(), queueCount, readers, entryTimeMillis);
        }
        return outcome;
    }

    private TopicCommandOutcome remove(TopicView part, ChangePart command) {
        if (command.action() != ChangePart.Action.DELETE) {
            return topics.replace(
                    part, part.withPin(command.action() == ChangePart.Action.KEEP_ONLY_PIN, Optional.empty()));
        }
        long untilMillis = command.map().restorableUntilMillis();
        if (!part.isDeleted()) {
            return topics.delete(new DeleteTopic(command.timestampMillis(), part.name(), untilMillis));
        }
        if (untilMillis == 0) {
            topics.purge(part);
        }
        return new TopicCommandOutcome.Deleted(part);
    }

    /** Returns why a change of the settings contradicts the topic's map. */
    public static Optional<String> conflictOf(TopicView topic, TopicSettings change) {
        PartitionMap map = change.partitionMap().or(topic::partitionMap).orElse(null);
        if (map == null) {
            return Optional.empty();
        }
        if (change.partitionMap().isEmpty() && change.queueCount().orElse(0) > topic.queueCount()) {
            return Optional.of(
                    "the queues of topic " + topic.name()
                            + " follow its partition map; add partitions with 'argosy topic alter --queues' or with Kafka's tools");
        }
        return change.pinned().orElse(true)
                ? typeConflict(change.type().orElse(topic.type()), map)
                : Optional.of(ownerText(topic));
    }

    /** Returns why a topic of this type cannot have the map. */
    public static Optional<String> typeConflict(TopicType type, PartitionMap map) {
        return type != TopicType.NORMAL && map.permittedGroups().size() > 1
                ? Optional.of("only a topic of type normal can have partitions on several broker groups")
                : Optional.empty();
    }

    /** Explains that a change of this part must go to its owner. */
    public static String ownerText(TopicView part) {
        return "topic " + part.name()
                + " has a partition map, and changes only as a whole, through its owner, broker group "
                + part.partitionMap().orElseThrow().owner();
    }

    void load(StateStore store) {
        index.removeIf(entry -> topics.topicIncludingDeleted(entry.topicId)
                .filter(topic -> hasMap(topic, entry.topicUuid))
                .isEmpty());
        ByteBuffer stored = ByteBuffer.wrap(store.get(KeyRange.PART_FENCES).orElse(new byte[4 * FENCES]));
        IntStream.range(0, FENCES).forEach(slot -> fences.set(slot, stored.getInt()));
    }

    void writeChanges(StateStore.Batch batch) {
        if (dirty) {
            ByteBuffer bytes = ByteBuffer.allocate(4 * FENCES);
            IntStream.range(0, FENCES).map(fences::get).forEach(bytes::putInt);
            batch.put(KeyRange.PART_FENCES, bytes.array());
            dirty = false;
        }
    }
}
