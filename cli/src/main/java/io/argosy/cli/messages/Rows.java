package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.Words;
import io.argosy.cli.messages.LineSource.Line;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The rows of a table, without empty ones. A row is a line, or several if a cell between quotes has line breaks: those
 * become LF.
 */
final class Rows implements ManySends.Bodies {

    /** What some spreadsheets write before the titles, and none shows. */
    private static final Pattern NOTE = Pattern.compile("\"?sep=.\"?", Pattern.CASE_INSENSITIVE);

    private final LineSource lines;
    private final char separator;
    private final int rest;

    /** @param rest as for {@link Cells} */
    Rows(LineSource lines, char separator, int rest) {
        this.lines = lines;
        this.separator = separator;
        this.rest = rest;
    }

    /** @throws CommandFailure if the line is a spreadsheet's note: its user counts the titles as the first line */
    static void refuseNote(Line first) {
        String text = new String(first.bytes(), ISO_8859_1);
        CommandFailure.usageIf(
                NOTE.matcher(text).matches(),
                "line 1 is a spreadsheet directive (" + text
                        + "), and line 2 is the header row. Skip both lines with --skip-lines 2, or select columns"
                        + " by header with --columns");
    }

    @Override
    public Optional<Line> next() throws IOException {
        for (Optional<Line> line = lines.next(); line.isPresent(); line = lines.next()) {
            Cells cells = new Cells(separator, rest).add(line.get().bytes());
            if (cells.isOpen() && !line.get().isTooLong()) {
                return Optional.of(whole(lines, line.get(), cells));
            }
            if (!isEmpty(line.get().bytes())) {
                return line;
            }
            lines.leftOutEmpty();
        }
        return Optional.empty();
    }

    /** As a spreadsheet writes a row with nothing in it. */
    private boolean isEmpty(byte[] line) {
        for (byte each : line) {
            if (each != separator && each != ' ' && each != '"') {
                return false;
            }
        }
        Cells cells = new Cells(separator, Cells.NO_REST).add(line);
        return cells.problem().isEmpty() && Cells.areEmpty(cells.values());
    }

    /**
     * The row that begins with the line.
     *
     * @param cells of that line
     * @throws IOException if its quotes do not end as they must: then it is not known where the next row begins
     */
    static Line whole(LineSource lines, Line first, Cells cells) throws IOException {
        ByteArrayOutputStream row = new ByteArrayOutputStream();
        row.writeBytes(first.bytes());
        Line last = first;
        while (cells.isOpen() && row.size() < LineSource.LINE_BYTES_MAX) {
            Optional<Line> next = lines.nextOrEmpty();
            if (next.isEmpty() || next.get().isTooLong()) {
                break;
            }
            last = next.get();
            cells.add(last.bytes());
            row.write('\n');
            row.writeBytes(last.bytes());
        }
        if (cells.problem().isPresent()) {
            throw new IOException(Words.format(
                    "line %,d cannot be read: %s (read up to line %,d)",
                    first.number(), cells.problem().get(), last.number()));
        }
        return new Line(first.number(), last.number(), row.toByteArray(), row.size());
    }
}
