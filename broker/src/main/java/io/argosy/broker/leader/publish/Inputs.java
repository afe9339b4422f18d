package io.argosy.broker.leader.publish;

import io.argosy.broker.api.AtomicPublisher.ConsumedMessage;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.state.command.Release;
import java.util.List;
import java.util.function.Consumer;

/** Messages in the hands of consumers, which are acknowledged together with what was made of them. */
public interface Inputs {

    /** Reserves them for this call, and records that in the log. The answer comes on any thread. */
    void claim(List<ConsumedMessage> inputs, CallContext context, Consumer<Claim> answer);

    /** What became of it. */
    sealed interface Claim {

        /**
         * What an entry can say of them. Whether their leases stand is known once it is applied: a repeated call finds
         * them acknowledged.
         *
         * @param settled to be run once that entry has acknowledged them
         */
        record Held(List<Release.Settled> leases, Runnable settled) implements Claim {}

        record Refused(BrokerError refusal) implements Claim {}

        record NotLeader() implements Claim {}
    }
}
