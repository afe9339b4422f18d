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
     * @param main of the command that needs others
     * @param cluster the options that say where it is, a word each
     * @param user as whom the commands speak; empty for what the options and the environment say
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
        // A text that begins with "@" is a text here, and no file of this machine.
        int code = line.setExpandAtFiles(false)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(CalledCommand.of(line, words).with(cluster));
        return new Answer(code, out.toString(), err.toString());
    }
}
