package io.argosy.broker.restore;

import java.util.Locale;

/** A loss that rejects a promotion unless the operator accepts it by its name. */
public enum PromotionLoss {
    /** Log entries that are or may be in the backup, but are not restored. */
    NEWER_ENTRIES,
    /** Changes of users and permissions after the last restored entry. */
    NEWER_USERS,
    /** The users' secrets, which the cluster secret does not decrypt. */
    USER_SECRETS,
    /** The oldest messages, which retention deletes because the log is too large for a replica. */
    OLDEST_MESSAGES,
    /** The ability to restore to the times after the promotion, because new entries may get wrong timestamps. */
    RESTORE_TIMES,
    /** The messages in corrupt objects, which a salvage has skipped. */
    DAMAGED_MESSAGES,
    /** The messages in offloaded files that the store lacks, or whose store is unreachable. */
    OFFLOADED_MESSAGES,
    /** The atomicity of the Kafka transactions that this broker group has shared with others. */
    SPLIT_TRANSACTIONS;

    /** Returns the value of {@code --accept-loss}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
