package io.argosy.broker.leader.session;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.state.filter.MessageFilter;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Tracks whether clients of the broker group are alive, on whichever replica they are connected to. A client is alive
 * if it has sent a heartbeat or request within 120 s and has not terminated since. This is soft state, which a new
 * leader rebuilds within 35 s; until then, unknown clients count as alive. Clients are identified by their
 * {@link io.argosy.server.session.ClientKey}.
 */
public interface ClientLiveness {

    boolean alive(String client);

    /** Returns whether the client has closed in an orderly way. */
    default boolean closedCleanly(String client) {
        return false;
    }

    /** Returns the live clients' filters for the topic; empty while some are unknown, as after a leader change. */
    Optional<Set<MessageFilter>> filters(String group, String topic);

    /** Returns whether a live client of the consumer group had subscribed to the topic's name before the topic was created. */
    default boolean subscribedBeforeCreation(String group, String topic, int topicId) {
        return false;
    }

    /** Returns whether {@link #filters} may omit clients that left recently, because only an earlier leader knew them. */
    default boolean mayOmitRecentClients() {
        return false;
    }

    /** Returns why the feature level does not allow a filter, which {@link #filters} then omits; empty if it does. */
    default Optional<String> disabledReason(MessageFilter filter) {
        return Optional.empty();
    }

    /** @throws BrokerError if a client's filter is invalid, or needs a higher feature level */
    default MessageFilter compile(RawFilterExpression expression) {
        MessageFilter filter = expression.compile();
        disabledReason(filter).ifPresent(reason -> {
            throw new BrokerError(ErrorCode.ILLEGAL_FILTER_EXPRESSION, reason);
        });
        return filter;
    }

    /** Records that a consumer received messages, for the consumption rate that operators see. */
    default void recordReceived(String client, int messages) {}

    /** Adds a listener, called on any thread, for the end of a connection. The client may still be alive. */
    void onDisconnected(Consumer<String> listener);

    /** Adds a listener for clients that close or time out. It is called on any thread. */
    void onDeparted(Consumer<String> listener);
}
