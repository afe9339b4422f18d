package io.argosy.broker.state.command;

import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a topic, as used in commands and in the topic's stored row. An empty value is unspecified. The
 * encoding is a count (1 byte), then each specified {TopicAttribute.link TopicAttribute} in the order of the tags. Immutable.
 */
public final class TopicSettings {

    /** Changes nothing. */
    public static final TopicSettings NONE = new TopicSettings(Map.of());

    /** Pins a topic, and changes nothing else. */
    public static final TopicSettings PIN = NONE.withPinned(Optional.of(true));

    /** The attributes that each broker group decides for itself. */
    private static final List<TopicAttribute<?>> LOCAL = List.of(
            TopicAttribute.TYPE,
            TopicAttribute.QUEUE_COUNT,
            TopicAttribute.FIFO_QUEUE_COUNT,
            TopicAttribute.CHANGE_TIME,
            TopicAttribute.RESTORE_DEADLINE,
            TopicAttribute.GRACE_PERIOD,
            TopicAttribute.PINNED,
            TopicAttribute.QUEUE_LIST,
            TopicAttribute.PARTITION_MAP,
            TopicAttribute.PARTIAL_CHANGES,
            TopicAttribute.PARTIAL,
            TopicAttribute.IMPORT_END);

    /**
     * Orders settings by modification time. On a tie, the longer retention wins. The reserve, the message policy, the
     * size limit and the compaction policy are compared last, so that the order of settings without them is the same as in
     * older versions. A size limit or a compaction policy wins over the default, because a broker group at a lower feature
     * level copies the time but not these settings.
     */
    private static final Comparator<TopicSettings> BY_CHANGE_TIME = Comparator.comparingLong(
                    TopicSettings::changedMillis)
            .thenComparing(settings -> settings.retention().orElse(Duration.ZERO))
            .thenComparing(
                    settings -> settings.withRetentionGracePeriod(RetentionGracePeriod.NONE)
                            .withReserve(Optional.empty())
                            .withPublishSettings(PublishSettings.NONE)
                            .withSizeLimit(Optional.empty())
                            .withCompaction(CompactionPolicy.NONE)
                            .encode(),
                    Arrays::compare)
            .thenComparingLong(settings -> settings.reserveBytesOr(0))
            .thenComparing(TopicSettings::publishSettings, PublishSettings.ORDER)
            .thenComparingLong(settings -> settings.sizeLimit()
                    .filter(limit -> !limit.equals(RetentionSizeLimit.NONE))
                    .map(RetentionSizeLimit::bytes)
                    .orElse(0L))
            .thenComparing(settings -> !settings.compaction().withoutDefaults().equals(CompactionPolicy.NONE))
            .thenComparing(settings -> settings.compaction().withoutDefaults().encode(), Arrays::compare);

    /** Filled before an instance is shared, and never changed afterwards. */
    private final NavigableMap<TopicAttribute<?>, Object> attributes =
            new TreeMap<>(Comparator.comparingInt(TopicAttribute::tag));

    private TopicSettings(Map<TopicAttribute<?>, Object> attributes) {
        this.attributes.putAll(attributes);
    }

    /**
     * Returns the change that sets the values. Its reserve has no limits.
     *
     * @param kafka includes the timestamp type
     * @param queueCount 0 if unspecified
     */
    public static TopicSettings of(TopicValues values, KafkaSettings kafka, int queueCount) {
        return NONE.with(TopicAttribute.WHEN_FULL, values.find(TopicSetting.WHEN_FULL, FullLogPolicy.class))
                .with(
                        TopicAttribute.RETENTION,
                        values.find(TopicSetting.RETENTION).map(Duration::ofMillis))
                .with(TopicAttribute.TYPE, values.find(TopicSetting.TYPE, TopicType.class))
                .with(TopicAttribute.PERMISSION, values.find(TopicSetting.PERMISSION, TopicPermission.class))
                .withQueueCount(queueCount)
                .withReserve(values.find(TopicSetting.RESERVE).map(TopicReserve::withoutLimits))
                .withSizeLimit(values.find(TopicSetting.RETENTION_BYTES).map(RetentionSizeLimit::ofRequested))
                .withCompaction(CompactionPolicy.of(values))
                .withPublishSettings(new PublishSettings(values, kafka));
    }

    /** Returns the specified values, as {@link #of} takes them. */
    public TopicValues values() {
        TopicValues values = publishSettings().values().mergedWith(compaction().values());
        return values.withChoice(TopicSetting.WHEN_FULL, whenFull())
                .withChoice(TopicSetting.TYPE, type())
                .withChoice(TopicSetting.PERMISSION, permission())
                .withIfPresent(TopicSetting.RETENTION, retention().map(Duration::toMillis))
                .withIfPresent(TopicSetting.RESERVE, reserve().map(TopicReserve::bytes))
                .withIfPresent(
                        TopicSetting.RETENTION_BYTES,
                        sizeLimit().map(limit -> RetentionSizeLimit.zeroIfUnlimited(limit.bytes())));
    }

    @SuppressWarnings("unchecked") // Only with() and the attribute's own decoder store a value.
    private <T> Optional<T> find(TopicAttribute<T> attribute) {
        return Optional.ofNullable((T) attributes.get(attribute));
    }

    <T> TopicSettings with(TopicAttribute<T> attribute, Optional<T> value) {
        var copy = new TopicSettings(attributes);
        copy.attributes.compute(attribute, (key, old) -> value.orElse(null));
        return copy;
    }

    private <T> TopicSettings withUnless(TopicAttribute<T> attribute, T value, boolean isUnspecified) {
        return with(attribute, isUnspecified ? Optional.empty() : Optional.of(value));
    }

    public Optional<FullLogPolicy> whenFull() {
        return find(TopicAttribute.WHEN_FULL);
    }

    public Optional<Duration> retention() {
        return find(TopicAttribute.RETENTION);
    }

    public Optional<TopicType> type() {
        return find(TopicAttribute.TYPE);
    }

    public Optional<TopicPermission> permission() {
        return find(TopicAttribute.PERMISSION);
    }

    public OptionalInt queueCount() {
        return find(TopicAttribute.QUEUE_COUNT).map(OptionalInt::of).orElse(OptionalInt.empty());
    }

    /** Returns the number of queues that message groups are hashed over, if it is lower than the queue count. */
    public OptionalInt fifoQueueCount() {
        return find(TopicAttribute.FIFO_QUEUE_COUNT).map(OptionalInt::of).orElse(OptionalInt.empty());
    }

    /** Returns the {@link SettingsTimestamp modification time} of the synchronized settings, or 0. */
    public long changedMillis() {
        return find(TopicAttribute.CHANGE_TIME).orElse(0L);
    }

    /** Returns the restore deadline in the row of a soft-deleted topic; otherwise 0. */
    public long restorableUntilMillis() {
        return find(TopicAttribute.RESTORE_DEADLINE).orElse(0L);
    }

    /** Returns where the import ends in the log, in the row of an imported topic; otherwise 0. */
    public long importEndIndex() {
        return find(TopicAttribute.IMPORT_END).orElse(0L);
    }

    public RetentionGracePeriod retentionGracePeriod() {
        return find(TopicAttribute.GRACE_PERIOD).orElse(RetentionGracePeriod.NONE);
    }

    public Optional<TopicReserve> reserve() {
        return find(TopicAttribute.RESERVE);
    }

    public PublishSettings publishSettings() {
        Map<TopicSetting, Long> values = new EnumMap<>(TopicSetting.class);
        TopicAttribute.TAGGED.forEach(
                (setting, attribute) -> find(attribute).ifPresent(value -> values.put(setting, value)));
        return new PublishSettings(
                new TopicValues(values), find(TopicAttribute.KAFKA).orElse(KafkaSettings.NONE));
    }

    public Optional<Boolean> pinned() {
        return find(TopicAttribute.PINNED);
    }

    public Optional<RetentionSizeLimit> sizeLimit() {
        return find(TopicAttribute.SIZE_LIMIT);
    }

    public CompactionPolicy compaction() {
        return find(TopicAttribute.COMPACTION).orElse(CompactionPolicy.NONE);
    }

    /** Returns the queue list. In a command, a list without broker names replaces only the other hosts. */
    public Optional<StoredQueueList> queueList() {
        return find(TopicAttribute.QUEUE_LIST);
    }

    public Optional<PartitionMap> partitionMap() {
        return find(TopicAttribute.PARTITION_MAP);
    }

    /** Returns whether this change replaces only the settings that it names, also in other broker groups (ADR 152). */
    public boolean isPartial() {
        return find(TopicAttribute.PARTIAL).orElse(false);
    }

    /** Returns the sum of the partial changes and the time of the last, in the row of a topic; otherwise {@link #NONE}. */
    public TopicSettings partialChanges() {
        return find(TopicAttribute.PARTIAL_CHANGES).orElse(NONE);
    }

    public TopicSettings asPartial() {
        return with(TopicAttribute.PARTIAL, Optional.of(true));
    }

    public TopicSettings withPartialChanges(TopicSettings changes) {
        return withUnless(TopicAttribute.PARTIAL_CHANGES, changes, changes.equals(NONE));
    }

    /** Returns this change with the synchronized settings of a later one. Its reserve has no limits. */
    public TopicSettings followedBy(TopicSettings later) {
        var sum = new TopicSettings(later.attributes);
        sum.attributes.keySet().removeAll(LOCAL);
        attributes.forEach(sum.attributes::putIfAbsent);
        KafkaSettings kafka =
                publishSettings().kafka().followedBy(later.publishSettings().kafka());
        TopicValues compaction =
                compaction().values().mergedWith(later.compaction().values());
        return sum.withUnless(TopicAttribute.KAFKA, kafka, kafka.equals(KafkaSettings.NONE))
                .withCompaction(CompactionPolicy.of(compaction))
                .withReserve(sum.reserve().map(reserve -> TopicReserve.withoutLimits(reserve.bytes())));
    }

    /** Returns whether this sum of partial changes names every setting of another. */
    public boolean covers(TopicSettings other) {
        return other.withChangeTime(0).followedBy(this).equals(NONE.followedBy(this));
    }

    /** Returns whether these settings contain at most the retention and the full-log policy. */
    public boolean hasOnlyFeatureLevel2Attributes() {
        return List.of(TopicAttribute.WHEN_FULL, TopicAttribute.RETENTION).containsAll(attributes.keySet());
    }

    /** Omits the {@link TopicSetting#level settings} that the feature level does not have, even if they are defaults. */
    public TopicSettings supportedAt(int level) {
        var copy = new TopicSettings(attributes);
        copy.attributes.keySet().removeIf(attribute -> attribute.level() > level);
        return copy;
    }

    /** Returns these settings with another modification time. */
    public TopicSettings withChangeTime(long millis) {
        return withUnless(TopicAttribute.CHANGE_TIME, millis, millis == 0);
    }

    public TopicSettings withImportEndIndex(long index) {
        return withUnless(TopicAttribute.IMPORT_END, index, index == 0);
    }

    public TopicSettings withRestoreDeadline(long millis) {
        return withUnless(TopicAttribute.RESTORE_DEADLINE, millis, millis == 0);
    }

    /** Returns these settings with a grace period during which the previous retention still applies. */
    public TopicSettings withRetentionGracePeriod(RetentionGracePeriod old) {
        return withUnless(TopicAttribute.GRACE_PERIOD, old, old.equals(RetentionGracePeriod.NONE));
    }

    /** Returns these settings with another reserve. An empty value leaves the topic's reserve unchanged. */
    public TopicSettings withReserve(Optional<TopicReserve> other) {
        return with(TopicAttribute.RESERVE, other);
    }

    public TopicSettings withPublishSettings(PublishSettings other) {
        TopicSettings copy =
                withUnless(TopicAttribute.KAFKA, other.kafka(), other.kafka().equals(KafkaSettings.NONE));
        for (var tagged : TopicAttribute.TAGGED.entrySet()) {
            copy = copy.with(tagged.getValue(), other.values().find(tagged.getKey()));
        }
        return copy;
    }

    public TopicSettings withPinned(Optional<Boolean> other) {
        return with(TopicAttribute.PINNED, other);
    }

    /** Returns these settings with another size limit. An empty value leaves the topic's limit unchanged. */
    public TopicSettings withSizeLimit(Optional<RetentionSizeLimit> other) {
        return with(TopicAttribute.SIZE_LIMIT, other);
    }

    public TopicSettings withCompaction(CompactionPolicy other) {
        return withUnless(TopicAttribute.COMPACTION, other, other.equals(CompactionPolicy.NONE));
    }

    public TopicSettings withRetention(Duration period) {
        return with(TopicAttribute.RETENTION, Optional.of(period));
    }

    public TopicSettings withWhenFull(FullLogPolicy policy) {
        return with(TopicAttribute.WHEN_FULL, Optional.of(policy));
    }

    public TopicSettings withType(TopicType type) {
        return with(TopicAttribute.TYPE, Optional.of(type));
    }

    public TopicSettings withPermission(TopicPermission permission) {
        return with(TopicAttribute.PERMISSION, Optional.of(permission));
    }

    /** Omits the full-log policy, the type and the permission if they are the defaults, as the stored formats do. */
    public TopicSettings withoutDefaultChoices() {
        var copy = new TopicSettings(attributes);
        copy.attributes.remove(TopicAttribute.WHEN_FULL, FullLogPolicy.DELETE_OLDEST);
        copy.attributes.remove(TopicAttribute.TYPE, TopicType.NORMAL);
        copy.attributes.remove(TopicAttribute.PERMISSION, TopicPermission.READ_WRITE);
        return copy;
    }

    public TopicSettings withFifoQueueCount(int count) {
        return withUnless(TopicAttribute.FIFO_QUEUE_COUNT, count, count == 0);
    }

    /** Returns these settings with another queue count. Zero leaves the topic's count unchanged. */
    public TopicSettings withQueueCount(int count) {
        return withUnless(TopicAttribute.QUEUE_COUNT, count, count == 0);
    }

    public TopicSettings withQueueList(Optional<StoredQueueList> list) {
        return with(TopicAttribute.QUEUE_LIST, list);
    }

    public TopicSettings withPartitionMap(PartitionMap map) {
        return withPartitionMap(Optional.of(map));
    }

    public TopicSettings withPartitionMap(Optional<PartitionMap> map) {
        return with(TopicAttribute.PARTITION_MAP, map);
    }

    /** Returns the size of the reserve, or the given size if these settings do not specify one. */
    public long reserveBytesOr(long unspecified) {
        return reserve().map(TopicReserve::bytes).orElse(unspecified);
    }

    /** Returns whether these settings include one that is synchronized between the broker groups that host the topic. */
    public boolean hasClusterWideSettings() {
        return !LOCAL.containsAll(attributes.keySet());
    }

    /**
     * Returns whether these settings win over the given ones when broker groups synchronize a topic's settings. Both
     * must contain exactly the synchronized attributes: retention, permission, full-log policy and, optionally, reserve,
     * message policy, size limit and compaction policy.
     */
    public boolean isNewerThan(TopicSettings other) {
        return BY_CHANGE_TIME.compare(this, other) > 0;
    }

    public byte[] encode() {
        var bytes = new ByteArrayOutputStream();
        bytes.write(attributes.size());
        attributes.keySet().forEach(attribute -> write(attribute, bytes));
        return bytes.toByteArray();
    }

    private <T> void write(TopicAttribute<T> attribute, ByteArrayOutputStream target) {
        attribute.write(find(attribute).orElseThrow(), target);
    }

    /**
     * Decodes settings at the buffer's position and advances the position past them.
     *
     * @throws IllegalArgumentException if a setting is unknown
     */
    public static TopicSettings decode(ByteBuffer source) {
        var settings = new TopicSettings(Map.of());
        for (int left = source.get(); left > 0; left--) {
            var attribute = TopicAttribute.read(source);
            settings.attributes.put(attribute.getKey(), attribute.getValue());
        }
        return settings;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TopicSettings settings && attributes.equals(settings.attributes);
    }

    @Override
    public int hashCode() {
        return List.copyOf(attributes.values()).hashCode();
    }

    /** Lists the specified attributes, for {@code argosy log dump}. */
    @Override
    public String toString() {
        var text = new StringJoiner(", ", "TopicSettings[", "]");
        attributes.forEach((attribute, value) -> text.add(attribute.name() + "=" + value));
        return text.toString();
    }
}
