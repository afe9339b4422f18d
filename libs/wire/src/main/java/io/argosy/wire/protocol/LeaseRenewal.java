package io.argosy.wire.protocol;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.ReceiveMessageRequest;
import java.time.Duration;

/**
 * The terms on which a push consumer takes short leases and extends them with {@code RenewLeases}.
 *
 * <p>The consumer announces this in field {@value #FIELD} of its receive requests. The public protocol lacks that field,
 * so relays pass it on unchanged, and a broker that cannot renew ignores it and grants a long lease.
 */
public final class LeaseRenewal {

    /** The duration of a lease, counted from the delivery or from the last renewal. */
    public static final Duration LEASE = Duration.ofSeconds(30);

    /** The time between two renewals. A lease survives the loss of one renewal. */
    public static final Duration INTERVAL = Duration.ofSeconds(10);

    /** The time after a delivery at which the consumer stops renewing, so that a hung listener loses its message. */
    public static final Duration TOTAL_MAX = Duration.ofHours(3);

    /** The maximum number of receipt handles in one request. */
    public static final int HANDLES_MAX = 4096;

    private static final int FIELD = 7002;

    private static final UnknownFieldSet ANNOUNCEMENT = UnknownFieldSet.newBuilder()
            .addField(FIELD, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    private LeaseRenewal() {}

    /** Marks the request of a push consumer that renews its leases. */
    public static ReceiveMessageRequest.Builder announce(ReceiveMessageRequest.Builder request) {
        return request.mergeUnknownFields(ANNOUNCEMENT);
    }

    /** Returns whether the request comes from a push consumer that renews its leases. */
    public static boolean isAnnounced(ReceiveMessageRequest request) {
        return request.getAutoRenew() && request.getUnknownFields().hasField(FIELD);
    }
}
