package io.argosy.server.remoting;

import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v2.Message;

/** The {@code reconsumeTimes} of remoting consumers, which is stored in the message itself. */
public final class RetryCounts {

    private RetryCounts() {}

    /** The message with a count of 0, so that consumers have all their attempts again. */
    public static Message reset(Message message) {
        ClassicPart part = StoredForm.partOf(message);
        return part.getReconsumeTimes() == 0
                ? message
                : StoredForm.withPart(
                        message, part.toBuilder().clearReconsumeTimes().build());
    }
}
