package io.argosy.cli.basics;

import io.argosy.admin.CommandFailure;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** {@code --yes}, for what cannot be undone. */
public final class Confirmation {

    @Option(
            names = "--yes",
            description = "Confirm the operation. Without this option, the command only describes its effect")
    private boolean given;

    /**
     * Refuses the command if it was not confirmed.
     *
     * @param cluster which one would be changed: a profile or a variable may say it, and not the command
     * @param consequence what the command would do
     */
    public void require(String cluster, Supplier<String> consequence) {
        if (!given) {
            throw CommandFailure.usage(consequence.get() + "; add --yes to confirm this for " + cluster);
        }
    }
}
