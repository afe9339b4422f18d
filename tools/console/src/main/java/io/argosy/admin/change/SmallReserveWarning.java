package io.argosy.admin.change;

import io.argosy.admin.format.TextFormatting;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;

/** Warns about a reserve that is valid, but too small to be useful. */
final class SmallReserveWarning {

    /** The default size limit of one batch of the Argosy Java client. */
    private static final int USEFUL_MEBIBYTES_MIN = 1;

    private SmallReserveWarning() {}

    /** Returns the warning, or an empty list if the reserve is large enough or is 0, which means no reserve. */
    static List<String> warningsFor(String topic, long reserveBytes) {
        if (reserveBytes == 0 || reserveBytes >= (long) USEFUL_MEBIBYTES_MIN << 20) {
            return List.of();
        }
        return List.of("warning: the reserve of topic " + topic + " is only " + TextFormatting.formatSize(reserveBytes)
                + ", which a single message or batch can fill. Use at least " + USEFUL_MEBIBYTES_MIN
                + "MiB: argosy topic alter --reserve SIZE " + ShellQuoting.quoteLastArgument(topic));
    }
}
