package io.argosy.broker.protocol.remoting;

import static io.argosy.server.remoting.RemotingResponseCode.invalidRequestError;

import io.argosy.broker.api.QueueLockApi.LockRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingRequest;
import java.time.Duration;
import java.util.List;

/**
 * Handles the requests with which a remoting consumer locks and unlocks its queues. A consumer that processes messages
 * in order reads a queue only while it holds the lock.
 */
final class QueueLockHandler {

    /** The timeout of a lock request, which equals the client's timeout. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private QueueLockHandler() {}

    static void lock(RemotingRequest request) {
        lockOrUnlock(request, false);
    }

    static void unlock(RemotingRequest request) {
        lockOrUnlock(request, true);
    }

    private static void lockOrUnlock(RemotingRequest request, boolean unlock) {
        RemotingJson body = request.body();
        String group =
                body.text("consumerGroup").orElseThrow(() -> invalidRequestError("the consumerGroup is missing"));
        List<RemotingJson> queues = body.getObjectList("mqSet");
        List<QueueName> names = queues.stream()
                .map(queue -> new QueueName(queue.text("topic").orElse(""), (int) queue.getLong("queueId")))
                .toList();
        LockRequest lock = new LockRequest(group, RemotingClientSessions.clientName(body, "clientId"), names, unlock);
        new RemotingApiCall(request, group, TIMEOUT).invoke(BrokerApi::lock, lock, locked -> {
            String held = RemotingJson.join(locked, index -> messageQueueJson(queues.get(index)));
            request.respondOk(unlock ? "" : "{\"lockOKMQSet\":[" + held + "]}");
        });
    }

    private static String messageQueueJson(RemotingJson queue) {
        String topic = queue.text("topic").orElse("");
        return AdminQueryHandler.messageQueueJson(queue.text("brokerName").orElse(""), topic, queue.getLong("queueId"));
    }
}
