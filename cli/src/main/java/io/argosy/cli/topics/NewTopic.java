package io.argosy.cli.topics;

import io.argosy.admin.ClusterClient;
import io.argosy.cli.connection.CommonOptions;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.QueueRef;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Name servers hear of a topic a moment after its creation, and until then send clients to as many queues as a topic
 * has by default. A user who has created a topic wants to use it at once.
 */
final class NewTopic {

    private static final long PATIENCE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long PAUSE_NANOS = Duration.ofMillis(20).toNanos();

    private NewTopic() {}

    /** Those of the groups that get new topics: one that is leaving gets none, unless it was named. */
    static List<Group> takers(List<Group> groups) {
        List<Group> staying = groups.stream().filter(group -> !group.leaving()).toList();
        return staying.isEmpty() ? groups : staying;
    }

    /** Returns once clients find the topic with its queues in that broker group, or after two seconds. */
    static void awaitRoute(CommonOptions common, String topic, String where, int queues) {
        long beganNanos = System.nanoTime();
        while (!isKnown(common, topic, where, queues) && System.nanoTime() - beganNanos < PATIENCE_NANOS) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private static boolean isKnown(CommonOptions common, String topic, String where, int queues) {
        // A client remembers what it was told.
        try (ClusterClient client = common.client()) {
            int last = client.askOnce(asked -> asked.queues(topic)).stream()
                    .filter(queue ->
                            queue.group().equals(where) || queue.group().startsWith(where + "/"))
                    .mapToInt(QueueRef::queueId)
                    .max()
                    .orElse(-1);
            return last == queues - 1;
        } catch (ArgosyException notYet) {
            return false;
        }
    }
}
