package io.argosy.admin.health;

import java.util.List;
import java.util.OptionalLong;

/**
 * Dead letters of a consumer group in all broker groups together. They outlive their group.
 *
 * @param all that are stored, also those that have gone back
 * @param waiting those that have not gone back; empty if that is not known
 * @param failedAgain those of the waiting ones whose message had been sent back before
 * @param moreFailedAgain not all were looked at for that
 */
public record LetterSum(
        String group,
        List<String> brokerGroups,
        long all,
        OptionalLong waiting,
        long failedAgain,
        boolean moreFailedAgain) {

    /** Those that are known to wait. */
    public long known() {
        return waiting.orElse(0);
    }
}
