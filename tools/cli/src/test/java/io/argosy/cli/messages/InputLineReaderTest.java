package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.messages.InputLineReader.Line;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each line of a file becomes one message with unchanged bytes. */
final class InputLineReaderTest {

    private static final int LINE_MAX = InputLineReader.LINE_BYTES_MAX;

    @Test
    void allLineEndingsAreAcceptedAndEmptyLinesSkipped() throws IOException {
        List<Line> lines = read("unix\nwindows\r\n\r\nold mac\rlast".getBytes(UTF_8));

        assertThat(lines)
                .extracting(line -> new String(line.bytes(), UTF_8))
                .containsExactly("unix", "windows", "old mac", "last");
        assertThat(lines).extracting(Line::number).containsExactly(1L, 2L, 4L, 5L);
    }

    @Test
    void bytesOfAnyEncodingArePreserved() throws IOException {
        byte[] gbk = "订单\n".getBytes(Charset.forName("GBK"));

        assertThat(read(gbk))
                .singleElement()
                .satisfies(line -> assertThat(line.bytes()).isEqualTo("订单".getBytes(Charset.forName("GBK"))));
        assertThat(read("été".getBytes(ISO_8859_1)))
                .singleElement()
                .satisfies(line -> assertThat(line.bytes()).isEqualTo("été".getBytes(ISO_8859_1)));
    }

    @Test
    void utf8ByteOrderMarkIsSkipped() throws IOException {
        assertThat(read("\uFEFFfirst\n\uFEFFsecond".getBytes(UTF_8)))
                .extracting(line -> new String(line.bytes(), UTF_8))
                .containsExactly("first", "\uFEFFsecond");
    }

    @Test
    void utf16IsRejectedWithOrWithoutByteOrderMark() {
        for (Charset charset : List.of(UTF_16, UTF_16LE, Charset.forName("UTF-16BE"))) {
            assertThatThrownBy(() -> read("first\nsecond".getBytes(charset)))
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageContaining("UTF-16")
                    .hasMessageContaining("iconv");
        }
    }

    @Test
    void directoryAsInputIsRejected(@TempDir Path directory) {
        assertThatThrownBy(() -> InputLineReader.open(directory, LINE_MAX))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("is a directory");
    }

    @Test
    void lineIsReturnedWithoutWaitingForTheNext() throws IOException {
        InputLineReader source = InputLineReader.of(
                streamFailingAfter("a\r\n", new AssertionError("waits for input that was not typed yet")),
                "the standard input",
                LINE_MAX);

        assertThat(source.next()).isPresent();
    }

    @Test
    void oversizedLineIsTruncatedAndReportsItsFullSize() throws IOException {
        byte[] bytes = new byte[LINE_MAX + 7];
        bytes[bytes.length - 2] = '\n';

        List<Line> lines = read(bytes);

        assertThat(lines).extracting(Line::isTooLong).containsExactly(true, false);
        assertThat(lines.get(0).sizeBytes()).isEqualTo(LINE_MAX + 5L);
        assertThat(lines.get(0).bytes()).hasSize(LINE_MAX);
    }

    @Test
    void readErrorReportsTheLineNumber() throws IOException {
        InputLineReader source = InputLineReader.of(
                streamFailingAfter("one\ntwo\nthr", new IOException("Input/output error")), "jobs.txt", LINE_MAX);
        source.skip(2);

        assertThatThrownBy(source::next).hasMessage("line 3 of jobs.txt cannot be read: Input/output error");
    }

    private static InputStream streamFailingAfter(String text, Throwable failure) {
        return new SequenceInputStream(new ByteArrayInputStream(text.getBytes(UTF_8)), new InputStream() {
            @Override
            public int read() throws IOException {
                return read(new byte[1], 0, 1);
            }

            @Override
            public int read(byte[] buffer, int from, int count) throws IOException {
                if (failure instanceof Error error) {
                    throw error;
                }
                throw (IOException) failure;
            }
        });
    }

    @Test
    void linesCanBeSkippedButNotBeyondTheEnd() throws IOException {
        InputLineReader source =
                InputLineReader.of(new ByteArrayInputStream("one\n\nthree".getBytes(UTF_8)), "jobs.txt", LINE_MAX);
        source.skip(2);

        assertThat(source.next()).map(Line::number).hasValue(3L);
        assertThatThrownBy(() -> source.skip(4)).hasMessage("jobs.txt has only 3 lines");
    }

    private static List<Line> read(byte[] bytes) throws IOException {
        InputLineReader source = InputLineReader.of(new ByteArrayInputStream(bytes), "test", LINE_MAX);
        List<Line> lines = new ArrayList<>();
        for (Optional<Line> next = source.next(); next.isPresent(); next = source.next()) {
            lines.add(next.get());
        }
        return lines;
    }
}
