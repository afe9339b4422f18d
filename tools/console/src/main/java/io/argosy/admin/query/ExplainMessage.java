package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.HeldBackFormat;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.query.DisplayMessage.Content;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.ExplainMessageRequest;
import io.argosy.proto.v1.ExplainMessageResponse;
import io.argosy.proto.v1.LifeEvent;
import io.argosy.proto.v1.MessagePlace;
import io.argosy.proto.v2.Message;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Traces a message from its send to each delivery, failure and acknowledgement.
 *
 * @param topic the topic to which the message was sent, or empty for any
 * @param group a consumer group, or empty for all
 */
public record ExplainMessage(String id, String topic, String group)
        implements ClusterQuery.Admin<ExplainMessage.Result> {

    /** The history of the message, from the broker group that stores it. */
    public record Result(
            String brokerGroup, ExplainMessageResponse history, List<ClientTrace> clientTraces, Partitions partitions)
            implements QueryResult {
        /**
         * Returns whether the message belongs to a transaction that has been open for too long, which is called parked.
         * Returns false if the message's history is incomplete, because the commit may be in the missing part.
         */
        public boolean isParkedTransaction() {
            return !history.getPartial()
                    && history.getEventsList().stream()
                            .filter(event -> !event.getWhat().equals("SENT_AGAIN"))
                            .reduce((older, newer) -> newer)
                            .filter(last -> last.getWhat().equals("WAITS_FOR_COMMIT")
                                    && MessageTraceFormat.isParkedTransaction(Instant.ofEpochMilli(last.getMillis())))
                            .isPresent();
        }

        /** Names the partition in a text about that place. */
        public String withPartition(String text, MessagePlace place) {
            return partitions.relabel(text, place.getTopic(), brokerGroup, place.getQueueId());
        }

        @Override
        public String kind() {
            return "MessageLife";
        }

        @Override
        public ObjectNode json() {
            Message message = DisplayMessage.parse(history.getMessage());
            ObjectNode body = JsonDocuments.newObject()
                    .put("messageId", message.getSystemProperties().getMessageId())
                    .put("brokerGroup", brokerGroup)
                    .put("whole", !history.getPartial());
            places(history)
                    .filter(MessagePlace::hasOffset)
                    .findFirst()
                    .flatMap(place -> partitions.find(place.getTopic(), brokerGroup, place.getQueueId()))
                    .ifPresent(partition -> body.put("partition", partition));
            if (isParkedTransaction()) {
                body.put("parked", true);
            }
            if (history.getExpiresMillis() != 0) {
                body.put("expiresAt", MessageTraceFormat.formatTime(history.getExpiresMillis()));
            }
            if (history.hasHeldBackBy()) {
                body.set("heldBackBy", HeldBackFormat.FIELDS.json(history.getHeldBackBy()));
            }
            Content.FIELDS.addTo(body, Content.of(message, history.getLacks()));
            body.set("events", MessageTraceFormat.EVENT_FIELDS.toJsonArray(history.getEventsList()));
            if (!clientTraces.isEmpty()) {
                body.set("clientTraces", ClientTrace.FIELDS.toJsonArray(clientTraces));
            }
            body.set("groups", MessageTraceFormat.DELIVERY_OUTCOME_FIELDS.toJsonArray(history.getFatesList()));
            return body.set("outcomes", MessageDeliveryOutcome.FIELDS.toJsonArray(MessageDeliveryOutcome.of(history)));
        }
    }

    @Override
    public Result run(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<GroupResult<ExplainMessageResponse>> parts = new ArrayList<>();
        for (String wanted : MessageFinder.idSpellings(id)) {
            if (parts.stream().allMatch(part -> part.response().getMessage().isEmpty())) {
                ExplainMessageRequest request = ExplainMessageRequest.newBuilder()
                        .setMessageId(wanted)
                        .setTopic(topic)
                        .setGroup(group)
                        .build();
                parts.addAll(fanOut.queryWithLeaderCheck(
                        admin,
                        fanOut.groups(admin),
                        host -> admin.request(host, stub -> stub.explainMessage(request))));
            }
        }
        if (!group.isEmpty() && parts.stream().allMatch(part -> lacksGroup(part.response()))) {
            requireGroup(admin);
        }
        boolean partial = parts.stream().anyMatch(part -> part.response().getPartial());
        // A successful response has a note only if it has not found the message, and has left out offloaded ones.
        boolean skippedOffloaded = parts.stream()
                .anyMatch(part -> !part.response().getStatus().getMessage().isEmpty());
        return parts.stream()
                .filter(part -> !part.response().getMessage().isEmpty())
                .map(part -> new Result(
                        part.group().name(),
                        part.response(),
                        ClientTrace.find(admin, part.response(), group, fanOut),
                        parts.size() == 1
                                ? Partitions.NONE
                                : Partitions.fetch(
                                        admin,
                                        List.of(part),
                                        history -> places(history).map(MessagePlace::getTopic))))
                .findFirst()
                .orElseThrow(() -> MessageFinder.notFound(id.strip(), !partial, skippedOffloaded, fanOut));
    }

    /**
     * Returns whether the consumer group is absent from the message's history. Checks the past events as well as the
     * current states, because a deleted consumer group appears only in the events.
     */
    private boolean lacksGroup(ExplainMessageResponse response) {
        return response.getFatesCount() == 0
                && response.getEventsList().stream()
                        .noneMatch(event -> event.getGroup().equals(group));
    }

    private static Stream<MessagePlace> places(ExplainMessageResponse history) {
        return history.getEventsList().stream().filter(LifeEvent::hasPlace).map(LifeEvent::getPlace);
    }

    /** Fails if the consumer group does not exist, so that a mistyped name is reported. */
    private void requireGroup(AdminClient admin) {
        DescribeGroupRequest request =
                DescribeGroupRequest.newBuilder().setName(group).build();
        CommandFailure.emptyOnFailure(
                CommandFailure::isUnreachable,
                () -> new BrokerGroupFanOut(said -> {})
                        .queryWithLeaderCheck(admin, stub -> stub.describeGroup(request)));
    }
}
