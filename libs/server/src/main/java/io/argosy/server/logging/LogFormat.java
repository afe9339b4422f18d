package io.argosy.server.logging;

import java.util.Locale;
import java.util.Optional;

/** The format of a server's log output, which the environment variable {@link #ENV_VARIABLE} selects. */
public enum LogFormat {
    TEXT,
    JSON;

    public static final String ENV_VARIABLE = "ARGOSY_LOG_FORMAT";

    /** Parses a format name in any letter case. A blank name means {@link #TEXT}; an unknown name yields empty. */
    public static Optional<LogFormat> parse(String name) {
        return switch (name.strip().toLowerCase(Locale.ROOT)) {
            case "", "text" -> Optional.of(TEXT);
            case "json" -> Optional.of(JSON);
            default -> Optional.empty();
        };
    }
}
