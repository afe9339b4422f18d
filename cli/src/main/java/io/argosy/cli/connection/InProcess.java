package io.argosy.cli.connection;

import io.argosy.admin.Credential;
import io.argosy.console.Commands;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;

/** Runs the command behind a console button in this process, and captures its text output. */
public final class InProcess implements Commands {

    private final MainOptions main;
    private final List<String> cluster;
    private final Optional<Credential> user;

    /**
     * Creates a runner.
     *
     * @param main the root options of the calling command
     * @param cluster the connection options, as command-line arguments
     * @param user the user to run the commands as; empty to use the credentials in the connection options
     */
    public InProcess(MainOptions main, List<String> cluster, Optional<Credential> user) {
        this.main = main;
        this.cluster = List.copyOf(cluster);
        this.user = user;
    }

    @Override
    public Answer run(List<String> words) {
        CommandLine line = main.another(words);
        user.ifPresent(
                speaker -> MainOptions.of(line.getCommandSpec()).orElseThrow().speakAs(speaker));

        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        // Disable @file expansion, so that a console user cannot read files on this machine.
        int code = line.setExpandAtFiles(false)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(CalledCommand.of(line, words).with(cluster));
        return new Answer(code, out.toString(), err.toString());
    }
}
