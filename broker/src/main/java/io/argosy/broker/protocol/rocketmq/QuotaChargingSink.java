package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.wire.access.Quota;
import io.argosy.wire.protocol.RangeDelivery;
import java.util.function.LongSupplier;

/** Charges the messages in a call's responses to the user's quota. */
final class QuotaChargingSink extends DelegatingResponseSink {

    private final UserQuota quota;
    private final LongSupplier nanoClock;

    QuotaChargingSink(ResponseSink sink, UserQuota quota, LongSupplier nanoClock) {
        super(sink);
        this.quota = quota;
        this.nanoClock = nanoClock;
    }

    @Override
    public int capToQuota(Quota rate, int requested) {
        long limit = quota.limit(rate);
        return limit > 0 ? (int) Math.min(requested, limit) : requested;
    }

    @Override
    public void next(ByteString response) {
        int messages = RangeDelivery.messageCount(response);
        if (messages > 0) {
            quota.charge(TrafficDirection.OUT, messages, response.size(), nanoClock.getAsLong());
        }
        super.next(response);
    }
}
