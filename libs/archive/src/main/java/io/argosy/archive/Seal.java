package io.argosy.archive;

import java.util.Arrays;
import java.util.UUID;

/**
 * The final record of a backup timeline. Nothing can be appended after it, so it locks out the broker group that was
 * writing the timeline.
 *
 * @param successorGroupUuid the broker group that wrote the seal
 */
public record Seal(Reason reason, UUID successorGroupUuid, long timeMillis) {

    /** The reason why a backup timeline was closed to writes. The numeric codes are stored in the backup. */
    public enum Reason {
        /** A restored or standby broker group has replaced the broker group that wrote the timeline. */
        TAKE_OVER(1),
        /** The broker group that wrote the timeline went through a forced recovery, and continues in a new timeline. */
        RECOVERY(2),
        /**
         * The backup was restarted in a new timeline. A broker group that still writes the old timeline stops its
         * backup, but keeps serving clients.
         */
        RESET(3);

        private final int code;

        Reason(int code) {
            this.code = code;
        }
    }

    void encode(FieldWriter out) {
        out.putByte(reason.code).putUuid(successorGroupUuid).putLong(timeMillis);
    }

    static Seal decode(FieldReader in) {
        int code = in.getByte();
        Reason reason = Arrays.stream(Reason.values())
                .filter(candidate -> candidate.code == code)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("seal reason " + code));
        return new Seal(reason, in.getUuid(), in.getLong());
    }
}
