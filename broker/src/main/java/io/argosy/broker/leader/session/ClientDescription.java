package io.argosy.broker.leader.session;

import io.argosy.server.session.ClientKind;
import io.argosy.server.session.ClientLibraryInfo;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/**
 * The description of a client that operators see.
 *
 * @param user the authenticated user; empty if the client has presented no credentials
 * @param group the consumer group; empty for a producer
 * @param topics the topics that the client subscribes or publishes to
 * @param replica the replica that the client is connected to; 0 if it is unknown
 * @param idleTime the time since the client's last activity
 * @param consumedPerSecond the rate at which a consumer receives messages
 * @param sinceDisconnect the time since the client left; zero if it is alive
 */
public record ClientDescription(
        String clientId,
        String user,
        ClientKind type,
        String group,
        TruncatedTopicList topics,
        ClientLibraryInfo library,
        int replica,
        Duration idleTime,
        double consumedPerSecond,
        DepartureKind departure,
        Duration sinceDisconnect) {

    /** How a client left. */
    public enum DepartureKind {
        /** The client has not left. */
        NONE,
        GRACEFUL,
        /** The client disconnected or timed out. */
        DISCONNECTED
    }

    /** @param truncated whether the list of names is truncated */
    public record TruncatedTopicList(List<String> names, boolean truncated) {

        static final TruncatedTopicList NONE = new TruncatedTopicList(List.of(), false);

        private static final int MAX = 20;

        public TruncatedTopicList {
            names = List.copyOf(names);
        }

        /** Returns the first topics in alphabetical order. */
        static TruncatedTopicList of(Collection<String> all) {
            return new TruncatedTopicList(all.stream().sorted().limit(MAX).toList(), all.size() > MAX);
        }
    }

    ClientDescription asDeparted(DepartureKind how) {
        return new ClientDescription(
                clientId, user, type, group, topics, library, replica, idleTime, 0, how, Duration.ZERO);
    }

    /** Returns a copy with the time added to the durations since the last activity and since the departure. */
    ClientDescription withElapsedTime(Duration time) {
        return new ClientDescription(
                clientId,
                user,
                type,
                group,
                topics,
                library,
                replica,
                idleTime.plus(time),
                consumedPerSecond,
                departure,
                sinceDisconnect.plus(time));
    }
}
