package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.proto.v1.RangeReceiveResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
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
    public void next(ByteString response) {
        int messages = messageCount(response);
        if (messages > 0) {
            quota.charge(TrafficDirection.OUT, messages, response.size(), nanoClock.getAsLong());
        }
        super.next(response);
    }

    /** Reads only the first field, which shows whether a receive or pull response delivers messages. */
    private static int messageCount(ByteString response) {
        CodedInputStream in = response.newCodedInput();
        try {
            return switch (WireFormat.getTagFieldNumber(in.readTag())) {
                case RangeReceiveResponse.MESSAGE_FIELD_NUMBER -> 1;
                case RangeReceiveResponse.MESSAGE_COUNT_FIELD_NUMBER -> in.readUInt32();
                default -> 0;
            };
        } catch (IOException e) {
            throw new UncheckedIOException("the broker has encoded an invalid response", e);
        }
    }
}
