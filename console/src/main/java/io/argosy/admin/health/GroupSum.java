package io.argosy.admin.health;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.wire.name.ResourceNames;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * How far a consumer group is in all broker groups together.
 *
 * @param known whether all of them tell it
 * @param counters by broker group and topic; none unless it is known
 * @param unread in all its topics
 * @param wanted the same without the topics that it has left
 * @param leftTopics those in which messages wait and that none of its consumers reads, while it has consumers
 * @param allFail topics in which it waits because everything fails, while it has consumers
 * @param failing how many messages are tried again, by topic
 * @param withoutFilter how many messages wait in topics of which a filter has no consumer, while the group has some
 * @param refusedFilters as {@code argosy group describe -o json} prints them
 * @param conflicts among its remoting consumers, in the same form
 */
public record GroupSum(
        boolean known,
        Optional<Pause> pause,
        Map<String, Counter> counters,
        Unread unread,
        Unread wanted,
        Map<String, Unread> leftTopics,
        Map<String, AllFail> allFail,
        Map<String, Long> failing,
        Map<String, Long> withoutFilter,
        int clients,
        List<JsonNode> refusedFilters,
        List<JsonNode> conflicts) {

    /** Younger messages are on their way to a consumer. */
    private static final double WAITING_SECONDS = 2;

    /**
     * Two looks at it tell the rates.
     *
     * @param topic empty for all topics, which older brokers do not tell apart
     * @param taken what the group has read itself, ever
     * @param arrived what came, ever
     */
    public record Counter(String topic, long taken, long arrived) {

        public static Counter of(JsonNode part) {
            long done = part.path("done").asLong();
            return new Counter(
                    part.path("topic").asText(),
                    done - part.path("deletedUnread").asLong(),
                    done + part.path("lag").asLong());
        }
    }

    /** @param refused the last message was; else it was not acknowledged in time */
    public record AllFail(Instant since, boolean refused) {

        /** Each broker group judges for itself: the first of them. */
        public static Optional<AllFail> of(List<JsonNode> parts) {
            return parts.stream()
                    .filter(part -> part.has("allFailSince"))
                    .map(part -> new AllFail(
                            Instant.parse(part.path("allFailSince").asText()),
                            part.path("allFailRefused").asBoolean()))
                    .min(Comparator.comparing(AllFail::since));
        }
    }

    /** @param until an instant */
    public record Pause(String until, String reason) {}

    /**
     * Messages that a group has not acknowledged.
     *
     * @param seconds age of the oldest of them
     * @param inFlight those of them that were handed out
     */
    public record Unread(long lag, double seconds, long inFlight) {

        public static Unread of(List<JsonNode> rows) {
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
        Map<String, AllFail> allFail = new LinkedHashMap<>();
        Map<String, Long> failing = new LinkedHashMap<>();
        Map<String, Long> withoutFilter = new LinkedHashMap<>();
        List<JsonNode> wanted = new ArrayList<>();
        by("topic", inside(rows, "byTopic").toList()).forEach((topic, parts) -> {
            boolean isRead =
                    parts.stream().anyMatch(part -> part.path("subscribed").asBoolean());
            if (clients > 0 && !isRead && sum(parts, "lag") > 0) {
                left.put(topic, Unread.of(parts));
                return;
            }
            wanted.addAll(parts);
            Unread unread = Unread.of(parts);
            AllFail.of(parts).filter(any -> clients > 0).ifPresent(waits -> allFail.put(topic, waits));
            if (clients > 0 && sum(parts, "failing") > 0 && !allFail.containsKey(topic)) {
                failing.put(topic, sum(parts, "failing"));
            }
            if (clients > 0 && sum(parts, "absentFilters") > 0 && unread.seconds >= WAITING_SECONDS) {
                withoutFilter.put(topic, unread.lag - unread.inFlight);
            }
        });
        // Older brokers do not tell topics apart.
        rows.stream().filter(row -> row.path("byTopic").isEmpty()).forEach(wanted::add);
        boolean known = !rows.isEmpty() && known(rows, "done").isPresent();
        return new GroupSum(
                known,
                rows.stream()
                        .filter(row -> row.has("pausedUntil"))
                        .findFirst()
                        .map(row -> new Pause(
                                row.path("pausedUntil").asText(),
                                row.path("pauseReason").asText())),
                known ? counters(rows) : Map.of(),
                Unread.of(rows),
                Unread.of(wanted),
                left,
                allFail,
                failing,
                withoutFilter,
                clients,
                inside(rows, "refusedFilters").distinct().toList(),
                oncePerMistake(inside(rows, "conflicts").toList()));
    }

    /** Each broker group reports a conflict, and with its own addresses if the conflict is about a client id. */
    public static List<JsonNode> oncePerMistake(List<? extends JsonNode> conflicts) {
        Map<List<JsonNode>, JsonNode> once = new LinkedHashMap<>();
        for (JsonNode conflict : conflicts) {
            once.putIfAbsent(
                    Stream.of("kind", "topic", "client", "otherClient")
                            .map(conflict::path)
                            .toList(),
                    conflict);
        }
        return List.copyOf(once.values());
    }

    private static Stream<JsonNode> inside(List<JsonNode> rows, String field) {
        return rows.stream().flatMap(row -> StreamSupport.stream(row.path(field).spliterator(), false));
    }

    private static Map<String, Counter> counters(List<JsonNode> rows) {
        Map<String, Counter> counters = new LinkedHashMap<>();
        for (JsonNode row : rows) {
            Iterable<JsonNode> parts = row.path("byTopic").path(0).has("done") ? row.path("byTopic") : List.of(row);
            for (JsonNode part : parts) {
                Counter counter = Counter.of(part);
                counters.put(row.path("brokerGroup").asText() + " " + counter.topic, counter);
            }
        }
        return counters;
    }

    /** The rows as they would be if the group read this topic alone. */
    public static List<JsonNode> inTopic(List<JsonNode> rows, String topic) {
        List<JsonNode> narrowed = new ArrayList<>();
        for (JsonNode row : rows) {
            List<JsonNode> one = List.of(row);
            if (row.has("done")
                    && inside(one, "topics").noneMatch(name -> name.asText().equals(topic))) {
                continue;
            }
            Predicate<JsonNode> isOfTopic = part -> part.path("topic").asText().equals(topic);
            ObjectNode copy = row.deepCopy();
            copy.putArray("refusedFilters")
                    .addAll(inside(one, "refusedFilters").filter(isOfTopic).toList());
            Optional<JsonNode> part = inside(one, "byTopic").filter(isOfTopic).findFirst();
            if (part.isPresent()) {
                copy.setAll((ObjectNode) part.get());
                copy.putArray("byTopic").add(part.get());
            } else if (row.path("topics").size() > 1) {
                copy.remove("done"); // Not known, then.
            }
            narrowed.add(copy);
        }
        return narrowed;
    }

    /** The rows of each group that consumes, from the items of {@code argosy group list -o json}. */
    public static Map<String, List<JsonNode>> consuming(Iterable<? extends JsonNode> items) {
        Map<String, List<JsonNode>> rows = byName(items);
        rows.keySet().removeIf(name -> name.startsWith(ResourceNames.REDRIVE_PREFIX));
        return rows;
    }

    /** A thing may lie in several broker groups, with a row for each. */
    public static Map<String, List<JsonNode>> byName(Iterable<? extends JsonNode> items) {
        return by("name", items);
    }

    private static Map<String, List<JsonNode>> by(String field, Iterable<? extends JsonNode> items) {
        Map<String, List<JsonNode>> rows = new LinkedHashMap<>();
        items.forEach(item -> rows.computeIfAbsent(item.path(field).asText(), first -> new ArrayList<>())
                .add(item));
        return rows;
    }

    public static List<String> brokerGroups(List<JsonNode> rows) {
        return rows.stream().map(row -> row.path("brokerGroup").asText()).toList();
    }

    /** Empty unless all of them tell it. */
    public static OptionalLong known(List<JsonNode> rows, String field) {
        return rows.stream().allMatch(row -> row.has(field)) ? OptionalLong.of(sum(rows, field)) : OptionalLong.empty();
    }

    public static long sum(List<JsonNode> rows, String field) {
        return rows.stream().mapToLong(row -> row.path(field).asLong()).sum();
    }
}
