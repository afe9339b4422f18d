package io.argosy.broker.state.command;

import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.protocol.TopicRetention;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * The cleanup policy and the compaction settings of a topic, from feature level 21 on. In a command, an empty value means
 * "unchanged". In a topic, a default is empty.
 *
 * @param compactsFromMillis in a topic, the end of the grace period after compaction was turned on; otherwise 0
 * @param deletesFromMillis in a topic, the end of the grace period after the retention was made to apply again, or compaction was turned off; otherwise 0
 */
public record CompactionPolicy(
        Optional<CleanupPolicy> givenCleanup,
        Optional<Long> givenDeleteRetentionMillis,
        Optional<Long> givenMinLagMillis,
        Optional<Long> givenMaxLagMillis,
        Optional<Double> givenDirtyRatio,
        long compactsFromMillis,
        long deletesFromMillis) {

    public static final CompactionPolicy NONE = new CompactionPolicy(
            Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), 0, 0);

    static final int ENCODED_BYTES = 49;

    private static final long DELETE_RETENTION_MILLIS = SettingDefaults.DELETE_RETENTION.toMillis();

    /** Returns the change that sets all five values. */
    public static CompactionPolicy of(
            CleanupPolicy cleanup,
            long deleteRetentionMillis,
            long minLagMillis,
            long maxLagMillis,
            double dirtyRatio) {
        return new CompactionPolicy(
                Optional.of(cleanup),
                Optional.of(deleteRetentionMillis),
                Optional.of(minLagMillis),
                Optional.of(maxLagMillis),
                Optional.of(dirtyRatio),
                0,
                0);
    }

    static CompactionPolicy of(TopicValues values) {
        return new CompactionPolicy(
                values.find(TopicSetting.CLEANUP_POLICY, CleanupPolicy.class),
                values.find(TopicSetting.DELETE_RETENTION),
                values.find(TopicSetting.MIN_COMPACTION_LAG),
                values.find(TopicSetting.MAX_COMPACTION_LAG),
                values.find(TopicSetting.MIN_DIRTY_RATIO).map(Double::longBitsToDouble),
                0,
                0);
    }

    TopicValues values() {
        return TopicValues.NONE
                .withChoice(TopicSetting.CLEANUP_POLICY, givenCleanup)
                .withIfPresent(TopicSetting.DELETE_RETENTION, givenDeleteRetentionMillis)
                .withIfPresent(TopicSetting.MIN_COMPACTION_LAG, givenMinLagMillis)
                .withIfPresent(TopicSetting.MAX_COMPACTION_LAG, givenMaxLagMillis)
                .withIfPresent(TopicSetting.MIN_DIRTY_RATIO, givenDirtyRatio.map(Double::doubleToLongBits));
    }

    public CleanupPolicy cleanup() {
        return givenCleanup.orElse(CleanupPolicy.DELETE);
    }

    /** Returns how long a tombstone stays readable. It is short enough to be added to a time. */
    public Duration deleteRetention() {
        return atMostForever(givenDeleteRetentionMillis.orElse(DELETE_RETENTION_MILLIS));
    }

    /** Returns the age below which no message is removed. It is short enough to be added to a time. */
    public Duration minLag() {
        return atMostForever(givenMinLagMillis.orElse(0L));
    }

    /** Returns the age at which an uncompacted message starts a pass, up to {@link Long#MAX_VALUE}. */
    public long maxLagMillis() {
        return givenMaxLagMillis.orElse(SettingDefaults.COMPACTION_LAG_UNLIMITED);
    }

    /** Returns the uncompacted part of the topic that starts a pass, from 0 to 1. */
    public double dirtyRatio() {
        return givenDirtyRatio.orElse(SettingDefaults.DIRTY_RATIO);
    }

    private static Duration atMostForever(long millis) {
        return Duration.ofMillis(Math.min(millis, TopicRetention.FOREVER.toMillis()));
    }

    /**
     * Returns a topic's policy after the change.
     *
     * @param graceUntilMillis when a kind of cleanup that the change turns on begins; 0 for immediately
     */
    public CompactionPolicy mergedWith(CompactionPolicy change, long graceUntilMillis) {
        CleanupPolicy wanted = change.givenCleanup.orElse(cleanup());
        boolean endsGrace = change.givenCleanup.isPresent() && graceUntilMillis == 0;
        // A retried command must not prolong a grace period.
        long compactsFrom = cleanup().compacts() ? compactsFromMillis : graceUntilMillis;
        // Without compaction, a lack of space deletes messages too.
        boolean deletesMore = !cleanup().deletes() || (cleanup().compacts() && !wanted.compacts());
        long deletesFrom = deletesMore ? graceUntilMillis : deletesFromMillis;
        return new CompactionPolicy(
                Optional.of(wanted).filter(CleanupPolicy::compacts),
                merge(change.givenDeleteRetentionMillis, givenDeleteRetentionMillis, DELETE_RETENTION_MILLIS),
                merge(change.givenMinLagMillis, givenMinLagMillis, 0L),
                merge(change.givenMaxLagMillis, givenMaxLagMillis, SettingDefaults.COMPACTION_LAG_UNLIMITED),
                merge(change.givenDirtyRatio, givenDirtyRatio, SettingDefaults.DIRTY_RATIO),
                wanted.compacts() && !endsGrace ? compactsFrom : 0,
                wanted.deletes() && !endsGrace ? deletesFrom : 0);
    }

    private static <T> Optional<T> merge(Optional<T> wanted, Optional<T> current, T byDefault) {
        return wanted.or(() -> current).filter(value -> !value.equals(byDefault));
    }

    /** Returns only the values that differ from the defaults, without a grace period. */
    public CompactionPolicy withoutDefaults() {
        return NONE.mergedWith(this, 0);
    }

    /** Returns this policy with other ends of its grace periods. */
    public CompactionPolicy startingAt(long compactsFrom, long deletesFrom) {
        return new CompactionPolicy(
                givenCleanup,
                givenDeleteRetentionMillis,
                givenMinLagMillis,
                givenMaxLagMillis,
                givenDirtyRatio,
                compactsFrom,
                deletesFrom);
    }

    /** Returns the change that gives any topic this policy. */
    public CompactionPolicy asReplacement() {
        return of(
                cleanup(),
                givenDeleteRetentionMillis.orElse(DELETE_RETENTION_MILLIS),
                givenMinLagMillis.orElse(0L),
                maxLagMillis(),
                dirtyRatio());
    }

    /** Lists the given values, for {@code argosy log dump}. */
    @Override
    public String toString() {
        var text = new StringJoiner(", ", "[", "]");
        givenCleanup.ifPresent(value -> text.add("cleanup=" + value));
        givenDeleteRetentionMillis.ifPresent(value -> text.add("deleteRetentionMillis=" + value));
        givenMinLagMillis.ifPresent(value -> text.add("minLagMillis=" + value));
        givenMaxLagMillis.ifPresent(value -> text.add("maxLagMillis=" + value));
        givenDirtyRatio.ifPresent(value -> text.add("dirtyRatio=" + value));
        return text.toString();
    }

    /** Encodes an empty cleanup policy as 0, and the other empty values as -1. */
    byte[] encode() {
        return ByteBuffer.allocate(ENCODED_BYTES)
                .put(givenCleanup.map(CleanupPolicy::code).orElse((byte) 0))
                .putLong(givenDeleteRetentionMillis.orElse(-1L))
                .putLong(givenMinLagMillis.orElse(-1L))
                .putLong(givenMaxLagMillis.orElse(-1L))
                .putDouble(givenDirtyRatio.orElse(-1.0))
                .putLong(compactsFromMillis)
                .putLong(deletesFromMillis)
                .array();
    }

    static CompactionPolicy decode(ByteBuffer source) {
        return new CompactionPolicy(
                Optional.of(source.get()).filter(code -> code != 0).map(CleanupPolicy::ofCode),
                Optional.of(source.getLong()).filter(millis -> millis >= 0),
                Optional.of(source.getLong()).filter(millis -> millis >= 0),
                Optional.of(source.getLong()).filter(millis -> millis >= 0),
                Optional.of(source.getDouble()).filter(ratio -> ratio >= 0),
                source.getLong(),
                source.getLong());
    }
}
