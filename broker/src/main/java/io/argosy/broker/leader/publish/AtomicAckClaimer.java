package io.argosy.broker.leader.publish;

import io.argosy.broker.api.AtomicPublisher.ConsumedMessage;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.state.command.ConditionalEnqueue;
import java.util.List;
import java.util.function.Consumer;

/** Claims the consumed messages that an atomic send acknowledges together with the messages it publishes. */
public interface AtomicAckClaimer {

    /**
     * Reserves the messages' leases for this request and records that in the log. The callback may run on any thread.
     */
    void claim(List<ConsumedMessage> inputs, CallContext context, Consumer<Claim> answer);

    /** The result of a claim. */
    sealed interface Claim {

        /**
         * The leases that were reserved for an atomic send, as its log entry will name them. They are validated only
         * when the entry is applied, because a retried request finds its messages already acknowledged.
         *
         * @param settled must be run once the entry has acknowledged the leases
         */
        record Held(List<ConditionalEnqueue.LeasedMessage> leases, Runnable settled) implements Claim {}

        record Rejected(BrokerError error) implements Claim {}

        record NotLeader() implements Claim {}
    }
}
