package io.argosy.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.ConsumerGroupHealth;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.console.CachedClusterSnapshot.GroupSummary;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the console makes of several looks at a cluster. */
class ClusterPollerTest {

    private static final int MANY = 10_000;

    private final ArrayNode topics = JsonDocuments.MAPPER.createArrayNode();
    private final ArrayNode groups = JsonDocuments.MAPPER.createArrayNode();
    private final ArrayNode letters = JsonDocuments.MAPPER.createArrayNode();
    private final List<String> ran = new ArrayList<>();
    private ClusterChangeRunner.ChangeOutput status = new ClusterChangeRunner.ChangeOutput(0, "{}", "");
    private int exitCode;
    private ClusterChangeRunner.ChangeOutput access =
            new ClusterChangeRunner.ChangeOutput(0, "{\"access\": \"off\"}", "");
    private long nowMillis = Duration.ofDays(20_000).toMillis();

    private final ClusterQueryRunner asking =
            ScriptedCluster.backend(this::answer).reader();
    private final ClusterPoller watcher =
            new ClusterPoller(asking, () -> Instant.ofEpochMilli(nowMillis), Duration.ZERO);

    private ClusterChangeRunner.ChangeOutput answer(List<String> words, boolean json) {
        ObjectNode out = JsonDocuments.object();
        ran.add(String.join(" ", words));
        switch (String.join(" ", words)) {
            case "cluster status --no-groups" -> {
                return status;
            }
            case "dlq list" -> out.set("items", letters);
            case "topic list" -> out.set("items", topics);
            case "group list" -> out.set("items", groups);
            case "user whoami" -> {
                return access;
            }
            default -> {
                return new ClusterChangeRunner.ChangeOutput(0, "{}", "");
            }
        }
        return new ClusterChangeRunner.ChangeOutput(
                exitCode, out.toString(), exitCode == 0 ? "" : "warning: broker group g2 is left out");
    }

    @AfterEach
    void close() {
        watcher.close();
    }

    private static ObjectNode row(ArrayNode items, String name, String brokerGroup) {
        return items.addObject().put("name", name).put("brokerGroup", brokerGroup);
    }

    private ObjectNode late(int clients) {
        ObjectNode row = row(groups, "billing", "g1")
                .put("lag", 5000)
                .put("lagSeconds", 90)
                .put("done", 100)
                .put("clients", clients);
        row.putArray("topics").add("orders");
        return row;
    }

    private GroupSummary lookAfter(int seconds) {
        nowMillis += seconds * 1000L;
        watcher.poll();
        return watcher.snapshot().group("billing").orElseThrow();
    }

    /** The cluster comes up while the console looks at it for the first time. */
    @Test
    void nothingIsShownBeforeItIsKnownWhetherTheClusterHasAccessControl() {
        access = new ClusterChangeRunner.ChangeOutput(3, "", "argosy: no broker answers");
        watcher.poll();
        assertThat(watcher.snapshot().cluster()).isEmpty();
        assertThat(watcher.snapshot().problem()).hasValue("no broker answers");

        access = new ClusterChangeRunner.ChangeOutput(0, "{\"access\": \"on\"}", "");
        watcher.poll();
        assertThat(watcher.snapshot().cluster()).isPresent();
        assertThat(watcher.requiresLogin()).isTrue();

        access = new ClusterChangeRunner.ChangeOutput(3, "", "argosy: no broker answers");
        watcher.poll();
        assertThat(watcher.snapshot().problem()).isEmpty();
        assertThat(watcher.requiresLogin()).isTrue();
    }

    @Test
    void messagesThatWereDeletedUnreadAreNotTaken() {
        ObjectNode row = late(2);
        lookAfter(0);

        row.put("done", 1100).put("deletedUnread", 1000).put("lag", 4000);
        GroupSummary seen = lookAfter(10);

        assertThat(seen.facts().taking()).hasValue(0);
        assertThat(seen.facts().arriving()).hasValue(0);
        assertThat(seen.state()).isEqualTo(ConsumerGroupHealth.LATE);

        row.put("deletedUnread", 0); // Another leader counts from its start.
        assertThat(lookAfter(10).facts().taking()).isEmpty();
    }

    @Test
    void whatAGroupIsMovedPastIsNotTaken() {
        ObjectNode row = late(0);
        lookAfter(0);

        row.put("done", 5100).put("lag", 0);

        assertThat(lookAfter(10).facts().taking()).isEmpty();
        assertThat(lookAfter(10).facts().taking()).hasValue(0);
    }

    @Test
    void theHistoryOfATopicDoesNotArriveWhenAGroupBeginsToReadIt() {
        ObjectNode row = late(2);
        lookAfter(0);

        row.put("lag", 1_000_000).withArray("topics").add("history");

        assertThat(lookAfter(10).facts().arriving()).isEmpty();
    }

    private static ObjectNode topic(ObjectNode row, String topic, boolean subscribed) {
        row.withArray("topics").add(topic);
        return row.withArray("byTopic")
                .addObject()
                .put("topic", topic)
                .put("subscribed", subscribed)
                .put("lag", 0)
                .put("lagSeconds", 0)
                .put("done", 0);
    }

    @Test
    void ratesAreThoseOfTheTopicsThatAGroupReadsAndOnATopicsPageOfThatOne() {
        ObjectNode row = row(groups, "billing", "g1").put("clients", 1).put("done", 0);
        ObjectNode orders = topic(row, "orders", true);
        ObjectNode refunds = topic(row, "refunds", true);
        ObjectNode parcels = topic(row, "parcels", false);
        lookAfter(0);

        orders.put("done", 100);
        refunds.put("done", 30).put("lag", 20).put("lagSeconds", 12);
        parcels.put("lag", 5000).put("lagSeconds", 12);
        row.put("done", 130).put("lag", 5020).put("lagSeconds", 12);
        GroupSummary seen = lookAfter(10);

        assertThat(seen.facts().taking()).hasValue(13);
        assertThat(seen.facts().arriving()).hasValue(15);
        assertThat(List.of("orders", "refunds", "parcels"))
                .map(topic -> api().read("topics/" + topic, Map.of()).body().at("/readers/0"))
                .map(reader -> reader.get("state").asText() + " " + reader.get("lag") + " " + reader.get("taking"))
                .containsExactly("KEEPS 0 10.0", "GROWS 20 3.0", "LEFT_TOPIC 5000 null");
    }

    @Test
    void aGroupStandsStillHoweverLongItIsBetweenTwoLooks() {
        late(2);
        lookAfter(0);
        for (int look = 0; look < 5; look++) {
            lookAfter(31);
        }

        assertThat(lookAfter(31).state()).isEqualTo(ConsumerGroupHealth.STANDS);
    }

    @Test
    void aGroupKeepsUpOnlyIfAllBrokerGroupsSaySo() {
        late(1).put("lag", 0).put("lagSeconds", 0);
        assertThat(lookAfter(0).state()).isEqualTo(ConsumerGroupHealth.KEEPS);

        exitCode = 5;

        assertThat(lookAfter(10).state()).isEqualTo(ConsumerGroupHealth.UNKNOWN);
        assertThat(watcher.snapshot().lacks())
                .hasValueSatisfying(text -> assertThat(text).contains("g2"));
    }

    @Test
    void deadLettersWaitInEachBrokerGroupAndOutliveTheirConsumerGroup() {
        late(1);
        row(topics, "%DLQ%billing", "g1").put("messages", 7);
        row(letters, "billing", "g1").put("letters", 7).put("waiting", 2);
        row(letters, "billing", "g2").put("letters", 4).put("waiting", 4);
        row(letters, "deleted", "g1").put("letters", 9).put("waiting", 9);
        row(letters, "mended", "g1").put("letters", 174).put("waiting", 0);

        assertThat(lookAfter(0).letters()).isEqualTo(OptionalLong.of(2 + 4));
        assertThat(watcher.snapshot().lettersOf("deleted").orElseThrow().waiting())
                .isEqualTo(OptionalLong.of(9));
        assertThat(watcher.snapshot().issues())
                .filteredOn(trouble -> trouble.kind() == HealthIssueKind.LETTERS)
                .extracting(HealthIssue::thing)
                .containsExactly("deleted", "billing");
    }

    @Test
    void deadLettersAreRecountedOnlyAfterAdditionsOrRedrives() {
        late(1);
        ObjectNode topic = row(topics, "%DLQ%billing", "g1").put("messages", 58);
        ObjectNode back = row(groups, "%REDRIVE%billing", "g1").put("done", 32);
        ObjectNode counted = row(letters, "billing", "g1").put("letters", 58).put("waiting", 26);
        lookAfter(0);
        assertThat(lookAfter(5).letters()).hasValue(26);
        assertThat(ran).containsOnlyOnce("dlq list");

        back.put("done", 58);
        counted.put("waiting", 0);
        assertThat(lookAfter(5).letters()).hasValue(0);

        topic.put("messages", 116);
        counted.put("letters", 116).put("waiting", 58).put("failedAgain", 58);
        assertThat(lookAfter(5).letters()).hasValue(58);
    }

    @Test
    void thePageOfLettersFollowsTheirNumberWithoutReadingThemAgain() {
        late(1);
        ObjectNode topic = row(topics, "%DLQ%billing", "g1").put("messages", 58);
        ObjectNode counted = row(letters, "billing", "g1").put("letters", 58).put("waiting", 26);
        lookAfter(0);
        Map<String, String> again = Map.of(
                "counted",
                api().read("dead/billing", Map.of()).body().path("counted").asText());

        JsonNode page = api().read("dead/billing", again).body();
        assertThat(page.at("/figures/deadLetters").asInt()).isEqualTo(26);
        assertThat(page.has("letters")).isFalse();

        topic.put("messages", 59);
        counted.put("letters", 59);
        lookAfter(5);
        assertThat(api().read("dead/billing", again).body().has("letters")).isTrue();
    }

    @Test
    void whenNothingAnswersThatIsTheOnlyTrouble() {
        late(0);
        lookAfter(0);
        long seenMillis = nowMillis;

        status = new ClusterChangeRunner.ChangeOutput(3, "", "argosy: cannot connect");
        lookAfter(30);

        JsonNode overview = api().read("overview", Map.of()).body();
        assertThat(overview.path("troubles").findValuesAsText("code")).containsExactly("NO_BROKER");
        assertThat(overview.path("at").asLong()).isEqualTo(seenMillis);
        assertThat(overview.path("marks").toString()).isEqualTo("{\"cluster\":{\"count\":1,\"kind\":\"wrong\"}}");

        status = new ClusterChangeRunner.ChangeOutput(0, "{}", "");
        exitCode = 3; // Brokers run, and a list cannot be had.
        lookAfter(5);
        assertThat(watcher.snapshot().issues())
                .extracting(HealthIssue::kind)
                .containsExactly(HealthIssueKind.NO_CONSUMER, HealthIssueKind.NOT_KNOWN);
    }

    @Test
    void figuresWithoutALeaderAreUnknownInsteadOfZero() {
        late(1);
        row(topics, "orders", "g1");

        lookAfter(0);

        JsonNode topic = api().read("topics", Map.of()).body();
        assertThat(topic.at("/items/0/messages").isNull()).isTrue();
        assertThat(topic.path("rate").isNull()).isTrue();
    }

    @Test
    void aSumIsNotKnownWhileOneOfItsPartsIsNot() {
        late(1);
        row(groups, "mailer", "g2");
        row(topics, "orders", "g1").put("messages", 5).put("written", 5);
        row(topics, "orders", "g2");
        row(topics, "%DLQ%mailer", "g1").put("messages", 8).put("written", 8);
        row(letters, "mailer", "g1").put("letters", 8).put("waiting", 8);
        row(letters, "warehouse", "g2").put("letters", 120);

        lookAfter(0);
        lookAfter(5);

        JsonNode figures = api().read("overview", Map.of()).body().path("figures");
        assertThat(List.of("letters", "in", "out"))
                .allMatch(sum -> figures.path(sum).isNull());
        assertThat(api().read("dead", Map.of()).body().path("items").findValuesAsText("name"))
                .containsExactly("mailer", "warehouse");
        JsonNode orders = api().read("topics/orders", Map.of()).body();
        assertThat(List.of("messages", "rate"))
                .allMatch(sum -> orders.path("figures").path(sum).isNull());
        assertThat(orders.path("moreMayRead").asBoolean()).isTrue();
    }

    @Test
    void pagesNameBrokerGroupsWithoutALeaderAndAskNothingWithoutABroker() {
        late(1);
        HealthIssue leaderless = new HealthIssue(HealthIssueKind.NO_LEADER, "g1", "no leader");
        status = new ClusterChangeRunner.ChangeOutput(5, "{\"troubles\": [" + leaderless.json() + "]}", "");
        lookAfter(0);
        assertThat(api().read("transactions", Map.of())
                        .body()
                        .at("/leaderless/0")
                        .asText())
                .isEqualTo("g1");

        status = new ClusterChangeRunner.ChangeOutput(3, "", "argosy: cannot connect");
        lookAfter(5);
        ran.clear();

        assertThat(List.of("transactions", "timers", "clients", "messages/01", "groups/billing", "dead/billing"))
                .map(page -> api().read(page, Map.of()).body())
                .allMatch(page -> page.path("down").asBoolean() && page.has("failed"));
        assertThat(ran).isEmpty();
    }

    @Test
    void tenThousandTopicsAndGroupsComeInPieces() {
        for (int i = 0; i < MANY; i++) {
            row(topics, "topic-" + i, "g1").put("messages", i).put("written", i);
            row(groups, "group-" + i, "g1")
                    .put("lag", i)
                    .put("lagSeconds", i)
                    .put("done", 0)
                    .put("clients", 0)
                    .putArray("topics")
                    .add("topic-7");
        }
        watcher.poll();

        for (String page : List.of("topics", "groups")) {
            JsonNode last =
                    api().read(page, Map.of("from", "9990", "sort", "name")).body();
            assertThat(last.path("all").asInt()).isEqualTo(MANY);
            assertThat(last.path("items")).hasSize(10);
            JsonNode first = api().read(page, Map.of()).body();
            assertThat(first.path("items")).hasSize(PagedListJson.PAGE);
            assertThat(first.toString()).hasSizeLessThan(100_000);
        }
        assertThat(api().read("overview", Map.of()).body().toString()).hasSizeLessThan(100_000);
        JsonNode topic = api().read("topics/topic-7", Map.of()).body();
        assertThat(topic.path("readers")).hasSize(PagedListJson.PAGE);
        assertThat(topic.path("readerCount").asInt()).isEqualTo(MANY);
        assertThat(topic.path("wrong").asInt()).as("all that are late").isEqualTo(MANY - 10);
    }

    private ConsoleApiHandler api() {
        return new ConsoleApiHandler(
                watcher,
                watcher::snapshot,
                ScriptedCluster.backend(this::answer),
                "",
                new BackgroundChangeRunner(Duration.ofSeconds(1)),
                () -> Instant.ofEpochMilli(nowMillis));
    }
}
