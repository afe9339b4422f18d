package io.argosy.cli;

import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.output.OutputOptions;
import io.argosy.server.process.ServerVersion;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Mixin;

/** {@code argosy version}: prints the Argosy and Java versions. */
@Command(
        name = "version",
        description = "Shows the Argosy version.",
        mixinStandardHelpOptions = true,
        footer = "argosy version")
final class VersionCommand implements Runnable, IVersionProvider {

    @Mixin
    private final OutputOptions outputOptions = new OutputOptions();

    @Override
    public String[] getVersion() {
        return new String[] {"argosy " + ServerVersion.current()};
    }

    @Override
    public void run() {
        outputOptions.printOneLineResult(
                "Version",
                JsonDocuments.newObject()
                        .put("argosy", ServerVersion.current())
                        .put("java", Runtime.version().toString()),
                "argosy " + ServerVersion.current() + " (Java " + Runtime.version() + ")");
    }
}
