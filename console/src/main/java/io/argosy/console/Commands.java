package io.argosy.console;

import java.util.List;

/** The commands of {@code argosy}, run in this process against the console's cluster. Any thread. */
@FunctionalInterface
public interface Commands {

    /** As which commands look at messages. The protocol wants a group for reading; this one never commits anything. */
    String READER_GROUP = "argosy-cli-reader";

    /**
     * @param words as in a terminal, without {@code argosy} and without options that say where the cluster is
     * @param json whether it prints JSON, else text for people
     */
    Answer run(List<String> words, boolean json);

    /**
     * What a command printed.
     *
     * @param out its standard output
     * @param err its standard error
     */
    record Answer(int exitCode, String out, String err) {}
}
