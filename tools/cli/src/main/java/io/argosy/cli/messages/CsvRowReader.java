package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.messages.InputLineReader.Line;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads the non-empty rows of a CSV file. A row spans several lines if a quoted cell contains line breaks, which are
 * normalized to LF.
 */
final class CsvRowReader implements BulkMessageSender.BodySource {

    /** The {@code sep=} directive that some spreadsheets write before the header row and never display. */
    private static final Pattern SEPARATOR_DIRECTIVE = Pattern.compile("\"?sep=.\"?", Pattern.CASE_INSENSITIVE);

    private final InputLineReader lines;
    private final char separator;
    private final int restOfLineColumn;

    /**
     * Creates a reader.
     *
     * @param restOfLineColumn the index of the cell that extends to the end of the line, including any separators, or
     *     {@link CsvRowParser#NO_REST_OF_LINE_COLUMN}
     */
    CsvRowReader(InputLineReader lines, char separator, int restOfLineColumn) {
        this.lines = lines;
        this.separator = separator;
        this.restOfLineColumn = restOfLineColumn;
    }

    /**
     * Rejects a file whose first line is a spreadsheet's {@code sep=} directive. Spreadsheets hide that line, so the
     * user would probably skip too few lines and send the header row as a message.
     *
     * @throws CommandFailure if the line is such a directive
     */
    static void rejectSeparatorDirective(Line first) {
        String text = new String(first.bytes(), ISO_8859_1);
        CommandFailure.throwUsageErrorIf(
                SEPARATOR_DIRECTIVE.matcher(text).matches(),
                "line 1 is a spreadsheet directive (" + text
                        + "), and line 2 is the header row. Skip both lines with --skip-lines 2, or select columns"
                        + " by header with --columns");
    }

    @Override
    public Optional<Line> next() throws IOException {
        for (Optional<Line> line = lines.next(); line.isPresent(); line = lines.next()) {
            CsvRowParser cells = new CsvRowParser(separator, restOfLineColumn)
                    .addLine(line.get().bytes());
            if (cells.isInQuotes() && !line.get().isTooLong()) {
                return Optional.of(readFullRow(lines, line.get(), cells));
            }
            if (!isEmpty(line.get().bytes())) {
                return line;
            }
            lines.countEmptyLine();
        }
        return Optional.empty();
    }

    /** Returns whether the row contains only empty cells. */
    private boolean isEmpty(byte[] line) {
        for (byte each : line) {
            if (each != separator && each != ' ' && each != '"') {
                return false;
            }
        }
        CsvRowParser cells = new CsvRowParser(separator, CsvRowParser.NO_REST_OF_LINE_COLUMN).addLine(line);
        return cells.problem().isEmpty() && CsvRowParser.areEmpty(cells.values());
    }

    /**
     * Reads the remaining lines of a multi-line row, and returns the whole row.
     *
     * @param cells the parser that has consumed the first line
     * @throws IOException if the quoting is malformed, so that the start of the next row is unknown
     */
    static Line readFullRow(InputLineReader lines, Line first, CsvRowParser cells) throws IOException {
        ByteArrayOutputStream row = new ByteArrayOutputStream();
        row.writeBytes(first.bytes());
        Line last = first;
        while (cells.isInQuotes() && row.size() < InputLineReader.LINE_BYTES_MAX) {
            Optional<Line> next = lines.nextIncludingEmpty();
            if (next.isEmpty() || next.get().isTooLong()) {
                break;
            }
            last = next.get();
            cells.addLine(last.bytes());
            row.write('\n');
            row.writeBytes(last.bytes());
        }
        if (cells.problem().isPresent()) {
            throw new IOException(TextFormatting.format(
                    "line %,d cannot be read: %s (read up to line %,d)",
                    first.number(), cells.problem().get(), last.number()));
        }
        return new Line(first.number(), last.number(), row.toByteArray(), row.size());
    }
}
