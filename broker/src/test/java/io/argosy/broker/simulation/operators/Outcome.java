package io.argosy.broker.simulation.operators;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The situations that a range of seeds must reach, so that no rule holds only because it was never tested. */
enum Outcome {
    PLANNED_HAND_OVER,
    UNPLANNED_TAKE_OVER,
    COPY,
    RESTORE_TO_A_TIME,
    PROMOTION_AT_A_WRONG_CLOCK,
    UPLOAD_DURING_PROMOTION,
    CANCEL_WINS_AGAINST_PROMOTION,
    PROMOTION_WINS_AGAINST_CANCEL,
    RESUMED_AFTER_SEAL,
    SEND_REJECTED_AFTER_SEAL,
    BACKUP_GAP,
    REJECTED_BY_REPLAY,
    REJECTED_BY_HAND_OVER_MARK,
    REJECTED_BY_STORE_OWNER,
    REJECTED_BY_USERS,
    REJECTED_BY_FREE_SPACE,
    REJECTED_BY_CLOCKS,
    LOST_BY_RETENTION,
    LOST_IN_SALVAGE,
    LOST_WITHOUT_UPLOAD,
    LOST_AFTER_RESTORE_TIME,
    LOST_AS_ACCEPTED,
    TAKE_OVER_OF_OFFLOADED_FILES,
    COPY_OF_OFFLOADED_FILES,
    OFFLOADED_FILE_EXPIRED,
    OLD_KEY_REMOVED;

    static Optional<Outcome> forFailedCheck(String check) {
        String name = "REJECTED_BY_" + check.toUpperCase(Locale.ROOT).replace("-", "_");
        return Arrays.stream(values())
                .filter(outcome -> outcome.name().equals(name))
                .findFirst();
    }
}
