package io.argosy.broker.api;

import io.argosy.server.session.ClientKey;
import io.argosy.wire.access.AuthenticationResult;

/**
 * The client that makes a request, as seen by the replica that the client is connected to. All requests on one gRPC
 * stream have the same caller.
 */
public interface Caller {

    /** Returns the ID that the client reports; empty if it reports none. */
    String clientId();

    /** Returns the user that the client authenticated as. */
    AuthenticationResult identity();

    /** Returns a unique key for the client. Clients of different users may report the same client ID. */
    default String uniqueClientKey() {
        return ClientKey.of(identity(), clientId());
    }

    /** Converts a topic's full name, with its namespace prefix, to the name that this client uses. */
    default String clientVisibleTopicName(String topic) {
        return topic;
    }

    /** Returns the client's {@code host:port}; empty if another replica forwarded the request. */
    String address();
}
