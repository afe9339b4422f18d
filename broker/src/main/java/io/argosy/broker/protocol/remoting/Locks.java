package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.ClassicQueue;
import io.argosy.proto.v1.LockQueuesRequest;
import io.argosy.proto.v2.Code;
import io.argosy.server.remoting.Json;
import io.argosy.server.remoting.Request;
import io.argosy.server.remoting.Result;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Queues that a classic consumer reads alone, because their messages must be worked on in order. */
final class Locks {

    /** The client's own. */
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
        LockQueuesRequest.Builder lock = LockQueuesRequest.newBuilder()
                .setGroup(Request.resource(group))
                .setMember(Sessions.clientName(body, "clientId"))
                .setUnlock(unlock);
        for (Json queue : queues) {
            lock.addQueues(ClassicQueue.newBuilder()
                    .setTopic(Request.resource(queue.text("topic").orElse("")))
                    .setQueueId((int) queue.number("queueId")));
        }
        request.call(ClassicGrpc.getLockQueuesMethod(), request.clientId(group), lock.build(), PATIENCE, response -> {
            if (response.getStatus().getCode() != Code.OK) {
                request.refuse(response.getStatus());
            } else if (unlock) {
                request.done(Map.of());
            } else {
                request.done(response.getLockedList().stream()
                        .map(number -> queue(queues.get(number)))
                        .collect(Collectors.joining(",", "{\"lockOKMQSet\":[", "]}")));
            }
        });
    }

    private static String queue(Json queue) {
        return "{\"brokerName\":" + Json.quoted(queue.text("brokerName").orElse("")) + ",\"queueId\":"
                + queue.number("queueId") + ",\"topic\":"
                + Json.quoted(queue.text("topic").orElse("")) + '}';
    }
}
