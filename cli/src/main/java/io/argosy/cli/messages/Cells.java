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
 * The cells of one row of a table, as spreadsheets write them (RFC 4180): between quotes a cell may have the separator
 * and line breaks, and two quotes stand for one. Blanks around such quotes do not count. A quote within a cell without
 * them is a character like others.
 */
final class Cells {

    /** What spreadsheets put between cells. */
    static final String SEPARATORS = ",;\t";

    /** For a row whose last cell is like the others. */
    static final int NO_REST = -1;

    /** As many columns as a spreadsheet has. */
    private static final int COUNT_MAX = 16_384;

    private static final byte QUOTE = '"';

    private final String separators;
    private final int rest;
    private final List<byte[]> done = new ArrayList<>();
    private final ByteArrayOutputStream quoted = new ByteArrayOutputStream();
    private boolean open;
    private boolean skipsBlanks;
    private Optional<String> problem = Optional.empty();

    /** @param rest index of the cell that takes the rest of the line as it stands, unless it is between quotes */
    Cells(char separator, int rest) {
        this(String.valueOf(separator), rest);
    }

    /** For a row whose separator is not known yet: it tells where the row ends. */
    Cells() {
        this(SEPARATORS, NO_REST);
    }

    private Cells(String separators, int rest) {
        this.separators = separators;
        this.rest = rest;
    }

    /** For a table that was typed with a blank after each separator; before {@link #add}. */
    Cells skippingBlanks(boolean skips) {
        skipsBlanks = skips;
        return this;
    }

    /** The whole row; or its first line, and while it {@link #isOpen} each next one. */
    Cells add(byte[] line) {
        if (open) {
            quoted.write('\n');
        }
        int at = 0;
        while (at <= line.length && problem.isEmpty()) {
            at = cell(line, at) + 1;
            if (done.size() > COUNT_MAX) {
                problem = Optional.of("the line has more than " + COUNT_MAX + " cells");
            }
        }
        return this;
    }

    /** Returns where it ends: at a separator, or with the line. */
    private int cell(byte[] line, int from) {
        boolean goesOn = open;
        int first = afterBlanks(line, from);
        if (goesOn || (first < line.length && line[first] == QUOTE)) {
            int end = afterBlanks(line, unquote(line, goesOn ? from : first + 1));
            if (open) {
                return line.length;
            }
            byte[] value = quoted.toByteArray();
            quoted.reset();
            if (end == line.length || separators.indexOf(line[end]) >= 0) {
                done.add(value);
                return end;
            }
            if (goesOn || done.size() != rest) {
                problem = Optional.of("cell " + (done.size() + 1)
                        + " has text after its closing quote; write a quote inside a quoted cell as two quotes");
                return line.length;
            }
        }
        int end = done.size() == rest ? line.length : indexOf(line, separators, from);
        done.add(Arrays.copyOfRange(line, skipsBlanks ? first : from, end));
        return end;
    }

    /** Reads from within quotes to after the closing one, or to the end of the line. */
    private int unquote(byte[] line, int from) {
        int at = from;
        while (true) {
            int quote = indexOf(line, "\"", at);
            quoted.write(line, at, quote - at);
            open = quote == line.length;
            if (open || quote + 1 == line.length || line[quote + 1] != QUOTE) {
                return Math.min(line.length, quote + 1);
            }
            quoted.write(QUOTE);
            at = quote + 2;
        }
    }

    /** The length of the line if none of them is there. */
    private static int indexOf(byte[] line, String anyOf, int from) {
        int at = from;
        while (at < line.length && anyOf.indexOf(line[at]) < 0) {
            at++;
        }
        return at;
    }

    private static int afterBlanks(byte[] line, int from) {
        int at = from;
        while (at < line.length && line[at] == ' ') {
            at++;
        }
        return at;
    }

    /** Whether a cell goes on in the next line. */
    boolean isOpen() {
        return open;
    }

    /** Without one that {@link #isOpen}, or has a {@link #problem}. */
    List<byte[]> ended() {
        return done;
    }

    /** Why the row cannot be read; empty if it can. */
    Optional<String> problem() {
        return open ? Optional.of("the opening quote of cell " + (done.size() + 1) + " is not closed") : problem;
    }

    /** @throws CommandFailure if there is a {@link #problem} */
    List<byte[]> values() {
        problem().ifPresent(why -> {
            throw CommandFailure.usage(why);
        });
        return done;
    }

    static boolean areEmpty(List<byte[]> cells) {
        return cells.stream().allMatch(cell -> afterBlanks(cell, 0) == cell.length);
    }

    /**
     * @param what it is, for the refusal
     * @throws CommandFailure if it has another encoding: its letters would be lost
     */
    static String text(byte[] cell, String what) {
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(cell)).toString();
        } catch (CharacterCodingException e) {
            throw CommandFailure.usage(
                    "the " + what + " is not UTF-8; save the file as UTF-8, or convert it, for example with: iconv -f"
                            + " WINDOWS-1252 -t UTF-8");
        }
    }
}
