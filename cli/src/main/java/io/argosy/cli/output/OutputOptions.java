package io.argosy.cli.output;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.query.Report;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** How a command prints; all there is to say to one that needs no cluster. */
public class OutputOptions {

    @Spec(Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec command;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: table, json, jsonl or yaml (default: ${DEFAULT-VALUE}). A table omits"
                    + " columns that do not fit the terminal. The other formats include all fields")
    private OutputFormat format = OutputFormat.TABLE;

    public final CommandSpec command() {
        return command;
    }

    public final Output output() {
        return new Output(format, StandardOutput.escapedOnTerminal(out()));
    }

    /** The same, and control characters reach a terminal. */
    public final Output rawOutput() {
        return new Output(format, out());
    }

    /** Prints the result of the command. */
    public final void show(String kind, ObjectNode body, Supplier<String> forPeople) {
        output().one(kind, body, forPeople);
    }

    /** The same, if people read it in a sentence. */
    public final void tell(String kind, ObjectNode body, String sentence) {
        show(kind, body, () -> sentence + System.lineSeparator());
    }

    public final boolean isTerminal() {
        return kind(out()) == StandardOutput.Kind.TERMINAL;
    }

    private PrintWriter out() {
        return command.commandLine().getOut();
    }

    private static StandardOutput.Kind kind(PrintWriter writer) {
        return writer instanceof StandardOutput standard ? standard.kind() : StandardOutput.Kind.FILE;
    }

    /** Whether another program reads the results. */
    public final boolean isPiped() {
        return kind(out()) == StandardOutput.Kind.PIPE;
    }

    /** Why the output took no more. */
    public final String outputFailure() {
        return out() instanceof StandardOutput standard ? standard.failure() : "closed";
    }

    /** Where to show what changes all the time; nowhere but on a terminal. */
    public final Optional<PrintWriter> progress() {
        return Optional.of(command.commandLine().getErr())
                .filter(writer -> kind(writer) == StandardOutput.Kind.TERMINAL);
    }

    /** For a table that is drawn again and again; only a terminal can do that. */
    public final Optional<Screen> screen() {
        return Optional.of(out())
                .filter(writer -> format == OutputFormat.TABLE && kind(writer) == StandardOutput.Kind.TERMINAL)
                .map(Screen::new);
    }

    /** Whether the output takes no more. */
    public final boolean isOutputBroken() {
        return out().checkError();
    }

    /** What is neither result nor error. */
    public final void say(String text) {
        command.commandLine().getErr().println(text);
        command.commandLine().getErr().flush();
    }

    public final void show(Report report, Supplier<String> forPeople) {
        show(report.kind(), report.json(), forPeople);
    }
}
