package io.argosy.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules of docs/internals/raft-rules.md and the tags of tests, here and in the broker. */
class RulesHaveTestsTest {

    private static final Pattern RULE_ROW = Pattern.compile("^\\| (R\\d+) \\|", Pattern.MULTILINE);
    private static final Pattern TAG = Pattern.compile("@Tag\\(\"(R\\d+)\"\\)");

    @Test
    void everyRuleHasATaggedTestAndEveryTagNamesARule() throws IOException {
        Set<String> tagged = new TreeSet<>();
        for (String module : List.of("raft", "broker")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/test/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    tagged.addAll(ruleNumbers(TAG, file));
                }
            }
        }

        assertThat(ruleNumbers(RULE_ROW, Path.of("../docs/internals/raft-rules.md")))
                .isNotEmpty()
                .hasSameElementsAs(tagged);
    }

    private static List<String> ruleNumbers(Pattern pattern, Path file) throws IOException {
        return pattern.matcher(Files.readString(file))
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
