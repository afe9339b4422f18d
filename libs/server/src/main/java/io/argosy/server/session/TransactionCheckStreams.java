package io.argosy.server.session;

import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.session.TelemetryStreamHandler.OfferResult;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The producers that have a stream to this server, over which they can be sent transaction status checks. Their other
 * calls may go to another replica, so their last activity is unknown here. Thread-safe.
 */
public interface TransactionCheckStreams {

    /** Returns the topics that the producers have declared. */
    Set<String> topics();

    /** Returns the sorted {@link ClientKey}s of the producers of a topic. */
    List<String> producersOf(String topic);

    /**
     * Returns the users of the producers, by topic. A topic is absent if its producers may be asked about any user's
     * messages.
     */
    default Map<String, Set<String>> usersByTopic() {
        return Map.of();
    }

    /** Returns whether the producer may receive status checks for the given user's messages. */
    default boolean isOf(String producer, String user) {
        return ClientKey.user(producer).equals(user);
    }

    /**
     * Sends a command if the client can take it now. Commands are never queued for a slow client.
     *
     * @param user the user who sent the message that the command refers to, or empty if unknown
     * @param needs the permissions that the client must currently have to receive the command
     */
    OfferResult offer(String client, String user, TelemetryCommand command, ClientSessionAuthorizer.AccessClaim needs);
}
