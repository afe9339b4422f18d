package io.argosy.cli.topics;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.CompactionOption;
import io.argosy.proto.v1.CompactionSettings;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The cleanup policy and the compaction options of a topic. */
final class CompactionOptions {

    @Option(
            names = "--cleanup-policy",
            paramLabel = "POLICY",
            description =
                    "How old messages are removed: delete (default) by --retention and --retention-bytes, compact to"
                            + " keep the newest message of each key instead, or compact,delete for both. A compacted topic"
                            + " requires a key in every message")
    private @Nullable String cleanupPolicy;

    @Option(
            names = "--delete-retention",
            paramLabel = "DURATION",
            description =
                    "How long a tombstone, which deletes its key from a compacted topic, stays readable (default: 1d)")
    private @Nullable String deleteRetention;

    @Option(
            names = "--min-compaction-lag",
            paramLabel = "DURATION",
            description = "Age below which compaction removes no message (default: 0s)")
    private @Nullable String minLag;

    @Option(
            names = "--max-compaction-lag",
            paramLabel = "DURATION",
            description = "Age at which an uncompacted message starts a compaction pass, or 'none' (default)")
    private @Nullable String maxLag;

    @Option(
            names = "--min-dirty-ratio",
            paramLabel = "RATIO",
            description = "Uncompacted part of the topic that starts a compaction pass, from 0 to 1 (default: 0.5)")
    private @Nullable String dirtyRatio;

    /** Returns the settings that the options specify; empty if there are none. */
    Optional<CompactionSettings> settings() {
        var settings = CompactionSettings.newBuilder();
        addTo(settings, CompactionOption.CLEANUP_POLICY, cleanupPolicy);
        addTo(settings, CompactionOption.DELETE_RETENTION, deleteRetention);
        addTo(settings, CompactionOption.MIN_COMPACTION_LAG, minLag);
        addTo(settings, CompactionOption.MAX_COMPACTION_LAG, maxLag);
        addTo(settings, CompactionOption.MIN_DIRTY_RATIO, dirtyRatio);
        return Optional.of(settings.build()).filter(given -> !given.equals(CompactionSettings.getDefaultInstance()));
    }

    private static void addTo(CompactionSettings.Builder settings, CompactionOption option, @Nullable String text) {
        try {
            Optional.ofNullable(text).map(option::parse).ifPresent(settings::mergeFrom);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--" + option.key() + " " + e.getMessage());
        }
    }
}
