package io.argosy.cli.topics;

import io.argosy.cli.basics.ReserveConverter;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --reserve} option of a topic. */
final class ReserveOption {

    @Option(
            names = "--reserve",
            paramLabel = "SIZE",
            converter = ReserveConverter.class,
            description = "Space that the topic keeps in each broker group that hosts it, such as 2GiB, or 'none'"
                    + " (default). A lack of space deletes no unread messages that fit. With"
                    + " --when-full refuse, sends are rejected once unread messages fill the reserve")
    private @Nullable Long bytes;

    /** Returns the size in bytes, which is 0 for {@code none}; empty if the option was omitted. */
    Optional<Long> bytes() {
        return Optional.ofNullable(bytes);
    }
}
