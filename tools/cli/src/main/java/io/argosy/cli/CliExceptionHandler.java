package io.argosy.cli;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.cli.output.ResultPrinter;
import io.argosy.client.ArgosyException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Converts exceptions and usage errors into a message on standard error and an exit code. */
final class CliExceptionHandler implements IExecutionExceptionHandler, IParameterExceptionHandler {

    private static final Pattern JSON_OUTPUT_OPTION = Pattern.compile("(-o=?|--output=)(?i:jsonl?)");

    @Override
    public int handleExecutionException(Exception failure, CommandLine command, ParseResult parsed) throws Exception {
        PrintWriter err = command.getErr();
        Exception converted = failure instanceof ArgosyException error
                ? CommandFailure.of(
                        error,
                        ClusterConnectionOptions.of(command.getCommandSpec()).map(ClusterConnectionOptions::config))
                : failure;
        if (!(converted instanceof CommandFailure known)) {
            throw failure;
        }
        if (wantsJson(parsed.originalArgs())) {
            err.println(ResultPrinter.formatJsonError(known.exitCode(), known.getMessage()));
            return known.exitCode();
        }
        // An error can quote text that other users control, such as client IDs.
        ("argosy: " + known.getMessage())
                .lines()
                .map(ControlCharEscaper::escape)
                .forEach(err::println);
        if (known.isNotFound()) {
            TypoSuggestions.suggestSimilarResourceName(command.getCommandSpec())
                    .ifPresent(suggestion -> printSuggestion(suggestion, err));
        }
        return known.exitCode();
    }

    private static void printSuggestion(String suggestion, PrintWriter err) {
        err.println("Did you mean: " + suggestion + "?");
    }

    private static Optional<String> firstUnmatchedArgument(ParameterException failure) {
        return failure instanceof UnmatchedArgumentException unmatched
                ? unmatched.getUnmatched().stream().findFirst()
                : Optional.empty();
    }

    private static String usageMessage(ParameterException failure) {
        Optional<String> word = firstUnmatchedArgument(failure);
        if (word.isPresent()) {
            String problem =
                    failure.getCommandLine().getSubcommands().isEmpty() ? "unexpected argument" : "unknown command";
            return (word.get().startsWith("-") ? "unknown option" : problem) + " '" + word.get() + "'";
        }
        // Picocli repeats the word "option" in some messages, and starts others with "Error:".
        return String.valueOf(failure.getMessage())
                .replace("option option", "option")
                .replaceFirst("^Error: ", "");
    }

    /** Returns whether JSON output was requested. Reads the raw arguments, because parsing may have failed. */
    private static boolean wantsJson(List<String> args) {
        for (int i = 0; i < args.size(); i++) {
            String arg = args.get(i);
            if ((arg.equals("-o") || arg.equals("--output")) && i + 1 < args.size()) {
                arg = "-o" + args.get(i + 1);
            }
            if (JSON_OUTPUT_OPTION.matcher(arg).matches()) {
                return true;
            }
        }
        return false;
    }

    @Override
    public int handleParseException(ParameterException failure, String[] args) {
        CommandLine command = failure.getCommandLine();
        PrintWriter err = command.getErr();
        String message = usageMessage(failure);
        if (wantsJson(List.of(args))) {
            err.println(ResultPrinter.formatJsonError(CliExitCodes.USAGE, message));
            return CliExitCodes.USAGE;
        }
        err.println("argosy: " + message);
        CommandSpec spec = command.getCommandSpec();
        firstUnmatchedArgument(failure)
                .flatMap(word -> TypoSuggestions.forUnmatchedArgument(word, spec))
                .ifPresentOrElse(
                        suggestion -> printSuggestion(suggestion, err),
                        () -> UnmatchedArgumentException.printSuggestions(failure, err));
        err.println("Try '" + spec.qualifiedName() + " --help'.");
        return CliExitCodes.USAGE;
    }
}
