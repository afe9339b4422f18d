package io.argosy.wire.protocol;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.ReceiveMessageRequest;
import java.time.Duration;

/**
 * Defines lease renewal for push consumers. A lease is the time for which a delivered message stays invisible to other
 * consumers. A consumer that supports renewal gets short leases and extends them with {@code RenewLeases}.
 *
 * <p>The consumer announces its support in field {@value #RENEWAL_FLAG_FIELD_NUMBER} of its receive requests. The public protocol lacks
 * that field, so servers forward it unchanged, and a broker that cannot renew ignores it and grants a long lease.
 */
public final class LeaseRenewalTerms {

    /** How long a message stays invisible to other consumers after its delivery or last renewal. */
    public static final Duration LEASE_DURATION = Duration.ofSeconds(30);

    /**
     * The time between two renewals of a message's lease. It is a third of the lease duration, so that the lease does
     * not expire if one renewal is lost.
     */
    public static final Duration INTERVAL = Duration.ofSeconds(10);

    /**
     * The time after a delivery at which the consumer stops renewing the message's lease, so that the message is
     * redelivered if the application's listener hangs.
     */
    public static final Duration TOTAL_LEASE_MAX = Duration.ofHours(3);

    /** The maximum number of receipt handles in one renewal request. */
    public static final int RECEIPT_HANDLES_MAX = 4096;

    private static final int RENEWAL_FLAG_FIELD_NUMBER = 7002;

    private static final UnknownFieldSet RENEWAL_FLAG = UnknownFieldSet.newBuilder()
            .addField(
                    RENEWAL_FLAG_FIELD_NUMBER,
                    UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    private LeaseRenewalTerms() {}

    /** Adds the field to a receive request that tells the broker that this push consumer renews its message leases. */
    public static ReceiveMessageRequest.Builder setRenewalFlag(ReceiveMessageRequest.Builder request) {
        return request.mergeUnknownFields(RENEWAL_FLAG);
    }

    /** Returns whether the request comes from a push consumer that renews its leases. */
    public static boolean hasRenewalFlag(ReceiveMessageRequest request) {
        return request.getAutoRenew() && request.getUnknownFields().hasField(RENEWAL_FLAG_FIELD_NUMBER);
    }
}
