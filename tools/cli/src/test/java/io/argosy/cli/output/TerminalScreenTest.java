package io.argosy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

final class TerminalScreenTest {

    private final StringWriter output = new StringWriter();

    private String render(int rows, String text) {
        new TerminalScreen(new PrintWriter(output), () -> rows).show(text);
        return output.toString()
                .replace("\u001b[H", "<top>")
                .replace("\u001b[K", "")
                .replace("\u001b[J", "<end>");
    }

    @Test
    void redrawReplacesThePreviousText() {
        assertThat(render(24, "one\ntwo\n").lines()).containsExactly("<top>one", "two", "<end>");
    }

    /** Otherwise the most important lines, which come first, would scroll away. */
    @Test
    void linesBeyondTheScreenHeightAreReplacedByTheirCount() {
        assertThat(render(4, "1\n2\n3\n4\n5\n").lines())
                .containsExactly("<top>1", "2", "... and 3 more lines", "<end>");
    }

    @Test
    void controlCharactersAreEscaped() {
        assertThat(render(24, "a\u001b[2Jb")).contains("a\\u001b[2Jb");
    }
}
