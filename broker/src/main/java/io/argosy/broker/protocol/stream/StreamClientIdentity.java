package io.argosy.broker.protocol.stream;

import io.argosy.broker.api.Caller;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The client that opened a Produce or Fetch stream. The client is authenticated again on each use, because its
 * credentials may be revoked while the stream is open.
 */
record StreamClientIdentity(
        ClientHeaders headers,
        Function<ClientHeaders, AuthenticationResult> authenticator,
        Supplier<Namespaces> namespaces,
        ClientConnection connection)
        implements Caller {

    /** Returns the full name, with its namespace, of a topic or consumer group that the client names. */
    String namespacedName(String name) {
        return namespaces.get().fullName(headers.namespace(), name);
    }

    @Override
    public String clientVisibleTopicName(String topic) {
        return Namespaces.stripPrefix(namespaces.get().namespaceIfIsolated(headers.namespace()), topic);
    }

    @Override
    public String clientId() {
        return headers.clientId();
    }

    @Override
    public AuthenticationResult identity() {
        return authenticator.apply(headers);
    }

    @Override
    public String address() {
        return connection.address();
    }
}
