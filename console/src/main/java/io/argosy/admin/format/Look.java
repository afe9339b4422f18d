package io.argosy.admin.format;

/**
 * What is special about a column of a table, beginning with {@link #PLAIN}. On a terminal that is too narrow for all of
 * them some are left out. What people copy, names, ids and handles, is never broken.
 *
 * @param place in the table, from 0, if it is not the one that JSON has; else negative
 * @param leftOut 1 for the column that is left out first, 2 for the next one; 0 for one that stays
 * @param text whether it is broken between words
 * @param handle whether it gets a line of its own under each row
 * @param sparse whether it is shown only if one of its cells says something
 * @param absent what a cell says if there is no value
 * @param name whether its numbers are names, and begin at the left as those do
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
