package io.argosy.server.session;

import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.session.TelemetryStreamHandler.OfferResult;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The producers that have a stream to this server, over which the broker can ask them for the outcome of open
 * transactions. This server does not know when such a producer was last active, because its other calls may go to
 * another replica. Thread-safe.
 */
public interface TransactionCheckStreams {

    /** Returns the topics to which the connected producers have declared that they publish. */
    Set<String> topics();

    /** Returns the sorted {@link ClientKey}s of the producers of a topic. */
    List<String> producersOf(String topic);

    /**
     * Returns, for each topic, the users who have a producer connected. A producer is normally asked only for the
     * outcome of its own user's transactions. Topics in which any producer may be asked are left out of the map.
     */
    default Map<String, Set<String>> usersByTopic() {
        return Map.of();
    }

    /** Returns whether the producer may be asked for the outcome of transactions that the given user started. */
    default boolean mayReceiveCheck(String producer, String user) {
        return ClientKey.user(producer).equals(user);
    }

    /**
     * Sends a command to the client if it can be sent without buffering. Commands are never queued for a slow client.
     *
     * @param user the user who sent the transactional message that the command asks about, or empty if unknown
     * @param needs the permissions that the client must currently have to receive the command
     */
    OfferResult trySendCommand(
            String client, String user, TelemetryCommand command, ClientSessionAuthorizer.AccessClaim needs);
}
