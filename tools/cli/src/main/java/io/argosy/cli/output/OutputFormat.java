package io.argosy.cli.output;

import java.util.Locale;

/** The output formats that {@code --output} accepts. */
enum OutputFormat {
    TABLE,
    /** One JSON document, or one document per line for a stream. */
    JSON,
    /** JSON Lines: one line per item. */
    JSONL,
    /** YAML, with {@code ---} between documents. */
    YAML;

    /** Returns the lower-case name, which shell completion offers. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
