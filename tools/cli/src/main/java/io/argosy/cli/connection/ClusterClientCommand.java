package io.argosy.cli.connection;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The base class of commands that contact a cluster. Provides the connection options. */
@Command(mixinStandardHelpOptions = true)
public abstract class ClusterClientCommand {

    @Mixin
    protected final ClusterConnectionOptions connection = new ClusterConnectionOptions();
}
