package io.argosy.archive;

import java.util.Arrays;
import java.util.UUID;

/**
 * Ends a timeline. No journal record can follow a seal, so it fences the timeline's owner.
 *
 * @param successorGroupUuid the broker group that wrote the seal
 */
public record Seal(Reason reason, UUID successorGroupUuid, long timeMillis) {

    /** Why a timeline was sealed. The codes are stored. */
    public enum Reason {
        /** A restored broker group or a standby has replaced the owner. */
        TAKE_OVER(1),
        /** The owner was forcibly recovered and continues in a new recovery epoch. */
        RECOVERY(2),
        /** The owner has begun a new timeline. Another writer stops archiving, but is not replaced. */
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
