package io.argosy.cli.output;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.change.ChangeResult;
import io.argosy.admin.query.QueryResult;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** The {@code --output} option, and the methods with which a command prints results and notes. */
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

    private final UnavailableBrokerGroups unavailableBrokerGroups = new UnavailableBrokerGroups();

    protected final UnavailableBrokerGroups unavailableBrokerGroups() {
        return unavailableBrokerGroups;
    }

    public final CommandSpec command() {
        return command;
    }

    public final ResultPrinter output() {
        return new ResultPrinter(format, StandardOutput.escapingWriterIfTerminal(out()), unavailableBrokerGroups);
    }

    /** Like {@link #output}, but does not escape control characters on a terminal. */
    public final ResultPrinter rawOutput() {
        return new ResultPrinter(format, out(), unavailableBrokerGroups);
    }

    public final void printResult(String kind, ObjectNode body, Supplier<String> text) {
        output().printDocument(kind, body, text);
    }

    /** Prints a result whose human-readable form is one sentence. */
    public final void printOneLineResult(String kind, ObjectNode body, String sentence) {
        printResult(kind, body, () -> sentence + System.lineSeparator());
    }

    public final boolean isTerminal() {
        return destinationOf(out()) == StandardOutput.Destination.TERMINAL;
    }

    private PrintWriter out() {
        return command.commandLine().getOut();
    }

    private static StandardOutput.Destination destinationOf(PrintWriter writer) {
        return writer instanceof StandardOutput standard ? standard.destination() : StandardOutput.Destination.FILE;
    }

    /** Returns whether standard output is a pipe. */
    public final boolean isPiped() {
        return destinationOf(out()) == StandardOutput.Destination.PIPE;
    }

    /** Returns why writing to standard output failed. */
    public final String stdoutFailureReason() {
        return out() instanceof StandardOutput standard ? standard.failure() : "closed";
    }

    /** Returns the writer for a progress line: standard error if it is a terminal, and otherwise empty. */
    public final Optional<PrintWriter> progressWriter() {
        return Optional.of(command.commandLine().getErr())
                .filter(writer -> destinationOf(writer) == StandardOutput.Destination.TERMINAL);
    }

    /** Returns a screen for redrawing in place, if the format is a table and the output is a terminal. */
    public final Optional<TerminalScreen> screen() {
        return Optional.of(out())
                .filter(writer ->
                        format == OutputFormat.TABLE && destinationOf(writer) == StandardOutput.Destination.TERMINAL)
                .map(TerminalScreen::new);
    }

    public final boolean isOutputBroken() {
        return out().checkError();
    }

    /** Prints a note or warning to standard error. */
    public final void printNote(String text) {
        command.commandLine().getErr().println(text);
        command.commandLine().getErr().flush();
    }

    /** Warns if a list has as many items as the given option allows, so that it is not mistaken for complete. */
    public final void warnIfLimitReached(int items, String option, int limit) {
        if (items >= limit) {
            printNote("argosy: the output is limited to " + limit + ", so there may be more. Use a higher " + option);
        }
    }

    /** Prints the result of a change, and then its notes. */
    public final void printResult(ChangeResult result) {
        printResult(result, () -> result.renderText(TerminalTable.width()));
        result.notes().forEach(this::printNote);
    }

    public final void printResult(QueryResult report, Supplier<String> text) {
        printResult(report.kind(), report.json(), text);
    }
}
