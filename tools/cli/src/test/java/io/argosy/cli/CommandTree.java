package io.argosy.cli;

import picocli.CommandLine;

/** The model of all commands, which is slow to build. Tests share it, so they must not parse arguments with it. */
final class CommandTree {

    static final CommandLine ROOT = Run.commandLineFor();

    private CommandTree() {}
}
