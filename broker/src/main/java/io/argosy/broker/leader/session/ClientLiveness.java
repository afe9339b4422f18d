package io.argosy.broker.leader.session;

import io.argosy.broker.state.filter.Filter;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Whether a client of the group lives, whichever replica it talks to: heartbeat or any call within 120 s, and no
 * termination since. Soft state, rebuilt from reports and heartbeats within 35 s of a leader change; until then every
 * client that is unknown counts as alive. Clients are known by their {@link io.argosy.server.session.ClientKey}.
 */
public interface ClientLiveness {

    boolean alive(String client);

    /** Whether it is gone because it said so. */
    default boolean saidGoodbye(String client) {
        return false;
    }

    /**
     * What living clients of the group want of the topic; nothing for those that do not read it. Empty while it is not
     * known of each of them what it reads, as it is after a change of leader.
     */
    Optional<Set<Filter>> filters(String group, String topic);

    /** A consumer got messages: what operators see of how fast it is. */
    default void took(String client, int messages) {}

    /** Called when a connection of a client ended, which may live on; on any thread. */
    void onDisconnected(Consumer<String> listener);

    /** Called when a client said goodbye or fell silent; on any thread. */
    void onGone(Consumer<String> listener);
}
