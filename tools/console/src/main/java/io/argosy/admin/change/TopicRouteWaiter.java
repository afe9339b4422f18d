package io.argosy.admin.change;

import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.QueueRef;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v2.Code;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Waits until the name servers know a newly created topic. Before that, they give clients a route with the default
 * number of queues instead of the real one. The tool must do this itself, because older brokers respond to the
 * admin request before they have registered the topic.
 */
public final class TopicRouteWaiter {

    private static final long TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long PAUSE_NANOS_MIN = Duration.ofMillis(20).toNanos();
    private static final long PAUSE_NANOS_MAX = Duration.ofMillis(160).toNanos();

    private TopicRouteWaiter() {}

    /** Waits up to two seconds until the topic's route has all the queues of the given broker group. */
    public static void awaitRoute(ClusterConnectionConfig cluster, String topic, GroupResult<TopicInfo> place) {
        String where = place.group().name();
        int queues = place.response().getQueueCount();
        long startNanos = System.nanoTime();
        long pauseNanos = PAUSE_NANOS_MIN;
        while (!isWaitOver(cluster, topic, where, queues) && System.nanoTime() - startNanos < TIMEOUT_NANOS) {
            LockSupport.parkNanos(pauseNanos);
            pauseNanos = Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
        }
    }

    private static boolean isWaitOver(ClusterConnectionConfig cluster, String topic, String where, int queues) {
        // Use a new client for each check, because clients cache routes.
        try (RetryingClusterClient client = cluster.client()) {
            int last = client.requestOnce(asked -> asked.queues(topic)).stream()
                    .filter(queue ->
                            queue.group().equals(where) || queue.group().startsWith(where + "/"))
                    .mapToInt(QueueRef::queueId)
                    .max()
                    .orElse(-1);
            return last == queues - 1;
        } catch (ArgosyException e) {
            // With access control, brokers deny route lookups to a caller that has only the cluster secret.
            return e.code() == Code.UNAUTHORIZED_VALUE || e.code() == Code.FORBIDDEN_VALUE;
        }
    }
}
