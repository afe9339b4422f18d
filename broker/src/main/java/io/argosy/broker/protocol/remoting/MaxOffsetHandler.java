package io.argosy.broker.protocol.remoting;

import static io.argosy.broker.protocol.remoting.BroadcastNewQueueTracker.SUBSCRIPTION_AGE_MAX;
import static io.argosy.broker.protocol.remoting.PullAndOffsetHandler.lookUpOffsetByPolicy;
import static io.argosy.broker.protocol.remoting.PullAndOffsetHandler.respondWithOffset;

import io.argosy.broker.api.ConsumerOffsetApi.Position;
import io.argosy.server.remoting.RemotingAccessControl;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingRouteHandler;
import java.time.Duration;
import java.time.InstantSource;
import java.util.OptionalLong;

/**
 * Responds with the maximum offset of a queue, at which a broadcast consumer starts to read. So that it skips no
 * messages, such a consumer gets the minimum offset instead in two cases:
 *
 * <ul>
 *   <li>The queue was added after the consumer's first heartbeat ({@link BroadcastNewQueueTracker}).
 *   <li>The consumer may have been told that its topic is missing, which delays that heartbeat (ADR 142), and the queue
 *       has had no message before the subscription.
 * </ul>
 */
record MaxOffsetHandler(RemotingAccessControl accessControl, InstantSource clock) {

    /** A Java client sends a heartbeat one second after it starts, and gives a request three seconds. */
    private static final Duration HEARTBEAT_WAIT = Duration.ofMillis(1500);

    private static final Duration HEARTBEAT_RECHECK = Duration.ofMillis(100);

    void handle(RemotingRequest request) {
        RemotingClientSessions sessions = RemotingClientSessions.of(request);
        String topic = request.stringField("topic");
        int queueId = (int) request.longField("queueId");
        OptionalLong subscribed = sessions.broadcastSubscriptionMillis(topic, queueId);
        if (sessions.isUnreadNewBroadcastQueue(topic, queueId)) {
            respondWithOffset(request, Position.BEGINNING, 0);
        } else if (!RemotingRouteHandler.mayBeAdminClient(request, request.namespacedName(topic), accessControl)) {
            respondWithOffset(request, Position.END, 0);
        } else if (subscribed.isPresent()) {
            respondWithEndIfOlder(
                    request, subscribed.getAsLong(), () -> respondWithOffset(request, Position.BEGINNING, 0));
        } else if (sessions.isNewWithoutHeartbeat(HEARTBEAT_WAIT)) {
            respondWithEndIfOlder(
                    request,
                    clock.millis() - SUBSCRIPTION_AGE_MAX.toMillis(),
                    () -> request.connection.schedule(
                            HEARTBEAT_RECHECK.toNanos(), () -> request.runOrFail(() -> handle(request))));
        } else {
            respondWithOffset(request, Position.END, 0);
        }
    }

    /** Responds with the maximum offset if the queue has had a message before the time, and otherwise runs the action. */
    private static void respondWithEndIfOlder(RemotingRequest request, long millis, Runnable otherwise) {
        lookUpOffsetByPolicy(request, Position.TIMESTAMP, millis, offset -> {
            if (offset > 0) {
                respondWithOffset(request, Position.END, 0);
            } else {
                otherwise.run();
            }
        });
    }
}
