package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import java.util.function.LongSupplier;

/** Charges the messages in a call's responses to the user's quota. */
final class QuotaChargingSink extends DelegatingResponseSink {

    /** The first byte of a response that delivers a message: the tag of {@code Message message = 2}. */
    private static final byte MESSAGE_FIELD_TAG = 0x12;

    private final UserQuota quota;
    private final LongSupplier nanoClock;

    QuotaChargingSink(ResponseSink sink, UserQuota quota, LongSupplier nanoClock) {
        super(sink);
        this.quota = quota;
        this.nanoClock = nanoClock;
    }

    @Override
    public void next(ByteString response) {
        if (!response.isEmpty() && response.byteAt(0) == MESSAGE_FIELD_TAG) {
            quota.charge(TrafficDirection.OUT, 1, response.size(), nanoClock.getAsLong());
        }
        super.next(response);
    }
}
