package io.argosy.admin.format;

/**
 * The layout of a table column, derived from {@link #PLAIN}. On a narrow terminal, some columns are dropped or wrapped.
 * Values that users copy, such as names, IDs and handles, are never wrapped.
 *
 * @param place the 0-based position in the table, or negative to keep the declaration order
 * @param leftOut the order in which columns are dropped, starting with 1; 0 for a column that is always shown
 * @param text whether the cells may be wrapped
 * @param handle whether the cell moves to its own line below the row if the table is too wide
 * @param sparse whether the column is hidden if all its cells are empty
 * @param absent the text of a cell without a value
 * @param name whether numeric values are identifiers, and therefore left-aligned
 */
public record ColumnLayout(
        int place, int leftOut, boolean text, boolean handle, boolean sparse, String absent, boolean name) {

    public static final ColumnLayout PLAIN = new ColumnLayout(-1, 0, false, false, false, "", false);

    public static final ColumnLayout SPARSE = new ColumnLayout(-1, 0, false, false, true, "", false);

    public static final ColumnLayout HANDLE = new ColumnLayout(-1, 0, false, true, false, "", false);

    public static final ColumnLayout NAME = new ColumnLayout(-1, 0, false, false, false, "", true);

    public ColumnLayout at(int index) {
        return new ColumnLayout(index, leftOut, text, handle, sparse, absent, name);
    }

    public ColumnLayout leftOut(int turn) {
        return new ColumnLayout(place, turn, text, handle, sparse, absent, name);
    }

    public ColumnLayout wrapped() {
        return new ColumnLayout(place, leftOut, true, handle, sparse, absent, name);
    }

    public ColumnLayout orElse(String cell) {
        return new ColumnLayout(place, leftOut, text, handle, sparse, cell, name);
    }
}
