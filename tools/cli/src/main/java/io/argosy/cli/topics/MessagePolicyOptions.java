package io.argosy.cli.topics;

import io.argosy.admin.change.SettingValueParser;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --ttl} and {@code --dedup-window} options of a topic. */
final class MessagePolicyOptions {

    @Option(
            names = "--ttl",
            paramLabel = "DURATION",
            description = "Time to live of new messages that have none of their own, from 1ms to 366d, or 'none'"
                    + " (default). Push and simple consumers skip expired messages, unless already prefetched")
    private @Nullable String ttl;

    @Option(
            names = "--dedup-window",
            paramLabel = "DURATION",
            description = "How long a message ID that a named producer chose is deduplicated, from 1m to 24h"
                    + " (default: 10m)")
    private @Nullable String dedupWindow;

    Optional<Long> ttlMillis() {
        return Optional.ofNullable(ttl).map(SettingValueParser::ttlMillis);
    }

    Optional<Long> dedupWindowMillis() {
        return Optional.ofNullable(dedupWindow).map(SettingValueParser::dedupWindowMillis);
    }
}
