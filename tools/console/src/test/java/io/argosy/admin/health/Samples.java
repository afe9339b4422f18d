package io.argosy.admin.health;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupTopicFigures;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.RefusedFilter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Builds broker responses from test data that is written in the JSON form of the CLI. Missing fields are zero. */
public final class Samples {

    private static final long NOW_MILLIS = 1_900_000_000_000L;

    private Samples() {}

    public static <T> List<T> mapItems(Iterable<JsonNode> items, Function<JsonNode, T> read) {
        List<T> all = new ArrayList<>();
        items.forEach(item -> all.add(read.apply(item)));
        return all;
    }

    /** A row without {@code done} has no figures. */
    public static GroupStatsSample groupRow(JsonNode row) {
        GroupFigures.Builder figures = GroupFigures.newBuilder()
                .setLag(row.path("lag").asLong())
                .setOldestUnreadMillis(oldestUnreadMillis(row))
                .setInFlight(row.path("inFlight").asLong())
                .setDone(row.path("done").asLong())
                .setDeletedUnread(row.path("deletedUnread").asLong())
                .setClients(row.path("clients").asInt())
                .addAllTopics(mapItems(row.path("topics"), JsonNode::asText))
                .addAllByTopic(mapItems(row.path("byTopic"), Samples::topic))
                .addAllRefusedFilters(mapItems(row.path("refusedFilters"), Samples::rejectedFilter));
        if (row.has("pendingRetries")) {
            long due = row.path("dueRetries").asLong();
            figures.getPendingRetriesBuilder()
                    .setWaiting(row.path("pendingRetries").asLong() - due)
                    .setDue(due);
        }
        Optional<PausedGroup> pause = Optional.of(row)
                .filter(any -> row.has("pausedUntil"))
                .map(any -> PausedGroup.newBuilder()
                        .setUntilMillis(millis(row, "pausedUntil"))
                        .setReason(row.path("pauseReason").asText())
                        .build());
        return new GroupStatsSample(
                new ListedGroup(
                        row.path("name").asText(),
                        pause,
                        row.has("done") ? Optional.of(figures.build()) : Optional.empty(),
                        NOW_MILLIS),
                row.path("brokerGroup").asText());
    }

    private static GroupTopicFigures topic(JsonNode part) {
        var topic = GroupTopicFigures.newBuilder()
                .setTopic(part.path("topic").asText())
                .setLag(part.path("lag").asLong())
                .setOldestUnreadMillis(oldestUnreadMillis(part))
                .setInFlight(part.path("inFlight").asLong())
                .setHasUnknownLag(part.path("hasUnknownLag").asBoolean())
                .setSubscribed(part.path("subscribed").asBoolean())
                .setFailing(part.path("failing").asLong())
                .setAbsentFilters(part.path("absentFilters").asInt())
                .setAllFailSinceMillis(millis(part, "allFailSince"))
                .setAllFailRefused(part.path("allFailRefused").asBoolean());
        return (part.has("done") ? topic.setDone(part.path("done").asLong()) : topic).build();
    }

    static DescribeGroupResponse description(JsonNode json) {
        var group = DescribeGroupResponse.newBuilder()
                .addAllRefusedFilters(mapItems(json.path("refusedFilters"), Samples::rejectedFilter));
        json.path("inFlightByClient")
                .properties()
                .forEach(held ->
                        group.putInFlightByClient(held.getKey(), held.getValue().asLong()));
        for (JsonNode queue : json.path("queues")) {
            group.addQueuesBuilder().setInFlight(queue.path("inFlight").asLong());
        }
        for (JsonNode failure : json.path("failures")) {
            group.addFailuresBuilder()
                    .setTopic(failure.path("topic").asText())
                    .setFailure(failure.path("failure").asText())
                    .setMessages(failure.path("messages").asLong());
        }
        for (JsonNode message : json.path("failing")) {
            group.addFailingBuilder()
                    .setTopic(message.path("topic").asText())
                    .setQueueId(message.path("queueId").asInt())
                    .setOffset(message.path("offset").asLong())
                    .setAttempts(message.path("attempts").asInt())
                    .addAllKeys(mapItems(message.path("keys"), JsonNode::asText));
        }
        for (JsonNode filter : json.path("absentFilters")) {
            group.addAbsentFiltersBuilder()
                    .setTopic(filter.path("topic").asText())
                    .setExpression(filter.path("expression").asText())
                    .setMessages(filter.path("messages").asLong());
        }
        return group.build();
    }

    private static RefusedFilter rejectedFilter(JsonNode filter) {
        return RefusedFilter.newBuilder()
                .setClientId(filter.path("client").asText())
                .setExpression(filter.path("expression").asText())
                .build();
    }

    private static long oldestUnreadMillis(JsonNode part) {
        return NOW_MILLIS - Math.round(1000 * part.path("lagSeconds").asDouble());
    }

    public static long millis(JsonNode json, String field) {
        return json.has(field) ? Instant.parse(json.path(field).asText()).toEpochMilli() : 0;
    }
}
