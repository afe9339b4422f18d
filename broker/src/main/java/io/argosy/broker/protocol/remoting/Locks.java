package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.ConsumerLocks.LockRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.server.remoting.Json;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** Handles the requests with which an orderly remoting consumer locks and unlocks its queues. */
final class Locks {

    /** The same timeout as the client's. */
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
        String group = body.text("consumerGroup")
                .orElseThrow(() -> new Result.Refused(Result.ILLEGAL, "the consumerGroup is missing"));
        List<Json> queues = body.objects("mqSet");
        List<QueueName> names = queues.stream()
                .map(queue -> new QueueName(queue.text("topic").orElse(""), (int) queue.number("queueId")))
                .toList();
        LockRequest lock = new LockRequest(group, Sessions.clientName(body, "clientId"), names, unlock);
        new ApiCall(request, group, PATIENCE).invoke(BrokerApi::lock, lock, locked -> {
            String held = locked.stream().map(index -> queue(queues.get(index))).collect(Collectors.joining(","));
            request.done(unlock ? "" : "{\"lockOKMQSet\":[" + held + "]}");
        });
    }

    private static String queue(Json queue) {
        return "{\"brokerName\":" + Json.quoted(queue.text("brokerName").orElse("")) + ",\"queueId\":"
                + queue.number("queueId") + ",\"topic\":"
                + Json.quoted(queue.text("topic").orElse("")) + '}';
    }
}
