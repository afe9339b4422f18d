package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * How far a consumer group is in all broker groups together.
 *
 * @param known whether all of them tell it
 * @param done messages that it has acknowledged, ever, or that were deleted unread
 * @param deletedUnread the latter
 * @param unread in all its topics
 * @param wanted the same without the topics that it has left
 * @param leftTopics those in which messages wait and that none of its consumers reads, while it has consumers
 * @param refusedFilters as {@code argosy group describe -o json} prints them
 */
public record GroupSum(
        boolean known,
        Optional<Pause> pause,
        long done,
        long deletedUnread,
        Unread unread,
        Unread wanted,
        Map<String, Unread> leftTopics,
        int clients,
        List<JsonNode> refusedFilters) {

    /** In front of the name of a group that remembers which dead letters have gone back. */
    static final String REDRIVE = "%REDRIVE%";

    /** @param until an instant */
    public record Pause(String until, String reason) {}

    /**
     * Messages that a group has not acknowledged.
     *
     * @param seconds age of the oldest of them
     * @param inFlight those of them that were handed out
     */
    public record Unread(long lag, double seconds, long inFlight) {

        static Unread of(List<JsonNode> rows) {
            return new Unread(
                    sum(rows, "lag"),
                    rows.stream()
                            .mapToDouble(row -> row.path("lagSeconds").asDouble())
                            .max()
                            .orElse(0),
                    sum(rows, "inFlight"));
        }
    }

    /** @param rows of the group in {@code argosy group list -o json}, one for each broker group */
    public static GroupSum of(List<JsonNode> rows) {
        // A client may read from several.
        int clients =
                rows.stream().mapToInt(row -> row.path("clients").asInt()).max().orElse(0);
        Map<String, Unread> left = new LinkedHashMap<>();
        List<JsonNode> wanted = new ArrayList<>();
        by("topic", inside(rows, "byTopic").toList()).forEach((topic, parts) -> {
            boolean isRead =
                    parts.stream().anyMatch(part -> part.path("subscribed").asBoolean());
            if (clients > 0 && !isRead && sum(parts, "lag") > 0) {
                left.put(topic, Unread.of(parts));
            } else {
                wanted.addAll(parts);
            }
        });
        // Older brokers do not tell topics apart.
        rows.stream().filter(row -> row.path("byTopic").isEmpty()).forEach(wanted::add);
        return new GroupSum(
                !rows.isEmpty() && rows.stream().allMatch(row -> row.has("done")),
                rows.stream()
                        .filter(row -> row.has("pausedUntil"))
                        .findFirst()
                        .map(row -> new Pause(
                                row.path("pausedUntil").asText(),
                                row.path("pauseReason").asText())),
                sum(rows, "done"),
                sum(rows, "deletedUnread"),
                Unread.of(rows),
                Unread.of(wanted),
                left,
                clients,
                inside(rows, "refusedFilters").distinct().toList());
    }

    private static Stream<JsonNode> inside(List<JsonNode> rows, String field) {
        return rows.stream().flatMap(row -> StreamSupport.stream(row.path(field).spliterator(), false));
    }

    /** What it read itself, ever. */
    public long taken() {
        return done - deletedUnread;
    }

    /** The rows of each group that consumes, from the items of {@code argosy group list -o json}. */
    public static Map<String, List<JsonNode>> consuming(Iterable<? extends JsonNode> items) {
        Map<String, List<JsonNode>> rows = byName(items);
        rows.keySet().removeIf(name -> name.startsWith(REDRIVE));
        return rows;
    }

    /** A thing may lie in several broker groups, with a row for each. */
    static Map<String, List<JsonNode>> byName(Iterable<? extends JsonNode> items) {
        return by("name", items);
    }

    private static Map<String, List<JsonNode>> by(String field, Iterable<? extends JsonNode> items) {
        Map<String, List<JsonNode>> rows = new LinkedHashMap<>();
        items.forEach(item -> rows.computeIfAbsent(item.path(field).asText(), first -> new ArrayList<>())
                .add(item));
        return rows;
    }

    static List<String> brokerGroups(List<JsonNode> rows) {
        return rows.stream().map(row -> row.path("brokerGroup").asText()).toList();
    }

    /** Empty if none of them tells it. */
    static OptionalLong known(List<JsonNode> rows, String field) {
        return rows.stream().anyMatch(row -> row.has(field)) ? OptionalLong.of(sum(rows, field)) : OptionalLong.empty();
    }

    static long sum(List<JsonNode> rows, String field) {
        return rows.stream().mapToLong(row -> row.path(field).asLong()).sum();
    }
}
