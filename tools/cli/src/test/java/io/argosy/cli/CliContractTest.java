package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.format.Durations;
import io.argosy.cli.basics.DurationConverter;
import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.AnnotatedElement;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Formatter;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** What scripts may rely on: names, exit codes, the shape of JSON, and that errors say what to do. */
final class CliContractTest {

    private static final String UNUSED_ADDRESS =
            "127.0.0.1:" + FreePort.address().getPort();

    /** Shared by the tests that only inspect commands, because building all of them is slow. */
    private static final List<CommandLine> COMMANDS = commands(ArgosyMain.commandLine());

    @TempDir
    private Path directory;

    @Test
    void everyCommandHasHelpAndADescription() {
        for (CommandLine command : COMMANDS) {
            if (command.getCommandSpec().helpCommand()) {
                continue;
            }
            String usage = command.getUsageMessage();

            assertThat(command.getCommandSpec().usageMessage().description())
                    .as(command.getCommandSpec().qualifiedName())
                    .isNotEmpty();
            assertThat(usage).contains("--help");
            assertThat(command.getCommandSpec().options())
                    .allSatisfy(option -> assertThat(option.description())
                            .as(option.longestName())
                            .isNotEmpty());
        }
    }

    /** Where a percent sign stands alone, picocli prints a warning before the help. */
    @Test
    void helpIsPrintedWithoutWarnings() {
        for (CommandLine command : COMMANDS) {
            // Those that picocli returns are without them already.
            Command written = command.getCommandSpec().userObject().getClass().getAnnotation(Command.class);
            List<String> texts = new ArrayList<>(written == null ? List.of() : List.of(written.description()));
            for (ArgSpec arg : command.getCommandSpec().args()) {
                if (arg.userObject() instanceof AnnotatedElement field && field.isAnnotationPresent(Option.class)) {
                    texts.addAll(List.of(field.getAnnotation(Option.class).description()));
                }
            }

            assertThat(texts)
                    .as(command.getCommandSpec().qualifiedName())
                    .allSatisfy(text -> assertThatCode(() -> new Formatter(Locale.ROOT).format(text))
                            .as(text)
                            .doesNotThrowAnyException());
        }
    }

    @Test
    void helpForAnUnknownCommandFails() {
        assertThat(ArgosyMain.normalizeHelp(new String[] {"grup", "--help"})).containsExactly("grup");
        assertThat(ArgosyMain.normalizeHelp(new String[] {"group", "--help"})).containsExactly("group", "--help");
        assertThat(ArgosyMain.normalizeHelp(new String[] {"help", "group", "delete"}))
                .containsExactly("group", "delete", "--help");
    }

    @Test
    void everyCommandThatPrintsCanPrintJson() {
        assertThat(COMMANDS)
                .filteredOn(command -> command.getSubcommands().isEmpty()
                        && !command.getCommandSpec().helpCommand()
                        && !List.of(
                                        "generate-completion",
                                        "dev",
                                        "broker",
                                        "namesrv",
                                        "run",
                                        "sim",
                                        "grafana",
                                        "alerts")
                                .contains(command.getCommandName()))
                .isNotEmpty()
                .allSatisfy(command -> assertThat(command.getCommandSpec().findOption("--output"))
                        .as(command.getCommandSpec().qualifiedName())
                        .isNotNull());
    }

    @Test
    void topLevelCommandsMatchTheExpectedList() {
        assertThat(COMMANDS)
                .extracting(command -> command.getCommandSpec().qualifiedName())
                .contains(
                        "argosy topic create",
                        "argosy topic list",
                        "argosy topic describe",
                        "argosy topic delete",
                        "argosy produce",
                        "argosy consume",
                        "argosy group list",
                        "argosy group describe",
                        "argosy cluster status",
                        "argosy raft bootstrap",
                        "argosy raft recover",
                        "argosy log dump",
                        "argosy dev",
                        "argosy chaos run",
                        "argosy version",
                        "argosy generate-completion");
    }

    @Test
    void versionIsPrintedAsJsonWithKindAndVersion() throws IOException {
        Run run = Run.of("version", "-o", "json");

        JsonNode json = new ObjectMapper().readTree(run.out());
        assertThat(run.code()).isZero();
        assertThat(json.get("kind").asText()).isEqualTo("Version");
        assertThat(json.get("version").asInt()).isEqualTo(1);
        assertThat(json.get("argosy").asText()).isNotEmpty();
    }

    @Test
    void yamlOutputMatchesJson() throws IOException {
        JsonNode json =
                new ObjectMapper().readTree(Run.of("version", "-o", "json").out());

        Object yaml = new Load(LoadSettings.builder().build())
                .loadFromString(Run.of("version", "-o", "yaml").out());

        assertThat(new ObjectMapper().<JsonNode>valueToTree(yaml)).isEqualTo(json);
    }

    @Test
    void usageErrorExitsWithTwoAndPointsToHelp() {
        for (List<String> args : List.of(
                List.<String>of(),
                List.of("nonsense"),
                List.of("topic"),
                List.of("topic", "create"),
                List.of("produce", "t"),
                List.of("produce", "t", "-m", "a", "--count", "5"),
                List.of("produce", "t", "-m", "a", "--timeout", "soon"),
                List.of("produce", "t", "-m", "a", "--at", "2026-01-31T12:00:00Z", "--after", "1m"),
                List.of("version", "-o", "xml"))) {
            Run run = Run.of(args.toArray(String[]::new));

            assertThat(run.code()).as(args.toString()).isEqualTo(CliExitCodes.USAGE);
            assertThat(run.err()).contains("argosy: ").contains("--help");
            assertThat(run.out()).isEmpty();
        }
    }

    @Test
    void invalidBenchmarkOptionsAreUsageErrors() {
        String[][] wrong = {
            {"produce", "-O", "lingerMilis=5"},
            {"produce", "--driver", "nosuch"},
            {"produce", "--pids", directory.resolve("nosuch").toString()},
            {"idle", "--endpoints", UNUSED_ADDRESS},
            {"failover", "--endpoints", UNUSED_ADDRESS},
        };
        List<String> reasons = List.of("no option lingerMilis", "nosuch", "no directory", "--pids", "--control");
        for (int i = 0; i < wrong.length; i++) {
            List<String> line = new ArrayList<>(List.of("bench"));
            line.addAll(List.of(wrong[i]));

            Run run = Run.of(line.toArray(String[]::new));

            assertThat(run.code()).as(run.err()).isEqualTo(2);
            assertThat(run.err()).startsWith("argosy: ").contains(reasons.get(i));
        }
    }

    @Test
    void unreachableClusterExitsWithCodeThreeAndNamesTheAddress() throws IOException {
        Path secret = secretFile();
        for (List<String> args : List.of(
                List.of("produce", "t", "-m", "a", "-e", UNUSED_ADDRESS, "--timeout", "500ms"),
                List.of("produce", "t", "--count", "3", "-e", UNUSED_ADDRESS, "--timeout", "500ms"),
                List.of("consume", "t", "-e", UNUSED_ADDRESS, "--timeout", "500ms"),
                List.of("consume", "t", "-g", "g", "-e", UNUSED_ADDRESS, "--timeout", "500ms"),
                List.of("cluster", "status", "-e", UNUSED_ADDRESS, "--timeout", "500ms"),
                List.of(
                        "topic",
                        "list",
                        "-e",
                        UNUSED_ADDRESS,
                        "--timeout",
                        "500ms",
                        "--secret-file",
                        secret.toString()),
                List.of(
                        "raft",
                        "bootstrap",
                        "--admin",
                        UNUSED_ADDRESS,
                        "--timeout",
                        "500ms",
                        "--secret-file",
                        secret.toString()))) {
            Run run = Run.of(args.toArray(String[]::new));

            run.assertFailed(CliExitCodes.NOT_REACHABLE, UNUSED_ADDRESS);
            assertThat(run.out()).doesNotContain("Exception");
            assertThat(run.err()).doesNotContain("Exception");
        }
    }

    @Test
    void optionsThatContradictEachOtherAreRejectedBeforeAnyCall() {
        for (List<String> args : List.of(
                List.of("consume", "t", "-g", "g", "--from", "end"),
                List.of("consume", "t", "-g", "g", "--queue", "1"),
                List.of("topic", "create", "t", "--queues", "0"),
                List.of("topic", "create", "t", "--retention", "0s"),
                List.of("topic", "list", "--tls-ca", "none.pem", "--secret-file", "none"),
                List.of("consume", "t", "--tls-ca", "none.pem"))) {
            Run run = Run.of(args.toArray(String[]::new));

            assertThat(run.code()).as(args + ": " + run.err()).isEqualTo(CliExitCodes.USAGE);
            assertThat(run.err()).doesNotContain("Exception");
        }
    }

    @Test
    void endpointsOptionMayPrecedeTheCommand() {
        await().untilAsserted(() -> {
            Run run = Run.of("-e", UNUSED_ADDRESS, "consume", "t", "--timeout", "500ms");

            assertThat(run.code()).isEqualTo(CliExitCodes.NOT_REACHABLE);
            assertThat(run.err())
                    .contains(UNUSED_ADDRESS)
                    .contains("connection refused")
                    .doesNotContain("finishConnect");
        });
    }

    @Test
    void onlyTheInvokedCommandIsInstantiated() {
        for (String line : List.of("topic list", "-e a:1 --profile=p --user u topic list")) {
            CommandLine built = ArgosyMain.commandLineFor(line.split(" ", -1));

            assertThat(built.getSubcommands()).containsOnlyKeys("topic");
            assertThat(built.getSubcommands().values())
                    .allSatisfy(topic -> assertThat(topic.getSubcommands()).containsOnlyKeys("list"));
        }
    }

    @Test
    void lazyCommandLoadingDoesNotChangeHelpOrErrors() {
        CommandLine all = ArgosyMain.commandLine();
        for (String line : List.of(
                "-e",
                "--help topic list",
                "-e a:1 help topic",
                "--user u topik list",
                "--user=u topic lst",
                "topic --help",
                "topic list --help",
                "topic list create",
                "topic list --delted")) {
            String[] args = line.split(" ", -1);
            StringWriter out = new StringWriter();
            StringWriter err = new StringWriter();
            int code = all.setOut(new PrintWriter(out, true))
                    .setErr(new PrintWriter(err, true))
                    .execute(args);

            assertThat(Run.of(args)).as(line).isEqualTo(new Run(code, out.toString(), err.toString()));
        }
    }

    @Test
    void jsonOutputAlsoAppliesToErrors() throws IOException {
        for (List<String> args : List.of(
                List.of("topic", "list", "-o", "json"),
                List.of("topic", "list", "--output=jsonl"),
                List.of("topic", "nonsense", "-o", "json"))) {
            Run run = Run.of(args.toArray(String[]::new));

            JsonNode json = new ObjectMapper().readTree(run.err());
            assertThat(run.out()).isEmpty();
            assertThat(json.get("kind").asText()).isEqualTo("Error");
            assertThat(json.get("exitCode").asInt()).isEqualTo(run.code());
            assertThat(json.get("message").asText()).isNotEmpty();
        }
    }

    @Test
    void invalidPropertyIsReportedOnce() {
        Run run = Run.of("produce", "t", "-m", "a", "--property", "novalue");

        assertThat(run.code()).isEqualTo(CliExitCodes.USAGE);
        assertThat(run.err()).contains("--property").doesNotContain("option option");
    }

    @Test
    void adminCommandsWithoutASecretExplainHowToSupplyIt() {
        Run.of("topic", "list").assertFailed(CliExitCodes.USAGE, "--secret-file");
    }

    @Test
    void secretThatIsTooShortIsRejectedBeforeAnyCall() throws IOException {
        Path secret = Files.writeString(directory.resolve("short"), "abc");

        Run.of("topic", "list", "--secret-file", secret.toString()).assertFailed(CliExitCodes.USAGE, "16");
    }

    @Test
    void topicDeletionRequiresTheYesOption() {
        Run.of("topic", "delete", "t").assertFailed(CliExitCodes.USAGE, "--yes");
    }

    @Test
    void completionScriptsAreGenerated() {
        Run run = Run.of("generate-completion");

        assertThat(run.code()).isZero();
        assertThat(run.out()).contains("complete -F").contains("argosy");
    }

    /** As the completion of shells does, with each word that it offers. */
    @Test
    void everyCompletionCandidateIsAccepted() {
        int offered = 0;
        CommandLine root = ArgosyMain.commandLine();
        for (CommandLine command : commands(root)) {
            List<String> args = List.of(command.getCommandSpec().qualifiedName().split(" ", -1));
            for (OptionSpec option : command.getCommandSpec().options()) {
                if (option.completionCandidates() == null) {
                    continue;
                }
                for (String candidate : option.completionCandidates()) {
                    offered++;
                    List<String> line = new ArrayList<>(args.subList(1, args.size()));
                    line.addAll(List.of(option.longestName(), candidate, "--no-such-option"));

                    assertThatThrownBy(() -> root.parseArgs(line.toArray(String[]::new)))
                            .as(line.toString())
                            .hasMessageNotContaining(option.longestName())
                            .hasMessageNotContaining("'" + candidate + "'");
                }
            }
        }
        assertThat(offered).isGreaterThan(20);
        assertThat(Run.of("generate-completion").out())
                .doesNotContain("UNSPECIFIED", "UNRECOGNIZED", "TOPIC_TYPE")
                .contains("(\"normal\" \"fifo\")", "(\"read-write\" \"read\" \"write\" \"none\")");
    }

    /** The script keeps the words of an option under the name of its parameter. */
    @Test
    void optionsOfACommandDoNotShareCompletionCandidates() {
        for (CommandLine command : COMMANDS) {
            assertThat(command.getCommandSpec().options())
                    .as(command.getCommandSpec().qualifiedName())
                    .filteredOn(option -> option.completionCandidates() != null)
                    .extracting(OptionSpec::paramLabel)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void optionThatIsMistypedIsReported() {
        assertThat(Run.of("consume", "t", "--tga", "new").err()).contains("Did you mean: --tag?");
        assertThat(Run.of("produce", "t", "-m", "x", "--mesage-group=a").err())
                .contains("Did you mean: --message-group?");
        assertThat(Run.of("consume", "t", "--zzzzzz").err()).doesNotContain("Did you mean");
    }

    @Test
    void durationsAreParsedAndFormattedWithUnits() {
        DurationConverter converter = new DurationConverter();

        for (String text : List.of("500ms", "10s", "2m", "36h", "3d")) {
            assertThat(Durations.format(converter.convert(text))).isEqualTo(text);
        }
        assertThat(Durations.format(converter.convert("72h"))).isEqualTo("3d");
        assertThat(converter.convert("3d")).hasHours(72);
        assertThat(converter.convert("2592000000ms")).hasDays(30);
    }

    private Path secretFile() throws IOException {
        return Files.writeString(directory.resolve("secret"), "0123456789abcdef0123456789abcdef");
    }

    private static List<CommandLine> commands(CommandLine root) {
        List<CommandLine> all = new ArrayList<>();
        root.getSubcommands().values().forEach(line -> {
            all.add(line);
            all.addAll(commands(line));
        });
        return all;
    }
}
