package io.argosy.server.session;

import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SubscriptionEntry;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.Identity;
import io.argosy.wire.protocol.ClientHeaders;
import java.util.List;
import java.util.Optional;

/** Whether a client may be what it says it is. Any thread. */
public interface SessionGate {

    /** For servers that know no rights. */
    SessionGate OPEN = new SessionGate() {
        @Override
        public Identity identify(ClientHeaders headers) {
            return Identity.NONE;
        }

        @Override
        public Optional<Status> problem(ClientHeaders headers, ClientConnection connection, Claim claim) {
            return Optional.empty();
        }

        @Override
        public Optional<Status> routeProblem(ClientHeaders headers, ClientConnection connection, String topic) {
            return Optional.empty();
        }

        @Override
        public Optional<Status> connectionProblem(ClientHeaders headers, ClientConnection connection) {
            return Optional.empty();
        }

        @Override
        public boolean ignoresKeys() {
            return false;
        }
    };

    /**
     * What a client says that it does.
     *
     * @param group that it consumes for; empty if for none
     */
    record Claim(String group, List<String> reads, List<String> writes) {

        public Claim {
            reads = List.copyOf(reads);
            writes = List.copyOf(writes);
        }

        /** Only to be a client. */
        public static Claim ofGroup(String group) {
            return new Claim(group, List.of(), List.of());
        }

        /** Only to write to the topic. */
        public static Claim toWrite(String topic) {
            return new Claim("", List.of(), List.of(topic));
        }

        static Claim of(Settings sent) {
            return new Claim(
                    sent.getSubscription().getGroup().getName(),
                    sent.getSubscription().getSubscriptionsList().stream()
                            .map(SubscriptionEntry::getTopic)
                            .map(Resource::getName)
                            .toList(),
                    sent.getPublishing().getTopicsList().stream()
                            .map(Resource::getName)
                            .toList());
        }
    }

    /** Whose client it is. */
    Identity identify(ClientHeaders headers);

    /** Whether the client can have no right here at all. What it says is still read, so that it can be told why. */
    default boolean isStranger(ClientHeaders headers) {
        return false;
    }

    /** @return why it may not, for the client */
    Optional<Status> problem(ClientHeaders headers, ClientConnection connection, Claim claim);

    /** @return why it may not know where the topic is, for the client: it does not say yet what it wants there */
    Optional<Status> routeProblem(ClientHeaders headers, ClientConnection connection, String topic);

    /** @return why the connection may not be used, for the client: its user may have only so many */
    Optional<Status> connectionProblem(ClientHeaders headers, ClientConnection connection);

    /** Whether an access key protects nothing here, and its owner should hear that. */
    boolean ignoresKeys();
}
