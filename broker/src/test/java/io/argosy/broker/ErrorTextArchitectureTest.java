package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.TextMatchFinder.Match;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.error.OlderErrorTexts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only {@link OlderErrorTexts} matches Argosy's own messages. Other code decides on an {@link ErrorReason} or another type. */
final class ErrorTextArchitectureTest {

    private static final List<String> SHIPPED_MODULES = List.of(
            "libs/wire",
            "libs/server",
            "libs/archive",
            "libs/archive-s3",
            "raft",
            "broker",
            "namesrv",
            "embedded",
            "client/core",
            "client/junit",
            "client/spring",
            "tools/console",
            "tools/cli",
            "benchmarks");

    /** The methods that read an error of a library, an application, another system or the operating system. */
    private static final Set<String> FOREIGN_ERRORS = Set.of(
            "ErrorExplanations.explainTransportError",
            "ErrorExplanations.connectFailureReason",
            "S3Store.toIoException",
            "SourceResponses.isDenied",
            "ConsumerFailureText.failureKindOf");

    /** The methods that match an identifier or an input format with spaces, or escape a message, or log it only once. */
    private static final Set<String> NO_DECISIONS = Set.of(
            "AuditEventFormatter.formatField",
            "AuditEventFormatter.isRedrive",
            "AuditRecorder.bucketPrefixOfChange",
            "BackupReplayer.onReplayFailed",
            "ConnectionProfile.isServerRunning",
            "LoginRules.parse",
            "Problems.add",
            "ReadOnlyCommands.contains",
            "ResourceNameKind.of",
            "TransactionCheckTargets.mayReceiveCheck",
            "TransactionCheckTargets.trySendCommand",
            "UserSecretFile.read");

    private static final String SCRIPT_TEXT =
            "\\b(?:err|error|message|problem|failed|description|detail|lacks|warning)\\b";
    private static final String SCRIPT_SEARCH =
            "\\.(?:includes|startsWith|endsWith|indexOf|lastIndexOf|match|search)\\(";
    private static final String SCRIPT_PHRASE = "[^'\"`/\\n]*(?:[a-z)]{2}:? | [a-z]{2})";
    private static final Pattern SCRIPT_MATCH = Pattern.compile(String.join(
            "|",
            SCRIPT_TEXT + "(?:\\??\\.\\w+\\([^()]*\\))*\\??" + SCRIPT_SEARCH,
            SCRIPT_TEXT + " [!=]==? ['\"`]\\w",
            "\\.test\\([\\w.?]*" + SCRIPT_TEXT,
            "(?:" + SCRIPT_SEARCH + "|[!=]==? |case )['\"`/]" + SCRIPT_PHRASE,
            "[ (!]/(?! )" + SCRIPT_PHRASE + "[^/\\n]*/\\w*\\.(?:test|exec)\\("));

    @TempDir
    Path directory;

    @Test
    void onlyOneClassMatchesOurOwnMessages() throws IOException {
        List<Match> matches = new ArrayList<>(TextMatchFinder.find(sources(".java")));

        assertThat(matches).map(Match::place).containsAll(FOREIGN_ERRORS).containsAll(NO_DECISIONS);
        assertThat(matches.removeIf(match -> match.place().startsWith("OlderErrorTexts.")))
                .isTrue();
        matches.removeIf(match -> FOREIGN_ERRORS.contains(match.place()) || NO_DECISIONS.contains(match.place()));
        assertThat(matches).as("decide on an ErrorReason instead").isEmpty();
    }

    @Test
    void noScriptOfTheConsoleMatchesAMessage() throws IOException {
        List<Path> scripts = sources(".js");

        assertThat(scripts).isNotEmpty();
        for (Path script : scripts) {
            assertThat(SCRIPT_MATCH.matcher(Files.readString(script)).results().map(MatchResult::group))
                    .as("%s", script)
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "return e.getMessage().contains(\"quota\");",
                "return line.startsWith(\"warning: \");",
                "return \"the leader changed\".equals(line);",
                "return line.equals(Other.CHANGED);",
                "return Objects.equals(line, CHANGED);",
                "return error.text().endsWith(Other.WORD);",
                "return e.toString().indexOf(line) >= 0;",
                "var a = String.valueOf(e.getMessage()); var b = a.toLowerCase(Locale.ROOT); return b.matches(\".*x\");",
                "String a; a = status.getDescription(); return (a == null ? \"\" : a).equalsIgnoreCase(\"busy\");",
                "String wanted = \"no topic \" + line; return lines.contains(wanted);",
                "return Other.PATTERN.matcher(line).find();",
                "return Pattern.matches(\"busy\", status.getMessage());",
                "return lines.stream().anyMatch(e.getMessage()::contains);",
                "return lines.stream().anyMatch(Other.CHANGED::equals);",
                "return Optional.of(e.getMessage()).filter(it -> it.contains(\"no leader\")).isPresent();",
                "return List.of(\"no leader\", \"busy\").contains(line);",
                "return problem.split(\":\").length > 1;",
                "return switch (line) { case \"no leader\" -> true; default -> false; };",
                "switch (e.getMessage()) { case \"busy\": return true; default: return false; }"
            })
    void plantedMatchIsFound(String statements) throws IOException {
        assertThat(matchesIn(statements)).map(Match::place).containsOnly("Planted.decide");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "return error.reason() == ErrorReason.NO_LEADER || e.getMessage().isEmpty();",
                "return !problem.equals(lastLoggedProblem);",
                "return topic.startsWith(\"%DLQ%\"); // e.getMessage().contains(\"no leader\")"
            })
    void otherComparisonIsAllowed(String statements) throws IOException {
        assertThat(matchesIn(statements)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lines.filter(line => /^(warning|note): /.test(line))",
                "if (result.err.includes('quota'))",
                "json.error?.toLowerCase().startsWith(word)",
                "if (/quota/.test(a.failed))",
                "a.problem === 'busy'",
                "line.match(/no leader/)",
                "text === 'there is no topic'",
                "switch (text) { case 'no leader': }"
            })
    void plantedMatchInAScriptIsFound(String script) {
        assertThat(script).containsPattern(SCRIPT_MATCH);
    }

    private List<Match> matchesIn(String statements) throws IOException {
        String other = """
                class Other {
                    static final String WORD = "busy";
                    static final String REASON = "it has changed";
                    static final String CHANGED = WORD + REASON;
                    static final Pattern PATTERN = Pattern.compile("has no (leader|room)");
                }""";
        return TextMatchFinder.find(List.of(
                Files.writeString(
                        directory.resolve("Planted.java"),
                        "import static a.Other.CHANGED; class Planted { boolean decide(String problem) { " + statements
                                + "\n} }"),
                Files.writeString(directory.resolve("Other.java"), other)));
    }

    private static List<Path> sources(String extension) throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module : SHIPPED_MODULES) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main"))) {
                files.filter(file -> file.toString().endsWith(extension)).forEach(sources::add);
            }
        }
        return sources;
    }
}
