package io.argosy.broker.leader.retention;

import java.util.List;

/** Formats sizes for error messages. */
public final class ByteSizes {

    private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

    private ByteSizes() {}

    /** Formats the size for {@code --reserve}, such as "2GiB" or "6553KiB", rounded down by less than 1%. */
    public static String format(long bytes) {
        long value = bytes;
        int unit = 0;
        while (unit < UNITS.size() - 1 && value >= 1024 && (value % 1024 == 0 || value >= 200 * 1024)) {
            value /= 1024;
            unit++;
        }
        return value + UNITS.get(unit);
    }
}
