package io.argosy.server.session;

import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.session.TelemetryStreams.Offered;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Producers that can be asked here, because a stream of theirs ends here. Their calls may go to another replica, so it
 * is unknown here when they were last heard of. Any thread.
 */
public interface ProducerStreams {

    /** What they write, as they said. */
    Set<String> topics();

    /** Those that write the topic, by {@link ClientKey}, sorted. */
    List<String> producersOf(String topic);

    /** Whose they are, by topic; a topic is not there if its producers may be asked whoever sent the message. */
    default Map<String, Set<String>> usersByTopic() {
        return Map.of();
    }

    /** Whether the producer may be asked about messages of the user. */
    default boolean isOf(String producer, String user) {
        return ClientKey.user(producer).equals(user);
    }

    /**
     * Nothing piles up here for a client that reads slowly.
     *
     * @param user that sent what the command is about; empty if that is not known
     * @param needs what the client must be allowed to do at this moment, to see the command
     */
    Offered offer(String client, String user, TelemetryCommand command, SessionGate.Claim needs);
}
