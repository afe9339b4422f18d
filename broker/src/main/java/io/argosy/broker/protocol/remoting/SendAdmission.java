package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.protocol.CombinedSends;
import java.util.List;
import java.util.Optional;

/** The checks that a broker applies to a remoting client's send or reply before it unpacks the request. Thread-safe. */
public interface SendAdmission {

    /**
     * Returns the error for a send if the sender lacks the permission to publish or has exhausted a quota. It can be
     * called before the messages are unpacked.
     *
     * @param user the sender's user; empty for a client without a valid access key
     * @param topic the full name of the topic
     */
    Optional<BrokerError> sendRejection(String user, String clientId, String address, String topic);

    /** The most single sends, and the most bytes of their messages, that may share one call of the broker API. */
    record CombiningLimits(int sends, long bytes) {
        static final CombiningLimits NONE = new CombiningLimits(1, 0);

        /** With its framing, a call stays a small reservation of memory, which large requests cannot crowd out. */
        static final CombiningLimits MAX =
                new CombiningLimits(CombinedSends.SENDS_MAX, ByteBudget.SMALL_RESERVATION_BYTES_MAX - (4 << 10));

        boolean areReachedBy(int sendCount, long sendBytes) {
            return sendCount >= sends || sendBytes >= bytes;
        }
    }

    CombiningLimits combiningLimits(String user);

    /** Charges a request-reply response to its sender's quotas, or returns why it is rejected. */
    Optional<BrokerError> chargeReplyToQuota(String user, int bytes);

    /** Returns the keys that sign reply addresses, oldest first. All brokers of a cluster have the same keys. */
    List<byte[]> replySigningKeys();

    /**
     * Returns whether reply addresses are signed in request-reply messaging. This is false while this broker group may
     * still have replicas of an older version. Those support neither signed addresses nor a reply topic per broker
     * group.
     */
    boolean signsReplyAddresses();
}
