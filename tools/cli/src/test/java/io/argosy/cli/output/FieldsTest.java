package io.argosy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class FieldsTest {

    private final OutputFields<String> fields = new OutputFields<String>()
            .columnAndJson(
                    "LENGTH",
                    "length",
                    String::length,
                    ColumnLayout.PLAIN.atPosition(2).withHideOrder(2))
            .columnAndJson("LETTERS", "letters", word -> List.of("x", word), ColumnLayout.PLAIN.withHideOrder(1))
            .json("word", word -> word)
            .columnAndJson("ABSENT", "absent", word -> Optional.empty(), ColumnLayout.SPARSE.withPlaceholder("-"))
            .jsonIfSet("empty", word -> "")
            .json(String::length, new OutputFields<Integer>().json("since", Instant::ofEpochSecond));

    @Test
    void jsonKeepsFieldOrderAndOmitsAbsentValues() {
        assertThat(fields.json("ab"))
                .hasToString(
                        "{\"length\":2,\"letters\":[\"x\",\"ab\"],\"word\":\"ab\",\"since\":\"1970-01-01T00:00:02Z\"}");
        assertThat(fields.toJsonArray(List.of("ab")).get(0)).isEqualTo(fields.json("ab"));
    }

    @Test
    void tableColumnsAreInTheConfiguredOrder() {
        assertThat(TerminalTable.render(fields, List.of("ab")).lines())
                .containsExactly("LETTERS  ABSENT  LENGTH", "x, ab         -       2");
    }
}
