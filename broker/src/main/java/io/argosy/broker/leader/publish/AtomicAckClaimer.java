package io.argosy.broker.leader.publish;

import io.argosy.broker.api.AtomicPublisher.ConsumedMessage;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.state.command.ConditionalEnqueue;
import java.util.List;
import java.util.function.Consumer;

/**
 * Keeps consumed messages from being redelivered while an atomic send is acknowledging them. An atomic send publishes
 * new messages and acknowledges consumed ones in a single step.
 */
public interface AtomicAckClaimer {

    /**
     * Keeps consumed messages from being redelivered until an atomic send (a publish plus acknowledgements in one log
     * entry) has acknowledged them. It does so by extending their leases. The callback runs on any thread, once the
     * extension is committed or has failed.
     */
    void claim(List<ConsumedMessage> inputs, CallContext context, Consumer<Claim> callback);

    /** The result of reserving the consumed messages that an atomic send will acknowledge. */
    sealed interface Claim {

        /**
         * The consumed messages were reserved, so the atomic send can be proposed. Their leases are validated only when
         * its log entry is applied. An earlier check would wrongly reject a retried request, whose messages are already
         * acknowledged.
         *
         * @param onAcked must be run after the log entry has acknowledged the messages, to update the leader's
         *     in-memory state
         */
        record ClaimedLeases(List<ConditionalEnqueue.LeasedMessage> leases, Runnable onAcked) implements Claim {}

        record Rejected(BrokerError error) implements Claim {}

        record NotLeader() implements Claim {}
    }
}
