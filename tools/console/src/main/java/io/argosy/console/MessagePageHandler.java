package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.HeldBackFormat;
import io.argosy.admin.query.DisplayMessage;
import io.argosy.admin.query.ExplainMessage;
import io.argosy.admin.query.FindMessages;
import io.argosy.console.CachedClusterSnapshot.TopicSummary;
import io.argosy.proto.v1.FindMessagesRequest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Serves the console's message search and message trace pages. */
final class MessagePageHandler {

    private static final int SKIPPED_MESSAGES_MAX = 100_000;

    private final PageQueries queries;

    MessagePageHandler(PageQueries queries) {
        this.queries = queries;
    }

    /**
     * Adds one page of message search results to the response. If the query has a key but no topic, all topics are
     * searched. If it has neither, the busiest topic is listed.
     */
    void addSearchPage(ObjectNode response, CachedClusterSnapshot snapshot, Map<String, String> query) {
        String topic = query.getOrDefault("topic", "");
        String keyBase64 = query.getOrDefault("keyBase64", "");
        String key = keyBase64.isEmpty() ? query.getOrDefault("key", "") : keyBase64;
        if (topic.isEmpty() && key.isEmpty()) {
            topic = snapshot.topics().stream()
                    .min(PagedListJson.topicOrder(Map.of()))
                    .map(TopicSummary::name)
                    .orElse("");
        }
        response.put("topic", topic);
        if (topic.isEmpty() && key.isEmpty()) {
            return;
        }
        snapshot.topic(topic)
                .ifPresent(found ->
                        response.put("type", found.firstBrokerGroupRow().type()));
        int skip = skipCount(query);
        var filter = FindMessagesRequest.newBuilder()
                .setTopic(topic)
                .setKey(key)
                .setSql(key.isEmpty() ? query.getOrDefault("where", "") : "")
                .setNewestFirst(true);
        if (!keyBase64.isEmpty()) {
            FindMessages.withBase64Key(filter, keyBase64);
        }
        String from = withDefaultZone(query.getOrDefault("from", ""));
        String to = withDefaultZone(query.getOrDefault("to", ""));
        // One extra message shows whether there is another page.
        var found = queries.runQuery(new FindMessages(filter.build(), from, to, skip + PagedListJson.PAGE_SIZE + 1));
        List<DisplayMessage> items = found.report().matches().messages();
        int end = Math.min(items.size(), skip + PagedListJson.PAGE_SIZE);
        JsonNode all = found.report().json().path("items");
        ArrayNode page = response.put("whole", found.complete()).putArray("messages");
        response.setAll(found.report().listFields());
        IntStream.range(skip, end).forEach(index -> page.add(all.get(index)));
        response.set(
                "blockingTransactions",
                HeldBackFormat.FIELDS.toJsonArray(found.report().matches().blocking()));
        if (items.isEmpty() && !key.isEmpty() && keyBase64.isEmpty()) {
            // An ID that the application chose looks like a key.
            var byId = new FindMessages(filter.clearKey().setMessageId(key).build(), from, to, 1);
            response.put(
                    "foundAsId",
                    !queries.runQuery(byId).report().matches().messages().isEmpty());
        }
        if (items.size() > end) {
            addNextPageCursor(response.putObject("older"), items.subList(0, end));
        }
    }

    /**
     * Adds the cursor for the next page: the last timestamp on this page, and how many messages with that timestamp
     * were shown. Messages stored in one batch share a timestamp.
     */
    private static void addNextPageCursor(ObjectNode older, List<DisplayMessage> seen) {
        Instant last = seen.get(seen.size() - 1).storedAt();
        String to = last.plusMillis(1).toString();
        long shown =
                seen.stream().filter(message -> message.storedAt().equals(last)).count();
        older.put("to", to).put("skip", shown);
    }

    /** Interprets a time without a zone as UTC, because users do not know the console machine's time zone. */
    private static String withDefaultZone(String time) {
        return time.replaceFirst("^\\d{4}-\\d\\d-\\d\\d$", "$0T00:00")
                .replaceFirst("^(\\d{4}-\\d\\d-\\d\\d)[T ]([\\d:.]+)$", "$1T$2Z");
    }

    /**
     * Returns the {@code skipCount} parameter of the paging cursor: how many messages at the start of this page were already
     * shown, because they share a timestamp with the previous page's last message.
     */
    private static int skipCount(Map<String, String> query) {
        return Math.min(PagedListJson.parseNumber(query.getOrDefault("skip", "0")), SKIPPED_MESSAGES_MAX);
    }

    void addTrace(ObjectNode response, String id, String topic) {
        try {
            response.set("life", queries.json(new ExplainMessage(id, topic, "")));
        } catch (CommandFailure e) {
            if (!e.isPermanent()) {
                throw e;
            }
            response.put("missing", true).put("failed", e.getMessage());
        }
    }
}
