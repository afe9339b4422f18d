package io.argosy.cli.messages;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.TextFormatting;
import io.argosy.wire.name.ShellQuoting;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads the lines of a file or of standard input as raw bytes, without decoding them. Lines end with LF, CR LF or CR. A
 * leading UTF-8 byte order mark is skipped.
 */
final class InputLineReader implements AutoCloseable {

    /** The default maximum line length, which equals the maximum message body size. */
    static final int LINE_BYTES_MAX = 4 << 20;

    private static final int EOF = -1;

    /**
     * The input for one message.
     *
     * @param number the 1-based line number
     * @param lastLineNumber the number of the last line, which differs for a CSV row that spans several lines
     * @param bytes the content without the line terminator, truncated if the line is too long
     * @param sizeBytes the length of the line before truncation
     */
    @SuppressWarnings("ArrayRecordComponent") // The array is only read, and records are never compared.
    record Line(long number, long lastLineNumber, byte[] bytes, long sizeBytes) {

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
    private int bufferStart;
    private int bufferEnd;
    private long lineNumber;
    private long emptyLineCount;
    private Optional<Line> peekedLine = Optional.empty();
    /**
     * Whether the last line ended with CR, so that a directly following LF must be skipped. The LF is skipped on the
     * next read, because waiting to see if one arrives would delay the finished line.
     */
    private boolean skipLineFeed;

    /** Whether a line has ended with LF or CR LF. */
    private boolean hasLineFeed;
    /** The number of the first line that ended with CR alone, or 0. */
    private long firstCarriageReturnLine;

    private InputLineReader(InputStream in, String name, int lineBytesMax) {
        this.in = in;
        this.name = name;
        this.lineBytesMax = lineBytesMax;
    }

    /**
     * Opens a file for reading.
     *
     * @param file the file, or {@code -} for standard input
     * @param lineBytesMax the length at which lines are truncated
     * @throws CommandFailure if the file cannot be opened or is UTF-16
     */
    static InputLineReader open(Path file, int lineBytesMax) {
        boolean standardInput = file.toString().equals("-");
        String name = standardInput ? "the standard input" : file.toString();
        if (!standardInput && Files.isDirectory(file)) {
            throw CommandFailure.usage(name + " is a directory; specify one file, or run: cat "
                    + ShellQuoting.quoteLastArgument(name) + "/* | argosy produce ... -f -");
        }
        try {
            return of(standardInput ? System.in : Files.newInputStream(file), name, lineBytesMax);
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read " + name + ": " + FileErrorText.describe(e));
        }
    }

    /** @param name the input's name in error messages */
    static InputLineReader of(InputStream in, String name, int lineBytesMax) throws IOException {
        InputLineReader source = new InputLineReader(in, name, lineBytesMax);
        source.checkByteOrderMark();
        return source;
    }

    /**
     * Skips a UTF-8 byte order mark and rejects UTF-16. Waits for more input only if the first bytes could begin a byte
     * order mark.
     */
    private void checkByteOrderMark() throws IOException {
        bufferEnd = Math.max(0, in.read(buffer));
        while (bufferEnd > 0 && bufferEnd < 3 && (buffer[0] & 0xFF) >= 0xEF) {
            int count = in.read(buffer, bufferEnd, buffer.length - bufferEnd);
            if (count < 0) {
                break;
            }
            bufferEnd += count;
        }
        if (startsWith(0xEF, 0xBB, 0xBF)) {
            bufferStart = 3;
        } else if (startsWith(0xFF, 0xFE) || startsWith(0xFE, 0xFF) || looksLikeUtf16()) {
            throw CommandFailure.usage(name
                    + " is UTF-16, which is not supported; convert it to UTF-8 first: iconv -f UTF-16 -t UTF-8 FILE |"
                    + " argosy produce ... -f -");
        }
    }

    private boolean startsWith(int... bytes) {
        for (int i = 0; i < bytes.length; i++) {
            if (i >= bufferEnd || (buffer[i] & 0xFF) != bytes[i]) {
                return false;
            }
        }
        return true;
    }

    /** Detects UTF-16 without a byte order mark: in Latin text, every second byte is zero. */
    private boolean looksLikeUtf16() {
        if (bufferEnd < 4) {
            return false;
        }
        boolean little = buffer[0] != 0 && buffer[1] == 0 && buffer[2] != 0 && buffer[3] == 0;
        boolean big = buffer[0] == 0 && buffer[1] != 0 && buffer[2] == 0 && buffer[3] != 0;
        return little || big;
    }

    /**
     * Returns the next non-empty line, or empty at the end of the input.
     *
     * @throws IOException if reading fails; the message contains the line number
     */
    Optional<Line> next() throws IOException {
        Optional<Line> line = nextIncludingEmpty();
        while (line.isPresent() && line.get().sizeBytes() == 0) {
            countEmptyLine();
            line = nextIncludingEmpty();
        }
        return line;
    }

    /** Like {@link #next}, but also returns empty lines. */
    Optional<Line> nextIncludingEmpty() throws IOException {
        try {
            Optional<Line> line = peekedLine.isPresent() ? peekedLine : readLine();
            peekedLine = Optional.empty();
            return line;
        } catch (IOException e) {
            throw new IOException(
                    TextFormatting.format(
                            "line %,d of %s cannot be read: %s", lineNumber + 1, name, FileErrorText.describe(e)),
                    e);
        }
    }

    /** Returns the line that {@link #nextIncludingEmpty} will return next, without consuming it. */
    Optional<Line> peekLine() throws IOException {
        peekedLine = nextIncludingEmpty();
        return peekedLine;
    }

    void countEmptyLine() {
        emptyLineCount++;
    }

    long emptyLineCount() {
        return emptyLineCount;
    }

    /** Returns a warning if the line endings suggest that a CR inside a message was read as a line break. */
    Optional<String> lineEndingWarning() {
        return hasLineFeed && firstCarriageReturnLine > 0
                ? Optional.of(TextFormatting.format(
                        "line %,d ends with a carriage return, but other lines end with a line feed. Both were read as"
                                + " line breaks. To send bodies that contain them, use --format json",
                        firstCarriageReturnLine))
                : Optional.empty();
    }

    /**
     * Skips the input up to and including the given line number.
     *
     * @throws CommandFailure if the input has fewer lines
     */
    void skip(long lines) throws IOException {
        peekedLine = peekedLine.filter(line -> line.number() > lines);
        while (lineNumber < lines) {
            if (readLine().isEmpty()) {
                throw CommandFailure.usage(TextFormatting.format("%s has only %,d lines", name, lineNumber));
            }
        }
    }

    private Optional<Line> readLine() throws IOException {
        int next = peekByte();
        if (next == EOF) {
            return Optional.empty();
        }
        ByteArrayOutputStream kept = new ByteArrayOutputStream();
        long size = 0;
        while (next != EOF && next != '\n' && next != '\r') {
            int end = bufferStart;
            while (end < bufferEnd && buffer[end] != '\n' && buffer[end] != '\r') {
                end++;
            }
            int remaining = lineBytesMax - kept.size();
            kept.write(buffer, bufferStart, Math.min(remaining, end - bufferStart));
            size += end - bufferStart;
            bufferStart = end;
            next = peekByte();
        }
        if (next != EOF) {
            bufferStart++;
            skipLineFeed = next == '\r';
            hasLineFeed |= next == '\n';
        }
        lineNumber++;
        return Optional.of(new Line(lineNumber, kept.toByteArray(), size));
    }

    private int peekByte() throws IOException {
        while (true) {
            if (bufferStart == bufferEnd) {
                bufferStart = 0;
                bufferEnd = Math.max(0, in.read(buffer));
                if (bufferEnd == 0) {
                    return EOF;
                }
            }
            boolean skip = skipLineFeed && buffer[bufferStart] == '\n';
            hasLineFeed |= skip;
            if (skipLineFeed && !skip && firstCarriageReturnLine == 0) {
                firstCarriageReturnLine = lineNumber;
            }
            skipLineFeed = false;
            if (!skip) {
                return buffer[bufferStart];
            }
            bufferStart++;
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
