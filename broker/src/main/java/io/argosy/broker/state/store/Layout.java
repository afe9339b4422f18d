package io.argosy.broker.state.store;

import java.nio.charset.StandardCharsets;

/**
 * By this number each version of the program tells whether it can open a state, in its folder or in a snapshot, before
 * it touches anything. It stands in {@link StateStore.Family#META}, four bytes, big endian; not there means 1.
 */
public final class Layout {

    /** The highest one that this program opens; it opens all below as well. */
    public static final int KNOWN = 14;

    private Layout() {}

    /** Where it stands. */
    public static byte[] key() {
        return "layout".getBytes(StandardCharsets.US_ASCII);
    }
}
