package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.console.GroupFacts.Left;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.stream.Collectors;

/** Why a consumer group stands still or falls behind. Each rule speaks of what was measured, and of nothing else. */
public final class GroupReasons {

    private static final int FAILING_MAX = 3;

    private GroupReasons() {}

    /** The worst first; one that says so if nothing holds it up. */
    public static List<Reason> of(GroupFacts facts) {
        List<Reason> reasons = new ArrayList<>();
        GroupState state = facts.state();
        if (state == GroupState.PAUSED) {
            reasons.add(paused(facts));
        }
        if (state == GroupState.NO_CONSUMER) {
            reasons.add(noConsumer(facts));
        }
        if (state == GroupState.GROWS) {
            reasons.add(grows(facts));
        }
        if (state == GroupState.STANDS) {
            reasons.add(stands(facts));
        }
        facts.described().path("refusedFilters").forEach(filter -> reasons.add(refused(filter)));
        JsonNode failures = facts.described().path("failures");
        for (int i = 0; i < Math.min(failures.size(), FAILING_MAX); i++) {
            reasons.add(failure(failures.get(i)));
        }
        int failing = 0;
        for (JsonNode message : facts.described().path("failing")) {
            if (failing++ < FAILING_MAX) {
                reasons.add(failing(message));
            }
        }
        facts.described().path("absentFilters").forEach(filter -> reasons.add(absent(filter)));
        if (reasons.isEmpty()) {
            reasons.add(nothing(facts, state));
        }
        return reasons;
    }

    private static Reason paused(GroupFacts facts) {
        String until = facts.described().path("pausedUntil").asText("");
        String reason = facts.described().path("pauseReason").asText("");
        return new Reason(
                "rest",
                "PAUSED",
                "Somebody paused it until " + until + (reason.isEmpty() ? "." : ": " + reason + "."),
                "argosy group resume " + last(facts.name()) + " ends the pause.",
                figures().put("until", until).put("reason", reason));
    }

    private static Reason noConsumer(GroupFacts facts) {
        ObjectNode figures = figures().put("lag", facts.lag());
        String left = "";
        if (!facts.left().isEmpty()) {
            Left last = facts.left().get(0);
            figures.put("client", last.clientId()).put("at", last.at().toString());
            left = " The last one, " + last.clientId() + ", left at " + time(last) + ".";
        }
        return new Reason(
                "wrong",
                "NO_CONSUMER",
                "No consumer is connected, and " + number(facts.lag()) + " messages wait." + left,
                "Start one. If the group is not needed any more, delete it: argosy group delete " + last(facts.name()),
                figures);
    }

    private static Reason grows(GroupFacts facts) {
        ObjectNode figures = figures()
                .put("taking", value(facts.taking()))
                .put("arriving", value(facts.arriving()))
                .put("clients", facts.clients())
                .put("left", lost(facts).size());
        String rates = number(facts.clients()) + (facts.clients() == 1 ? " consumer takes " : " consumers take ")
                + rate(facts.taking()) + " messages a second, and " + rate(facts.arriving()) + " arrive.";
        List<Left> lost = lost(facts);
        if (lost.isEmpty()) {
            return new Reason(
                    "wrong",
                    "GROWS",
                    "More messages arrive than it reads: " + rates,
                    "Start more consumers, or make them faster.",
                    figures);
        }
        Left last = lost.get(0);
        figures.put("at", last.at().toString()).put("client", last.clientId());
        boolean single = lost.size() == 1;
        return new Reason(
                "wrong",
                "FEWER",
                number(lost.size()) + (single ? " consumer" : " consumers")
                        + " fell silent within the last hour, the last one at " + time(last) + ". " + rates,
                "Look why " + lost.stream().limit(3).map(Left::clientId).collect(Collectors.joining(", "))
                        + " ended, and start as many again.",
                figures);
    }

    /** Those that said goodbye were replaced, mostly: by a new version of the application. */
    private static List<Left> lost(GroupFacts facts) {
        return facts.left().stream().filter(Left::silent).toList();
    }

    private static Reason stands(GroupFacts facts) {
        return new Reason(
                "wrong",
                "STANDS",
                "Its consumers are connected, and acknowledge nothing. They have " + number(facts.inFlight())
                        + " messages in work.",
                facts.inFlight() > 0
                        ? "Look into the logs of the application."
                        : "Look whether their filters want anything of these topics.",
                figures().put("inFlight", facts.inFlight()).put("clients", facts.clients()));
    }

    private static Reason refused(JsonNode filter) {
        return new Reason(
                "wrong",
                "REFUSED_FILTER",
                "Client " + text(filter, "client") + " gets nothing of " + text(filter, "topic")
                        + ", because its filter is refused: " + text(filter, "expression"),
                text(filter, "reason"),
                figures()
                        .put("client", text(filter, "client"))
                        .put("topic", text(filter, "topic"))
                        .put("expression", text(filter, "expression")));
    }

    private static Reason failure(JsonNode counted) {
        long messages = counted.path("messages").asLong();
        boolean more = counted.path("more").asBoolean();
        return new Reason(
                "late",
                "FAILURE",
                number(messages) + (more ? " or more" : "")
                        + (messages == 1 && !more ? " message of " : " messages of ") + text(counted, "topic")
                        + " failed with " + text(counted, "failure"),
                "Mend the cause: after its last attempt a message becomes a dead letter.",
                figures()
                        .put("topic", text(counted, "topic"))
                        .put("failure", text(counted, "failure"))
                        .put("messages", messages)
                        .put("more", more));
    }

    private static Reason failing(JsonNode message) {
        return new Reason(
                "late",
                "FAILING",
                "A message of " + text(message, "topic") + " failed "
                        + message.path("attempts").asInt()
                        + " times: queue " + message.path("queueId").asInt() + ", offset "
                        + message.path("offset").asLong() + ".",
                "Where messages come in order, those of its message group wait for it. argosy dlq move takes it out of the"
                        + " way.",
                figures()
                        .put("topic", text(message, "topic"))
                        .put("queueId", message.path("queueId").asInt())
                        .put("offset", message.path("offset").asLong())
                        .put("attempts", message.path("attempts").asInt())
                        .put("until", text(message, "until")));
    }

    private static Reason absent(JsonNode filter) {
        return new Reason(
                "late",
                "ABSENT_FILTER",
                number(filter.path("messages").asLong()) + " messages of " + text(filter, "topic")
                        + " wait for a filter that no consumer has now: " + text(filter, "expression"),
                "Start its consumer, or drop the filter: argosy group drop-filter",
                figures()
                        .put("topic", text(filter, "topic"))
                        .put("expression", text(filter, "expression"))
                        .put("messages", filter.path("messages").asLong()));
    }

    private static Reason nothing(GroupFacts facts, GroupState state) {
        if (state == GroupState.KEEPS) {
            return new Reason("well", "KEEPS", "Nothing holds it up: it keeps up.", "", figures());
        }
        if (state == GroupState.SHRINKS) {
            return new Reason(
                    "well",
                    "SHRINKS",
                    "Nothing any more: it takes " + rate(facts.taking()) + " messages a second, and "
                            + rate(facts.arriving()) + " arrive.",
                    "",
                    figures().put("taking", value(facts.taking())).put("arriving", value(facts.arriving())));
        }
        if (facts.taking().isEmpty()) {
            return new Reason(
                    "late",
                    "LATE",
                    "It is late. How fast it reads is not known yet.",
                    "",
                    figures().putNull("taking").put("seconds", 0));
        }
        boolean takes = facts.taking().orElse(0) > 0;
        long seconds = Math.round(facts.measuredSeconds());
        return new Reason(
                "late",
                takes ? "STAYS" : "LATE",
                takes
                        ? "It is late, and stays so: it takes as many messages as arrive, " + rate(facts.taking())
                                + " a second."
                        : "It is late, and has acknowledged nothing in the " + seconds + " s that were measured.",
                takes
                        ? "Start more consumers until it has caught up."
                        : "Its consumers may work on each message for long: argosy group explain --for 1m "
                                + last(facts.name()) + " tells more.",
                figures().put("taking", value(facts.taking())).put("seconds", seconds));
    }

    /** The name as a shell takes it at the end of a command: '|' and a leading '-' are legal in names. */
    private static String last(String name) {
        return (name.startsWith("-") ? "-- " : "") + (name.indexOf('|') < 0 ? name : '"' + name + '"');
    }

    private static ObjectNode figures() {
        return Asking.JSON.createObjectNode();
    }

    private static double value(OptionalDouble rate) {
        return rate.orElse(0);
    }

    private static String rate(OptionalDouble rate) {
        double value = value(rate);
        return value > 0 && value < 10 ? String.format(Locale.ROOT, "%.1f", value) : number(Math.round(value));
    }

    private static String number(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    private static String time(Left left) {
        return left.at().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private static String text(JsonNode node, String field) {
        return node.path(field).asText();
    }
}
