package io.argosy.broker.leader.session;

import io.argosy.server.session.ClientKind;
import io.argosy.server.session.ClientProgram;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/**
 * A client as operators see it.
 *
 * @param user that it is; empty if it has shown nothing that says so
 * @param group of a consumer, else empty
 * @param topics that a consumer reads or a producer writes
 * @param replica that it is connected to; 0 if that is not known
 * @param silent since its last sign of life
 * @param takenPerSecond messages that a consumer gets
 * @param left since it left; zero if it is there
 */
public record SeenClient(
        String clientId,
        String user,
        ClientKind type,
        String group,
        SomeTopics topics,
        ClientProgram program,
        int replica,
        Duration silent,
        double takenPerSecond,
        End end,
        Duration left) {

    /** How a client left. */
    public enum End {
        /** It is there. */
        NONE,
        GOODBYE,
        /** Its connection ended, or nothing more was heard of it. */
        SILENCE
    }

    /** @param more there are others */
    public record SomeTopics(List<String> names, boolean more) {

        static final SomeTopics NONE = new SomeTopics(List.of(), false);

        private static final int MAX = 20;

        public SomeTopics {
            names = List.copyOf(names);
        }

        /** The first ones by name. */
        static SomeTopics of(Collection<String> all) {
            return new SomeTopics(all.stream().sorted().limit(MAX).toList(), all.size() > MAX);
        }
    }

    /** It left now. */
    SeenClient ended(End how) {
        return new SeenClient(clientId, user, type, group, topics, program, replica, silent, 0, how, Duration.ZERO);
    }

    /** The same, some time later. */
    SeenClient later(Duration time) {
        return new SeenClient(
                clientId,
                user,
                type,
                group,
                topics,
                program,
                replica,
                silent.plus(time),
                takenPerSecond,
                end,
                left.plus(time));
    }
}
