package io.argosy.server.session;

import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SubscriptionEntry;
import io.argosy.server.listener.ClientConnection;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.protocol.ClientHeaders;
import java.util.List;
import java.util.Optional;

/** Authenticates clients and authorizes the topics and consumer group that they declare. Thread-safe. */
public interface ClientSessionAuthorizer {

    /** Allows everything, for servers without access control. */
    ClientSessionAuthorizer OPEN = new ClientSessionAuthorizer() {
        @Override
        public AuthenticationResult identify(ClientHeaders headers) {
            return AuthenticationResult.NONE;
        }

        @Override
        public Optional<Status> authorizationError(
                ClientHeaders headers, ClientConnection connection, AccessClaim claim) {
            return Optional.empty();
        }

        @Override
        public Optional<Status> routeAuthorizationError(
                ClientHeaders headers, ClientConnection connection, String topic) {
            return Optional.empty();
        }

        @Override
        public Optional<Status> connectionAuthorizationError(ClientHeaders headers, ClientConnection connection) {
            return Optional.empty();
        }

        @Override
        public boolean isAccessControlOff() {
            return false;
        }
    };

    /**
     * The access that a client declares: its consumer group and the topics that it reads and writes.
     *
     * @param group the consumer group, or empty if the client does not consume
     */
    record AccessClaim(String group, List<String> readTopics, List<String> writeTopics) {

        public AccessClaim {
            readTopics = List.copyOf(readTopics);
            writeTopics = List.copyOf(writeTopics);
        }

        /** Returns the access declaration of a client that uses a consumer group and no topics. */
        public static AccessClaim ofGroup(String group) {
            return new AccessClaim(group, List.of(), List.of());
        }

        /** Returns the access declaration of a client that writes to one topic. */
        public static AccessClaim forPublishing(String topic) {
            return new AccessClaim("", List.of(), List.of(topic));
        }

        static AccessClaim of(Settings sent) {
            return new AccessClaim(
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

    AuthenticationResult identify(ClientHeaders headers);

    /**
     * Returns whether the client is unauthenticated and therefore has no permissions. The server still reads such a
     * client's settings message, so that it can respond with the reason for the rejection.
     */
    default boolean isUnauthenticated(ClientHeaders headers) {
        return false;
    }

    /** Returns the error to send if the client lacks a permission for the group or topics that it declares. */
    Optional<Status> authorizationError(ClientHeaders headers, ClientConnection connection, AccessClaim claim);

    /**
     * Returns the error to send if the client may not look up the topic's route. This is a separate check because a
     * lookup does not say whether the client will publish or consume.
     */
    Optional<Status> routeAuthorizationError(ClientHeaders headers, ClientConnection connection, String topic);

    /** Returns the error to send if the connection exceeds its user's connection quota. */
    Optional<Status> connectionAuthorizationError(ClientHeaders headers, ClientConnection connection);

    /** If true, access keys are ignored, and the server logs a warning for each client that sends one. */
    boolean isAccessControlOff();
}
