package io.argosy.console;

import java.util.List;

/**
 * Runs the CLI command behind a button, in this process. The page shows the command before it runs and its output
 * afterwards; the console does not interpret the output. Thread-safe.
 */
@FunctionalInterface
public interface Commands {

    /** @param words as in a terminal, without {@code argosy} and the connection options */
    Answer run(List<String> words);

    /**
     * What a command printed.
     *
     * @param out its standard output
     * @param err its standard error
     */
    record Answer(int exitCode, String out, String err) {}
}
