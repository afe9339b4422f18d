package io.argosy.cli.messages;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileProblem;
import io.argosy.admin.format.Words;
import io.argosy.wire.name.ShownName;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Lines of a file or of the standard input, as the bytes that they are: what they mean is up to the readers of the
 * messages. Lines end with LF, CR LF or CR. The mark that editors put before UTF-8 is no part of the first line.
 */
final class LineSource implements AutoCloseable {

    /** As much as a message may have. */
    static final int LINE_BYTES_MAX = 4 << 20;

    private static final int END = -1;

    /**
     * What becomes a message.
     *
     * @param number from 1
     * @param lastNumber another one if it is a row of a table that has several lines
     * @param bytes without what ends the line; only the first ones if it is too long
     * @param sizeBytes of the whole line
     */
    @SuppressWarnings("ArrayRecordComponent") // read only, never compared
    record Line(long number, long lastNumber, byte[] bytes, long sizeBytes) {

        Line(long number, byte[] bytes, long sizeBytes) {
            this(number, number, bytes, sizeBytes);
        }

        boolean isTooLong() {
            return sizeBytes > bytes.length;
        }
    }

    private final InputStream in;
    private final String name;
    private final int lineBytesMax;
    private final byte[] buffer = new byte[1 << 16];
    private int from;
    private int to;
    private long number;
    private long emptyLines;
    /** Was looked at, and is still to come. */
    private Optional<Line> again = Optional.empty();
    /** After a CR that ended a line: a LF belongs to it, but to wait for it would hold up the line. */
    private boolean skipLineFeed;

    private LineSource(InputStream in, String name, int lineBytesMax) {
        this.in = in;
        this.name = name;
        this.lineBytesMax = lineBytesMax;
    }

    /**
     * @param file {@code -} for the standard input
     * @param lineBytesMax a longer line is read over without being kept
     * @throws CommandFailure if it cannot be opened, or if it is text in an encoding that has no lines of bytes
     */
    static LineSource open(Path file, int lineBytesMax) {
        boolean standardInput = file.toString().equals("-");
        String name = standardInput ? "the standard input" : file.toString();
        if (!standardInput && Files.isDirectory(file)) {
            throw CommandFailure.usage(name + " is a directory; specify one file, or run: cat " + ShownName.last(name)
                    + "/* | argosy produce ... -f -");
        }
        try {
            return of(standardInput ? System.in : Files.newInputStream(file), name, lineBytesMax);
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read " + name + ": " + FileProblem.of(e));
        }
    }

    /** @param name for messages */
    static LineSource of(InputStream in, String name, int lineBytesMax) throws IOException {
        LineSource source = new LineSource(in, name, lineBytesMax);
        source.begin();
        return source;
    }

    /** Looks at the first bytes; more than one read waits for them only if the first ones could belong to a mark. */
    private void begin() throws IOException {
        to = Math.max(0, in.read(buffer));
        while (to > 0 && to < 3 && (buffer[0] & 0xFF) >= 0xEF) {
            int count = in.read(buffer, to, buffer.length - to);
            if (count < 0) {
                break;
            }
            to += count;
        }
        if (startsWith(0xEF, 0xBB, 0xBF)) {
            from = 3;
        } else if (startsWith(0xFF, 0xFE) || startsWith(0xFE, 0xFF) || looksLikeUtf16()) {
            throw CommandFailure.usage(name
                    + " is UTF-16, which is not supported; convert it to UTF-8 first: iconv -f UTF-16 -t UTF-8 FILE |"
                    + " argosy produce ... -f -");
        }
    }

    private boolean startsWith(int... bytes) {
        for (int i = 0; i < bytes.length; i++) {
            if (i >= to || (buffer[i] & 0xFF) != bytes[i]) {
                return false;
            }
        }
        return true;
    }

    /** Without a mark: every other byte is zero, as in Latin text. */
    private boolean looksLikeUtf16() {
        if (to < 4) {
            return false;
        }
        boolean little = buffer[0] != 0 && buffer[1] == 0 && buffer[2] != 0 && buffer[3] == 0;
        boolean big = buffer[0] == 0 && buffer[1] != 0 && buffer[2] == 0 && buffer[3] != 0;
        return little || big;
    }

    /**
     * The next line that is not empty; nothing at the end.
     *
     * @throws IOException if the input breaks off; its text names the line
     */
    Optional<Line> next() throws IOException {
        Optional<Line> line = nextOrEmpty();
        while (line.isPresent() && line.get().sizeBytes() == 0) {
            leftOutEmpty();
            line = nextOrEmpty();
        }
        return line;
    }

    /** As {@link #next}, but it may be an empty line. */
    Optional<Line> nextOrEmpty() throws IOException {
        try {
            return again.isPresent() ? takeAgain() : read();
        } catch (IOException e) {
            throw new IOException(
                    Words.format("line %,d of %s cannot be read: %s", number + 1, name, FileProblem.of(e)), e);
        }
    }

    /** What {@link #nextOrEmpty} will return next. */
    Optional<Line> coming() throws IOException {
        again = nextOrEmpty();
        return again;
    }

    private Optional<Line> takeAgain() {
        Optional<Line> line = again;
        again = Optional.empty();
        return line;
    }

    void leftOutEmpty() {
        emptyLines++;
    }

    /** Lines that were left out because they have nothing. */
    long emptyLines() {
        return emptyLines;
    }

    /** @throws CommandFailure if there are fewer */
    void skip(long lines) throws IOException {
        again = again.filter(line -> line.number() > lines);
        while (number < lines) {
            if (read().isEmpty()) {
                throw CommandFailure.usage(Words.format("%s has only %,d lines", name, number));
            }
        }
    }

    private Optional<Line> read() throws IOException {
        int next = peek();
        if (next == END) {
            return Optional.empty();
        }
        ByteArrayOutputStream kept = new ByteArrayOutputStream();
        long size = 0;
        while (next != END && next != '\n' && next != '\r') {
            int end = from;
            while (end < to && buffer[end] != '\n' && buffer[end] != '\r') {
                end++;
            }
            int room = lineBytesMax - kept.size();
            kept.write(buffer, from, Math.min(room, end - from));
            size += end - from;
            from = end;
            next = peek();
        }
        if (next != END) {
            from++;
            skipLineFeed = next == '\r';
        }
        number++;
        return Optional.of(new Line(number, kept.toByteArray(), size));
    }

    private int peek() throws IOException {
        while (true) {
            if (from == to) {
                from = 0;
                to = Math.max(0, in.read(buffer));
                if (to == 0) {
                    return END;
                }
            }
            if (!skipLineFeed) {
                return buffer[from];
            }
            skipLineFeed = false;
            if (buffer[from] != '\n') {
                return buffer[from];
            }
            from++;
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
