package io.argosy.admin.format;

/**
 * The layout of a table column, derived from {@link #PLAIN}. On a narrow terminal, some columns are dropped or wrapped.
 * Values that users copy, such as names, IDs and handles, are never wrapped.
 *
 * @param position the 0-based position in the table, or negative to keep the declaration order
 * @param hideOrderWhenTooWide the order in which columns are dropped, starting with 1; 0 for a column that is always shown
 * @param wrappable whether the cells may be wrapped
 * @param overflowsToOwnLine whether the cell moves to its own line below the row if the table is too wide
 * @param hiddenIfEmpty whether the column is hidden if all its cells are empty
 * @param placeholder the text of a cell without a value
 * @param name whether numeric values are identifiers, and therefore left-aligned
 */
public record ColumnLayout(
        int position,
        int hideOrderWhenTooWide,
        boolean wrappable,
        boolean overflowsToOwnLine,
        boolean hiddenIfEmpty,
        String placeholder,
        boolean name) {

    public static final ColumnLayout PLAIN = new ColumnLayout(-1, 0, false, false, false, "", false);

    public static final ColumnLayout SPARSE = new ColumnLayout(-1, 0, false, false, true, "", false);

    public static final ColumnLayout HANDLE = new ColumnLayout(-1, 0, false, true, false, "", false);

    public static final ColumnLayout NAME = new ColumnLayout(-1, 0, false, false, false, "", true);

    public ColumnLayout atPosition(int index) {
        return new ColumnLayout(
                index, hideOrderWhenTooWide, wrappable, overflowsToOwnLine, hiddenIfEmpty, placeholder, name);
    }

    public ColumnLayout withHideOrder(int turn) {
        return new ColumnLayout(position, turn, wrappable, overflowsToOwnLine, hiddenIfEmpty, placeholder, name);
    }

    public ColumnLayout wrapped() {
        return new ColumnLayout(
                position, hideOrderWhenTooWide, true, overflowsToOwnLine, hiddenIfEmpty, placeholder, name);
    }

    public ColumnLayout withPlaceholder(String cell) {
        return new ColumnLayout(
                position, hideOrderWhenTooWide, wrappable, overflowsToOwnLine, hiddenIfEmpty, cell, name);
    }
}
