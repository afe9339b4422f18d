package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.ConsumerLocks.LockRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.server.remoting.Json;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import java.time.Duration;
import java.util.List;

/** Handles the requests with which an orderly remoting consumer locks and unlocks its queues. */
final class Locks {

    /** The timeout of a lock request, which equals the client's timeout. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private Locks() {}

    static void lock(Request request) {
        change(request, false);
    }

    static void unlock(Request request) {
        change(request, true);
    }

    private static void change(Request request, boolean unlock) {
        Json body = request.body();
        String group = body.text("consumerGroup").orElseThrow(() -> Result.illegal("the consumerGroup is missing"));
        List<Json> queues = body.objects("mqSet");
        List<QueueName> names = queues.stream()
                .map(queue -> new QueueName(queue.text("topic").orElse(""), (int) queue.number("queueId")))
                .toList();
        LockRequest lock = new LockRequest(group, Sessions.clientName(body, "clientId"), names, unlock);
        new ApiCall(request, group, PATIENCE).invoke(BrokerApi::lock, lock, locked -> {
            String held = Json.join(locked, index -> queue(queues.get(index)));
            request.done(unlock ? "" : "{\"lockOKMQSet\":[" + held + "]}");
        });
    }

    private static String queue(Json queue) {
        String topic = queue.text("topic").orElse("");
        return Tools.queue(queue.text("brokerName").orElse(""), topic, queue.number("queueId"));
    }
}
