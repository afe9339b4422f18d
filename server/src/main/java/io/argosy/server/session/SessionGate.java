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

/** Authenticates clients and authorizes the topics and consumer group that they declare. Thread-safe. */
public interface SessionGate {

    /** Allows everything, for servers without access control. */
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
     * The access that a client declares: its consumer group and the topics that it reads and writes.
     *
     * @param group the consumer group, or empty if the client does not consume
     */
    record Claim(String group, List<String> reads, List<String> writes) {

        public Claim {
            reads = List.copyOf(reads);
            writes = List.copyOf(writes);
        }

        /** Returns a claim for a consumer group and no topics. */
        public static Claim ofGroup(String group) {
            return new Claim(group, List.of(), List.of());
        }

        /** Returns a claim to write to one topic. */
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

    /** Authenticates the caller from its headers. */
    Identity identify(ClientHeaders headers);

    /**
     * Returns whether the client can have no permissions at all. Its settings are still read, so that it can be sent
     * the reason.
     */
    default boolean isStranger(ClientHeaders headers) {
        return false;
    }

    /** Returns the error to send if the client lacks permission for the claim. */
    Optional<Status> problem(ClientHeaders headers, ClientConnection connection, Claim claim);

    /**
     * Returns the error to send if the client may not look up the topic's route. A lookup does not say whether the
     * client will read or write.
     */
    Optional<Status> routeProblem(ClientHeaders headers, ClientConnection connection, String topic);

    /** Returns the error to send if the connection exceeds its user's connection quota. */
    Optional<Status> connectionProblem(ClientHeaders headers, ClientConnection connection);

    /** Returns whether access keys are ignored because access control is off, which warrants a warning. */
    boolean ignoresKeys();
}
