package io.argosy.broker.state.store;

/**
 * The layout version of the state. Before it changes anything, a broker checks this number to tell whether it can open
 * a state directory or snapshot. It is stored in {@link StateStore.Family#META} as four bytes, big endian; absent means
 * 1.
 */
public final class StateLayoutVersion {

    /** The highest layout version that this broker can open. It can also open all lower versions. */
    public static final int SUPPORTED = 23;

    private StateLayoutVersion() {}

    public static byte[] key() {
        return KeyRange.LAYOUT_VERSION.start();
    }
}
