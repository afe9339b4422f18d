package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.BrokerError;
import java.util.List;
import java.util.Optional;

/** The checks that a broker applies to a send or a reply of a remoting client before it unpacks the request. Any thread. */
public interface SendAdmission {

    /**
     * Returns the error for a send if the sender lacks the permission to publish or has exhausted a quota. It can be
     * called before the messages are unpacked.
     *
     * @param user the sender's user; empty for a client without a valid access key
     * @param topic the full name of the topic
     */
    Optional<BrokerError> sendRejection(String user, String clientId, String address, String topic);

    /**
     * Charges a reply (in request-reply messaging) to the quotas of its sender, or returns why the reply is rejected.
     */
    Optional<BrokerError> chargeReply(String user, int bytes);

    /**
     * Returns the keys that sign the reply addresses in request messages, oldest first. All brokers of a cluster have
     * the same keys.
     */
    List<byte[]> replyKeys();

    /**
     * Returns whether the reply addresses in request messages are signed. This is false while the broker group may have
     * older replicas, which support neither signed addresses nor the group's own reply topic.
     */
    boolean signsReplyAddresses();
}
