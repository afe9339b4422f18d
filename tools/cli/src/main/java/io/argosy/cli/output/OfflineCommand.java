package io.argosy.cli.output;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Base class of the commands that have output options but no connection options. */
@Command(mixinStandardHelpOptions = true)
public abstract class OfflineCommand {

    @Mixin
    protected final OutputOptions outputOptions = new OutputOptions();
}
