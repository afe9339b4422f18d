package io.argosy.admin;

import io.argosy.client.ArgosyException;
import io.argosy.wire.name.ShownName;

/** Says what it means that the cluster knows no such topic: perhaps there is no cluster yet. */
public final class MissingTopic {

    public static final int TOPIC_NOT_FOUND = 40402;

    public static final String NO_GROUP = "no broker group is registered";
    public static final String NEXT_STEP =
            ". Start the brokers. If a broker is already running, request /readyz on its ops port (by"
                    + " default, its client port plus 3) to see what the broker is waiting for";

    private MissingTopic() {}

    /** @return the failure itself if it is another one */
    public static RuntimeException explain(ArgosyException failure, String topic, ClusterAccess access) {
        if (failure.code() != TOPIC_NOT_FOUND) {
            return failure;
        }
        requireGroups(access);
        return CommandFailure.missing("there is no topic " + topic
                + "; list the topics with 'argosy topic list', or create it with 'argosy topic create "
                + ShownName.last(topic) + "'");
    }

    /** Fails if there is no broker group: then that a topic is missing says nothing. */
    public static void requireGroups(ClusterAccess access) {
        if (!hasGroups(access)) {
            throw CommandFailure.unreachable(noGroup(access.endpoints()));
        }
    }

    private static boolean hasGroups(ClusterAccess access) {
        try (ClusterClient client = access.client()) {
            return !client.describe().groups().isEmpty();
        } catch (ArgosyException | CommandFailure e) {
            return true; // The answer was given a moment ago: it is what there is to tell.
        }
    }

    /**
     * Name servers know a group from the time on that its leader registers there: one that was never created, one whose
     * brokers are down and one that comes back after an outage look the same. Only the brokers know which of these it
     * is.
     */
    static String noGroup(String endpoints) {
        return NO_GROUP + " at " + endpoints + NEXT_STEP;
    }
}
