package io.argosy.wire.protocol;

import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import java.time.Duration;

/**
 * Defaults of topic and consumer group settings that brokers and clients share. Replicas do not store a default, so
 * changing one needs a new feature level.
 */
public final class SettingDefaults {

    /** How long a message ID that the application chose is deduplicated. */
    public static final Duration DEDUP_WINDOW = Duration.ofMinutes(10);

    /** How long a tombstone of a compacted topic stays readable. */
    public static final Duration DELETE_RETENTION = Duration.ofDays(1);

    /** The maximum compaction lag that means no limit. */
    public static final long COMPACTION_LAG_UNLIMITED = Long.MAX_VALUE;

    /** The uncompacted part of a compacted topic that starts a pass. */
    public static final double DIRTY_RATIO = 0.5;

    public static final CompactionSettings COMPACTION = CompactionSettings.newBuilder()
            .setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_DELETE)
            .setDeleteRetentionMillis(DELETE_RETENTION.toMillis())
            .setMinLagMillis(0)
            .setMaxLagMillis(COMPACTION_LAG_UNLIMITED)
            .setMinDirtyRatio(DIRTY_RATIO)
            .build();

    /** The default and highest priority factor: every receive takes the most urgent messages. */
    public static final int PRIORITY_FACTOR_STRICT = 100;

    private SettingDefaults() {}

    /** Returns the settings with the default for each absent value. */
    public static CompactionSettings withDefaults(CompactionSettings settings) {
        return COMPACTION.toBuilder().mergeFrom(settings).build();
    }
}
