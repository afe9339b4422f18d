package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import io.argosy.wire.protocol.Statuses;

/** Maps the errors of the broker API to RocketMQ's statuses, which the streaming protocol also uses. */
public final class ErrorStatuses {

    private ErrorStatuses() {}

    /** Every error code has a RocketMQ code of the same name. */
    public static Code code(ErrorCode code) {
        return Code.valueOf(code.name());
    }

    public static Status of(BrokerError error) {
        return Statuses.of(code(error.code()), error.text());
    }
}
