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
public record Look(int place, int leftOut, boolean text, boolean handle, boolean sparse, String absent, boolean name) {

    public static final Look PLAIN = new Look(-1, 0, false, false, false, "", false);

    public static final Look SPARSE = new Look(-1, 0, false, false, true, "", false);

    public static final Look HANDLE = new Look(-1, 0, false, true, false, "", false);

    public static final Look NAME = new Look(-1, 0, false, false, false, "", true);

    public Look at(int index) {
        return new Look(index, leftOut, text, handle, sparse, absent, name);
    }

    public Look leftOut(int turn) {
        return new Look(place, turn, text, handle, sparse, absent, name);
    }

    public Look broken() {
        return new Look(place, leftOut, true, handle, sparse, absent, name);
    }

    public Look orElse(String cell) {
        return new Look(place, leftOut, text, handle, sparse, cell, name);
    }
}
