package io.argosy.admin.format;

import io.argosy.admin.format.OutputFields.Heading;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;

/**
 * Renders a text table. Columns are as wide as their widest cell, and numbers are right-aligned. Wide characters, such
 * as CJK, count as two terminal columns.
 */
public final class TextTable {

    /** The maximum width for output that does not go to a terminal. Each row is then one line. */
    public static final int UNLIMITED = 1_000_000;

    /** With {@link #UNLIMITED} width, a longer text shifts the rest of its own row instead of widening all rows. */
    private static final int ALIGNED_TEXT_WIDTH_MAX = 100;

    private static final String COLUMN_GAP = "  ";
    /** The minimum width to which a text column shrinks on a narrow terminal. */
    private static final int TEXT_WIDTH_MIN = 20;

    private static final Pattern NUMBER = Pattern.compile("-|\\d[\\d.,]*");

    /** @param index the position of the column's cell in each row */
    private record Column(Heading heading, int index, boolean numeric, int width) {

        int widthMin() {
            return heading.layout().wrappable()
                    ? Math.min(width, Math.max(TEXT_WIDTH_MIN, TextTable.width(heading.title())))
                    : width;
        }

        Column withWidth(int columns) {
            return new Column(heading, index, numeric, columns);
        }
    }

    private final int widthMax;
    private final List<Column> columns = new ArrayList<>();
    /** The column, such as a long ID, that is printed below each row because the table is too wide. */
    private Optional<Column> overflowColumn = Optional.empty();

    private TextTable(List<Heading> headings, List<List<String>> rows, int widthMax) {
        this.widthMax = widthMax;
        for (int i = 0; i < headings.size(); i++) {
            Heading heading = headings.get(i);
            int width = width(heading.title());
            boolean number = !heading.layout().name();
            boolean empty = true;
            for (List<String> row : rows) {
                String cell = row.get(i);
                if (widthMax != UNLIMITED || !heading.layout().wrappable() || width(cell) <= ALIGNED_TEXT_WIDTH_MAX) {
                    width = Math.max(width, width(cell));
                }
                number &= NUMBER.matcher(cell).matches();
                empty &= cell.isEmpty();
            }
            if (!empty || !heading.layout().hiddenIfEmpty()) {
                columns.add(new Column(heading, i, number, width));
            }
        }
    }

    /**
     * Renders the table.
     *
     * @param columnsMax the maximum width; columns are dropped or wrapped to fit, as their headings specify
     */
    public static String render(List<Heading> headings, List<List<String>> rows, int columnsMax) {
        TextTable table = new TextTable(headings, rows, columnsMax);
        table.fitToWidth();
        StringBuilder text = new StringBuilder();
        table.appendRow(headings.stream().map(Heading::title).toList(), text);
        rows.forEach(row -> table.appendRow(row, text));
        return text.toString();
    }

    private void fitToWidth() {
        if (isTooWide()) {
            overflowColumn = columns.stream()
                    .filter(column -> column.heading.layout().overflowsToOwnLine())
                    .findFirst();
            overflowColumn.ifPresent(columns::remove);
        }
        columns.stream()
                .filter(column -> column.heading.layout().hideOrderWhenTooWide() > 0)
                .sorted(Comparator.comparingInt(
                        column -> column.heading.layout().hideOrderWhenTooWide()))
                .toList()
                .forEach(column -> {
                    if (isTooWide()) {
                        columns.remove(column);
                    }
                });
        shrinkTextColumns();
    }

    private boolean isTooWide() {
        return totalWidth(Column::widthMin) > widthMax;
    }

    private int totalWidth(ToIntFunction<Column> width) {
        return columns.stream().mapToInt(width).sum() + COLUMN_GAP.length() * (columns.size() - 1);
    }

    /**
     * Narrows the widest wrappable column by one character at a time until the table fits the terminal. Gives up once
     * all such columns are at their minimum width.
     */
    private void shrinkTextColumns() {
        for (int total = totalWidth(Column::width); total > widthMax; total--) {
            Optional<Column> widest = columns.stream()
                    .filter(column -> column.width > column.widthMin())
                    .max(Comparator.comparingInt(Column::width));
            if (widest.isEmpty()) {
                return;
            }
            columns.set(columns.indexOf(widest.get()), widest.get().withWidth(widest.get().width - 1));
        }
    }

    private void appendRow(List<String> row, StringBuilder text) {
        List<List<String>> cells = new ArrayList<>();
        int lines = 1;
        for (Column column : columns) {
            List<String> cell = wrap(row.get(column.index), widthMax == UNLIMITED ? UNLIMITED : column.width);
            cells.add(cell);
            lines = Math.max(lines, cell.size());
        }
        for (int at = 0; at < lines; at++) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < cells.size(); i++) {
                String part = at < cells.get(i).size() ? cells.get(i).get(at) : "";
                String space = " ".repeat(Math.max(0, columns.get(i).width - width(part)));
                line.append(columns.get(i).numeric ? space + part : part + space)
                        .append(COLUMN_GAP);
            }
            text.append(line.toString().stripTrailing()).append(System.lineSeparator());
        }
        overflowColumn.ifPresent(
                column -> text.append(COLUMN_GAP).append(row.get(column.index)).append(System.lineSeparator()));
    }

    /** Wraps a cell at spaces, or within a word that is longer than the column. */
    private static List<String> wrap(String cell, int columnsMax) {
        if (width(cell) <= columnsMax) {
            return List.of(cell);
        }
        List<String> lines = new ArrayList<>();
        int from = 0;
        int space = -1;
        int columns = 0;
        int at = 0;
        while (at < cell.length()) {
            int next = width(cell.codePointAt(at));
            if (columns + next > columnsMax) {
                int end = cell.charAt(at) != ' ' && space > from ? space : at;
                lines.add(cell.substring(from, end));
                from = cell.charAt(end) == ' ' ? end + 1 : end;
                at = from;
                columns = 0;
                continue;
            }
            if (cell.charAt(at) == ' ') {
                space = at;
            }
            columns += next;
            at += Character.charCount(cell.codePointAt(at));
        }
        lines.add(cell.substring(from));
        return lines;
    }

    /** Returns the display width in terminal columns. */
    private static int width(String text) {
        return text.codePoints().map(TextTable::width).sum();
    }

    private static int width(int codePoint) {
        if (codePoint < 0x300) {
            return 1;
        }
        return switch (Character.getType(codePoint)) {
            case Character.NON_SPACING_MARK, Character.ENCLOSING_MARK, Character.FORMAT -> 0;
            default -> isWide(codePoint) ? 2 : 1;
        };
    }

    /** Returns whether the character is in one of the common wide or fullwidth blocks of Unicode Standard Annex 11. */
    private static boolean isWide(int codePoint) {
        return (codePoint >= 0x1100 && codePoint <= 0x115F)
                || (codePoint >= 0x2E80 && codePoint <= 0xA4CF && codePoint != 0x303F)
                || (codePoint >= 0xAC00 && codePoint <= 0xD7A3)
                || (codePoint >= 0xF900 && codePoint <= 0xFAFF)
                || (codePoint >= 0xFE30 && codePoint <= 0xFE6F)
                || (codePoint >= 0xFF00 && codePoint <= 0xFF60)
                || (codePoint >= 0xFFE0 && codePoint <= 0xFFE6)
                || (codePoint >= 0x1F300 && codePoint <= 0x1FAFF)
                || (codePoint >= 0x20000 && codePoint <= 0x3FFFD);
    }
}
