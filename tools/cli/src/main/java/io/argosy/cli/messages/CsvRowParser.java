package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.admin.CommandFailure;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Parses one CSV row into cells (RFC 4180). A quoted cell may contain separators and line breaks, and two quotes stand
 * for one. Spaces around a quoted cell are ignored. A quote inside an unquoted cell is an ordinary character.
 */
final class CsvRowParser {

    /** The supported cell separators: comma, semicolon and tab. */
    static final String SEPARATORS = ",;\t";

    /**
     * The value of the constructor's {@code remainderColumn} argument for ordinary CSV parsing. Any other value is the index of a
     * cell that takes the whole remainder of the line, including separators.
     */
    static final int NO_REST_OF_LINE_COLUMN = -1;

    /** The maximum number of cells in a row, which is the column limit of spreadsheets. */
    private static final int CELLS_MAX = 16_384;

    private static final byte QUOTE = '"';

    private final String separators;
    private final int restOfLineColumn;
    private final List<byte[]> parsedCells = new ArrayList<>();
    private final ByteArrayOutputStream quotedCell = new ByteArrayOutputStream();
    private boolean inQuotes;
    private boolean skipsBlanks;
    private Optional<String> problem = Optional.empty();

    /**
     * Creates a parser for a known separator.
     *
     * @param remainderColumn the index of the cell that takes the rest of the line verbatim, unless that cell is quoted
     */
    CsvRowParser(char separator, int remainderColumn) {
        this(String.valueOf(separator), remainderColumn);
    }

    /** Creates a parser that accepts any separator, to find the end of a row before the separator is known. */
    CsvRowParser() {
        this(SEPARATORS, NO_REST_OF_LINE_COLUMN);
    }

    private CsvRowParser(String separators, int restOfLineColumn) {
        this.separators = separators;
        this.restOfLineColumn = restOfLineColumn;
    }

    /** Sets whether spaces after a separator are skipped. Must be called before {@link #addLine}. */
    CsvRowParser skippingBlanks(boolean skips) {
        skipsBlanks = skips;
        return this;
    }

    /** Parses a whole row or its first line. While {@link #isInQuotes} is true, call this again with the next line. */
    CsvRowParser addLine(byte[] line) {
        if (inQuotes) {
            quotedCell.write('\n');
        }
        int at = 0;
        while (at <= line.length && problem.isEmpty()) {
            at = parseCell(line, at) + 1;
            if (parsedCells.size() > CELLS_MAX) {
                problem = Optional.of("the line has more than " + CELLS_MAX + " cells");
            }
        }
        return this;
    }

    /** Parses one cell, and returns the position of the following separator or of the end of the line. */
    private int parseCell(byte[] line, int from) {
        boolean continues = inQuotes;
        int first = skipSpaces(line, from);
        if (continues || (first < line.length && line[first] == QUOTE)) {
            int end = skipSpaces(line, unquote(line, continues ? from : first + 1));
            if (inQuotes) {
                return line.length;
            }
            byte[] value = quotedCell.toByteArray();
            quotedCell.reset();
            if (end == line.length || separators.indexOf(line[end]) >= 0) {
                parsedCells.add(value);
                return end;
            }
            if (continues || parsedCells.size() != restOfLineColumn) {
                problem = Optional.of("cell " + (parsedCells.size() + 1)
                        + " has text after its closing quote; write a quote inside a quoted cell as two quotes");
                return line.length;
            }
        }
        int end = parsedCells.size() == restOfLineColumn ? line.length : indexOf(line, separators, from);
        parsedCells.add(Arrays.copyOfRange(line, skipsBlanks ? first : from, end));
        return end;
    }

    /** Reads quoted text, and returns the position after the closing quote or the end of the line. */
    private int unquote(byte[] line, int from) {
        int at = from;
        while (true) {
            int quote = indexOf(line, "\"", at);
            quotedCell.write(line, at, quote - at);
            inQuotes = quote == line.length;
            if (inQuotes || quote + 1 == line.length || line[quote + 1] != QUOTE) {
                return Math.min(line.length, quote + 1);
            }
            quotedCell.write(QUOTE);
            at = quote + 2;
        }
    }

    /** Returns the position of the first of the given characters, or the line's length if none occurs. */
    private static int indexOf(byte[] line, String anyOf, int from) {
        int at = from;
        while (at < line.length && anyOf.indexOf(line[at]) < 0) {
            at++;
        }
        return at;
    }

    private static int skipSpaces(byte[] line, int from) {
        int at = from;
        while (at < line.length && line[at] == ' ') {
            at++;
        }
        return at;
    }

    /** Returns whether a quoted cell continues on the next line. */
    boolean isInQuotes() {
        return inQuotes;
    }

    /** Returns the cells that have been parsed completely so far. An unclosed or malformed cell is left out. */
    List<byte[]> completedCells() {
        return parsedCells;
    }

    /** Returns why the row is malformed, or empty if it is valid. */
    Optional<String> problem() {
        return inQuotes
                ? Optional.of("the opening quote of cell " + (parsedCells.size() + 1) + " is not closed")
                : problem;
    }

    /**
     * Returns all cells of the row.
     *
     * @throws CommandFailure if the row is malformed
     */
    List<byte[]> values() {
        problem().ifPresent(reason -> {
            throw CommandFailure.usage(reason);
        });
        return parsedCells;
    }

    static boolean areEmpty(List<byte[]> cells) {
        return cells.stream().allMatch(cell -> skipSpaces(cell, 0) == cell.length);
    }

    /**
     * Decodes a cell as UTF-8.
     *
     * @param what the field's name, for the error message
     * @throws CommandFailure if the cell is not valid UTF-8
     */
    static String decodeCell(byte[] cell, String what) {
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(cell)).toString();
        } catch (CharacterCodingException e) {
            throw CommandFailure.usage(
                    "the " + what + " is not UTF-8; save the file as UTF-8, or convert it, for example with: iconv -f"
                            + " WINDOWS-1252 -t UTF-8");
        }
    }
}
