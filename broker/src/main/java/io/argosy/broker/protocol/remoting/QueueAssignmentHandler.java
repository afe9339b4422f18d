package io.argosy.broker.protocol.remoting;

import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingRouteHandler;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Assigns queues to a push consumer that leaves rebalancing to the broker ({@code clientRebalance} off). The result
 * equals what the client would have computed, so a consumer group can mix both kinds of members. The consumer then
 * pulls its queues, because Argosy does not support RocketMQ's POP consumption mode.
 */
record QueueAssignmentHandler(RemotingRouteHandler routes) {

    /** The names of the two allocation strategies that RocketMQ's broker supports. */
    static final String AVERAGE_STRATEGY = "AVG";

    static final String ROUND_ROBIN = "AVG_BY_CIRCLE";

    private record Queue(String brokerName, int queueId) {}

    void query(RemotingRequest request) {
        RemotingJson body = request.body();
        String topic = requiredField(body, "topic");
        String group = requiredField(body, "consumerGroup");
        String member = RemotingClientSessions.clientName(body, "clientId");
        String strategy = requiredField(body, "strategyName");
        if (!strategy.equals(AVERAGE_STRATEGY) && !strategy.equals(ROUND_ROBIN)) {
            throw RemotingResponseCode.invalidRequestError(
                    "the broker supports only the allocation strategies " + AVERAGE_STRATEGY + " and " + ROUND_ROBIN
                            + "; call setClientRebalance(true) to use another strategy");
        }
        routes.readQueueCounts(request, topic, counts -> {
            List<Queue> queues = new ArrayList<>();
            counts.forEach(
                    (broker, count) -> IntStream.range(0, count).forEach(id -> queues.add(new Queue(broker, id))));
            queues.sort(Comparator.comparing(Queue::brokerName).thenComparingInt(Queue::queueId));
            request.runLater(() -> RemotingClientSessions.members(
                    request,
                    group,
                    members -> request.respondOk(assignmentJson(topic, allocate(strategy, queues, members, member)))));
        });
    }

    private static String requiredField(RemotingJson body, String field) {
        return body.text(field)
                .orElseThrow(() -> RemotingResponseCode.invalidRequestError("the field " + field + " is missing"));
    }

    /** Returns the member's queues; none if it is not in {@code members}. */
    static <Q> List<Q> allocate(String strategy, List<Q> queues, List<String> members, String member) {
        int rank = members.stream().sorted().toList().indexOf(member);
        if (rank < 0) {
            return List.of();
        }
        if (strategy.equals(ROUND_ROBIN)) {
            return IntStream.range(0, queues.size())
                    .filter(index -> index % members.size() == rank)
                    .mapToObj(queues::get)
                    .toList();
        }
        // The AVG strategy gives each member a consecutive range of queues. If the queues do not divide evenly, the
        // first members get one extra.
        int each = queues.size() / members.size();
        int remainder = queues.size() % members.size();
        int start = rank * each + Math.min(rank, remainder);
        return queues.subList(start, start + each + (rank < remainder ? 1 : 0));
    }

    private static String assignmentJson(String topic, List<Queue> queues) {
        Function<Queue, String> assignment = queue -> "{\"messageQueue\":"
                + AdminQueryHandler.messageQueueJson(queue.brokerName, topic, queue.queueId) + ",\"mode\":\"PULL\"}";
        return "{\"messageQueueAssignments\":[" + RemotingJson.join(queues, assignment) + "]}";
    }
}
