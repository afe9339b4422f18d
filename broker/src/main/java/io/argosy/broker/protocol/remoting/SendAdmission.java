package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import java.util.List;
import java.util.Optional;

/** The checks that a broker applies to a send or a reply of a remoting client before it unpacks the request. Any thread. */
public interface SendAdmission {

    /**
     * Returns the error for a send if the sender lacks the permission or has exhausted a quota. Neither check needs
     * the messages.
     *
     * @param user empty for a client without a valid key
     * @param topic the full name
     */
    Optional<BrokerError> sendRejection(String user, String clientId, String address, String topic);

    /** Charges a reply to the quotas of its sender, or returns why the reply is rejected. */
    Optional<BrokerError> chargeReply(String user, int bytes);

    /** Returns the keys that sign reply addresses, oldest first. All brokers of a cluster have the same keys. */
    List<byte[]> replyKeys();

    /** Returns false while the broker group can have replicas that do not know signed addresses or its reply topic. */
    boolean signsReplyAddresses();
}
