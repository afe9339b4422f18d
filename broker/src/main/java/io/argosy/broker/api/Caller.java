package io.argosy.broker.api;

import io.argosy.server.session.ClientKey;
import io.argosy.wire.access.Identity;

/**
 * The client that makes a call, as seen by the replica that holds its connection. One for a call, one for a whole
 * stream.
 */
public interface Caller {

    /** Header x-mq-client-id, empty if the client sent none. */
    String clientId();

    /** Whose access key it has. */
    Identity identity();

    /** What servers call it: two users may come with the same id. */
    default String client() {
        return ClientKey.of(identity(), clientId());
    }

    /** What it calls the topic of this full name. */
    default String ownName(String topic) {
        return topic;
    }

    /** Where its connection comes from, {@code host:port}; empty if another replica passed the call on. */
    String address();
}
