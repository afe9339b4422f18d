package io.argosy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.cli.output.StandardOutput;
import io.argosy.cli.output.StandardOutput.Destination;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Text passes through the CLI unchanged in any locale. Control characters are escaped only on a terminal. */
final class TextTest {

    private static final String REPLACEMENT_CHARS = "\uFFFD\uFFFD";

    @Test
    void undecodableArgumentsAreRecoveredFromRawBytes() {
        byte[] commandLine = "java\0-cp\0x\0Main\0produce\0-m\0Grüße 订单\0\0".getBytes(UTF_8);

        assertThat(ArgumentCharsetRecovery.recoverArguments(
                        commandLine, new String[] {"produce", "-m", REPLACEMENT_CHARS, ""}, Optional.empty()))
                .containsExactly("produce", "-m", "Grüße 订单", "");
    }

    @Test
    void argumentsInTheLocaleCharsetAreDecoded() {
        Charset gbk = Charset.forName("GBK");
        byte[] commandLine = "java\0-m\0订单\0".getBytes(gbk);
        String[] args = {"-m", REPLACEMENT_CHARS};

        assertThat(ArgumentCharsetRecovery.recoverArguments(commandLine, args, Optional.of(gbk)))
                .containsExactly("-m", "订单");
        assertThatThrownBy(() -> ArgumentCharsetRecovery.recoverArguments(commandLine, args, Optional.empty()))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("argument 2")
                .hasMessageContaining("UTF-8");
    }

    @Test
    void controlCharactersAreEscapedOnlyOnATerminal() {
        String text = "\u001b[31mred\u0007 and \u009b5n\tof\nGrüße";

        assertThat(printedText(text, Destination.TERMINAL)).isEqualTo("\\u001b[31mred\\u0007 and \\u009b5n\tof\nGrüße");
        assertThat(printedText(text, Destination.PIPE)).isEqualTo(text);
        assertThat(printedText(text, Destination.FILE)).isEqualTo(text);
        assertThat(ControlCharEscaper.escape("two\nlines\tof\r\u001b")).isEqualTo("two\\nlines\\tof\\r\\u001b");
    }

    @Test
    void outputRecordsTheCauseOfAWriteFailure() {
        StandardOutput full = new StandardOutput(
                new OutputStream() {
                    @Override
                    public void write(int one) throws IOException {
                        throw new IOException("No space left on device");
                    }
                },
                Destination.FILE);

        full.println("text");

        assertThat(full.checkError()).isTrue();
        assertThat(full.failure()).isEqualTo("No space left on device");
    }

    private static String printedText(String text, Destination kind) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintWriter writer = StandardOutput.escapingWriterIfTerminal(new StandardOutput(bytes, kind));
        writer.print(text);
        writer.flush();
        return bytes.toString(UTF_8);
    }
}
