package io.argosy.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The hints for editors, which the build makes, and the manual have the same keys and defaults. */
final class MetadataTest {

    private static final Pattern PROPERTY_TABLE_ROW =
            Pattern.compile("(?m)^\\| `([a-z]+\\.[a-z.-]+)` \\| (?:`([^`]+)` )?\\|");

    @ParameterizedTest
    @ValueSource(strings = {"../../docs/guides/spring-boot.md", "../../docs/zh/guides/spring-boot.md"})
    void documentationListsEachPropertyWithItsDefault(Path page) throws IOException {
        Map<String, String> hinted = new TreeMap<>();
        for (JsonNode key : JsonMapper.shared()
                .readTree(Files.readString(Path.of("target/classes/META-INF/spring-configuration-metadata.json")))
                .get("properties")) {
            if (key.has("deprecation")) {
                continue;
            }
            assertThat(key.path("description").asString("")).as("%s", key).isNotEmpty();
            hinted.put(key.get("name").asString(), key.path("defaultValue").asString(""));
        }
        Map<String, String> told = new TreeMap<>();
        PROPERTY_TABLE_ROW
                .matcher(Files.readString(page))
                .results()
                .forEach(row -> told.put(row.group(1), row.group(2) == null ? "" : row.group(2)));

        assertThat(told).isNotEmpty().isEqualTo(hinted);
    }
}
