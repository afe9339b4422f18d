package io.argosy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Renders health issues in Chinese by running the console's script in Node.js. */
final class HealthIssueTexts {

    private static final Path PAGES_DIRECTORY = Path.of("../console/src/main/resources/io/argosy/console/web");

    private static final String SCRIPT = """
            import fs from 'node:fs';
            Object.defineProperty(globalThis, 'navigator', { value: { language: 'zh-CN' } });
            const { issueTexts, issueTitle, noLagHeadline } = await import('./troubles.js');
            console.log(JSON.stringify(JSON.parse(fs.readFileSync('troubles.json')).map(FUNCTION)));
            """;

    /** Matches a command with its arguments, up to where the sentence continues. */
    private static final Pattern COMMAND = Pattern.compile(
            "(?<=')argosy [^']*(?=')|argosy .*?(?= (?:says|tells|measures|ends|shows|takes) |\"|\\.?$)");

    private HealthIssueTexts() {}

    /** Returns the texts that are untranslated, lack a value, or lack a command of the English text. */
    static List<String> translationErrors(List<JsonNode> issues, Path directory)
            throws IOException, InterruptedException {
        JsonNode shown = renderInChinese("t => [issueTitle(t).join(''), ...issueTexts(t)]", issues, directory);
        List<String> faults = new ArrayList<>();
        for (int i = 0; i < issues.size(); i++) {
            JsonNode issue = issues.get(i);
            JsonNode parts = shown.get(i);
            String chinese =
                    parts.get(0).asText() + parts.get(1).asText() + parts.get(2).asText();
            String withQuoted = chinese + parts.path(3).asText();
            if (!parts.get(1).asText().matches(".*\\p{IsHan}.*")
                    || chinese.matches(".*(undefined|null|NaN|–|\\b(the|its|of|is)\\b).*")) {
                faults.add(chinese);
            }
            Stream.of(issue.get("what").asText(), issue.get("next").asText())
                    .flatMap(english -> COMMAND.matcher(english).results())
                    .filter(command -> !withQuoted.contains(command.group()))
                    .forEach(command -> faults.add(chinese + " lacks " + command.group()));
        }
        return faults;
    }

    /** Returns the results of a JavaScript function for each input. */
    static JsonNode renderInChinese(String function, List<JsonNode> inputs, Path directory)
            throws IOException, InterruptedException {
        assumeTrue(
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                        .anyMatch(each -> Files.isExecutable(Path.of(each, "node"))),
                "needs Node.js");
        for (String script : List.of("troubles.js", "components.js")) {
            Files.copy(PAGES_DIRECTORY.resolve(script), directory.resolve(script));
        }
        Files.writeString(directory.resolve("package.json"), "{\"type\": \"module\"}");
        Files.writeString(directory.resolve("show.js"), SCRIPT.replace("FUNCTION", function));
        new ObjectMapper().writeValue(directory.resolve("troubles.json").toFile(), inputs);
        Process node = new ProcessBuilder("node", "--no-warnings", "show.js")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(node.getInputStream().readAllBytes(), UTF_8);
        assertThat(node.waitFor()).as(output).isZero();
        return new ObjectMapper().readTree(output);
    }
}
