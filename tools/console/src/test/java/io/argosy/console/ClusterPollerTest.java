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
import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The snapshots and rates that the console derives from successive polls. */
class ClusterPollerTest {

    private static final int RESOURCE_COUNT = LongRun.ENABLED ? 10_000 : 2_000;

    private final ArrayNode topics = JsonDocuments.MAPPER.createArrayNode();
    private final ArrayNode groups = JsonDocuments.MAPPER.createArrayNode();
    private final ArrayNode deadLetters = JsonDocuments.MAPPER.createArrayNode();
    private final List<String> executedCommands = new ArrayList<>();
    private ChangeOutput status = new ChangeOutput(0, "{}", "");
    private int exitCode;
    private ChangeOutput accessModeOutput = new ChangeOutput(0, "{\"access\": \"off\"}", "");
    private long nowMillis = Duration.ofDays(20_000).toMillis();

    private final ClusterQueryRunner queryRunner =
            ScriptedCluster.backend(this::respond).queryRunner();

    @AutoClose
    private final ClusterPoller poller =
            new ClusterPoller(queryRunner, () -> Instant.ofEpochMilli(nowMillis), Duration.ZERO);

    private ChangeOutput respond(List<String> words, boolean json) {
        ObjectNode out = JsonDocuments.newObject();
        executedCommands.add(String.join(" ", words));
        switch (String.join(" ", words)) {
            case "cluster status --no-groups" -> {
                return status;
            }
            case "dlq list" -> out.set("items", deadLetters);
            case "topic list" -> out.set("items", topics);
            case "group list" -> out.set("items", groups);
            case "user whoami" -> {
                return accessModeOutput;
            }
            default -> {
                return new ChangeOutput(0, "{}", "");
            }
        }
        return new ChangeOutput(exitCode, out.toString(), exitCode == 0 ? "" : "warning: broker group g2 is left out");
    }

    private static ObjectNode addRow(ArrayNode items, String name, String brokerGroup) {
        return items.addObject().put("name", name).put("brokerGroup", brokerGroup);
    }

    private ObjectNode laggingGroup(int clients) {
        ObjectNode row = addRow(groups, "billing", "g1")
                .put("lag", 5000)
                .put("lagSeconds", 90)
                .put("done", 100)
                .put("clients", clients);
        row.putArray("topics").add("orders");
        return row;
    }

    private GroupSummary pollAfter(int seconds) {
        nowMillis += seconds * 1000L;
        poller.poll();
        return poller.snapshot().group("billing").orElseThrow();
    }

    /** The cluster starts during the console's first poll. */
    @Test
    void noDataIsShownUntilTheAccessControlModeIsKnown() {
        accessModeOutput = new ChangeOutput(3, "", "argosy: no broker answers");
        poller.poll();
        assertThat(poller.snapshot().clusterStatus()).isEmpty();
        assertThat(poller.snapshot().lastPollError()).hasValue("no broker answers");

        accessModeOutput = new ChangeOutput(0, "{\"access\": \"on\"}", "");
        poller.poll();
        assertThat(poller.snapshot().clusterStatus()).isPresent();
        assertThat(poller.requiresLogin()).isTrue();

        accessModeOutput = new ChangeOutput(3, "", "argosy: no broker answers");
        poller.poll();
        assertThat(poller.snapshot().lastPollError()).isEmpty();
        assertThat(poller.requiresLogin()).isTrue();
    }

    @Test
    void messagesDeletedUnreadDoNotCountAsConsumed() {
        ObjectNode row = laggingGroup(2);
        pollAfter(0);

        row.put("done", 1100).put("deletedUnread", 1000).put("lag", 4000);
        GroupSummary seen = pollAfter(10);

        assertThat(seen.measurements().consumeRate()).hasValue(0);
        assertThat(seen.measurements().arrivalRate()).hasValue(0);
        assertThat(seen.state()).isEqualTo(ConsumerGroupHealth.LATE);

        row.put("deletedUnread", 0); // Another leader counts from its start.
        assertThat(pollAfter(10).measurements().consumeRate()).isEmpty();
    }

    @Test
    void skippedMessagesDoNotCountAsConsumed() {
        ObjectNode row = laggingGroup(0);
        pollAfter(0);

        row.put("done", 5100).put("lag", 0);

        assertThat(pollAfter(10).measurements().consumeRate()).isEmpty();
        assertThat(pollAfter(10).measurements().consumeRate()).hasValue(0);
    }

    @Test
    void existingBacklogOfANewSubscriptionDoesNotCountAsArrivals() {
        ObjectNode row = laggingGroup(2);
        pollAfter(0);

        row.put("lag", 1_000_000).withArray("topics").add("history");

        assertThat(pollAfter(10).measurements().arrivalRate()).isEmpty();
    }

    private static ObjectNode addTopic(ObjectNode row, String topic, boolean subscribed) {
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
    void consumeRateIsSummedOnTheGroupPageAndPerTopicOnTheTopicPage() {
        ObjectNode row = addRow(groups, "billing", "g1").put("clients", 1).put("done", 0);
        ObjectNode orders = addTopic(row, "orders", true);
        ObjectNode refunds = addTopic(row, "refunds", true);
        ObjectNode parcels = addTopic(row, "parcels", false);
        pollAfter(0);

        orders.put("done", 100);
        refunds.put("done", 30).put("lag", 20).put("lagSeconds", 12);
        parcels.put("lag", 5000).put("lagSeconds", 12);
        row.put("done", 130).put("lag", 5020).put("lagSeconds", 12);
        GroupSummary seen = pollAfter(10);

        assertThat(seen.measurements().consumeRate()).hasValue(13);
        assertThat(seen.measurements().arrivalRate()).hasValue(15);
        assertThat(List.of("orders", "refunds", "parcels"))
                .map(topic -> fetchPage("topics/" + topic).at("/readers/0"))
                .map(reader -> reader.get("state").asText() + " " + reader.get("lag") + " " + reader.get("taking"))
                .containsExactly("KEEPS 0 10.0", "GROWS 20 3.0", "LEFT_TOPIC 5000 null");
    }

    @Test
    void consumerGroupWithUnknownLagIsNotShownAsKeepingUp() {
        ObjectNode row = addRow(groups, "billing", "g1").put("clients", 1).put("done", 0);
        addTopic(row, "orders", true).put("hasUnknownLag", true);
        addTopic(row, "refunds", true);

        GroupSummary seen = pollAfter(0);

        assertThat(seen.state()).isEqualTo(ConsumerGroupHealth.NO_OFFSET);
        assertThat(seen.forTopic("refunds").state()).isEqualTo(ConsumerGroupHealth.KEEPS);
    }

    @Test
    void stallIsDetectedRegardlessOfPollInterval() {
        laggingGroup(2);
        pollAfter(0);
        for (int look = 0; look < 5; look++) {
            pollAfter(31);
        }

        assertThat(pollAfter(31).state()).isEqualTo(ConsumerGroupHealth.STANDS);
    }

    @Test
    void consumerGroupIsHealthyOnlyIfHealthyInAllBrokerGroups() {
        laggingGroup(1).put("lag", 0).put("lagSeconds", 0);
        assertThat(pollAfter(0).state()).isEqualTo(ConsumerGroupHealth.KEEPS);

        exitCode = 5;

        assertThat(pollAfter(10).state()).isEqualTo(ConsumerGroupHealth.UNKNOWN);
        assertThat(poller.snapshot().missing().warnings()).contains("g2");
    }

    @Test
    void deadLettersAreSummedOverBrokerGroupsEvenForDeletedConsumerGroups() {
        laggingGroup(1);
        addRow(topics, "%DLQ%billing", "g1").put("messages", 7);
        addRow(deadLetters, "billing", "g1").put("letters", 7).put("waiting", 2);
        addRow(deadLetters, "billing", "g2").put("letters", 4).put("waiting", 4);
        addRow(deadLetters, "deleted", "g1").put("letters", 9).put("waiting", 9);
        addRow(deadLetters, "mended", "g1").put("letters", 174).put("waiting", 0);

        assertThat(pollAfter(0).deadLetters()).isEqualTo(OptionalLong.of(2 + 4));
        assertThat(poller.snapshot().deadLettersOf("deleted").orElseThrow().pendingRedriveCount())
                .isEqualTo(OptionalLong.of(9));
        assertThat(poller.snapshot().issues())
                .filteredOn(issue -> issue.kind() == HealthIssueKind.LETTERS)
                .extracting(HealthIssue::subject)
                .containsExactly("deleted", "billing");
    }

    @Test
    void deadLettersAreRecountedOnlyAfterAdditionsOrRedrives() {
        laggingGroup(1);
        ObjectNode topic = addRow(topics, "%DLQ%billing", "g1").put("messages", 58);
        ObjectNode back = addRow(groups, "%REDRIVE%billing", "g1").put("done", 32);
        ObjectNode counted =
                addRow(deadLetters, "billing", "g1").put("letters", 58).put("waiting", 26);
        pollAfter(0);
        assertThat(pollAfter(5).deadLetters()).hasValue(26);
        assertThat(executedCommands).containsOnlyOnce("dlq list");

        back.put("done", 58);
        counted.put("waiting", 0);
        assertThat(pollAfter(5).deadLetters()).hasValue(0);

        topic.put("messages", 116);
        counted.put("letters", 116).put("waiting", 58).put("failedAgain", 58);
        assertThat(pollAfter(5).deadLetters()).hasValue(58);
    }

    @Test
    void deadLetterPageUpdatesItsCountWithoutRereading() {
        laggingGroup(1);
        ObjectNode topic = addRow(topics, "%DLQ%billing", "g1").put("messages", 58);
        ObjectNode counted =
                addRow(deadLetters, "billing", "g1").put("letters", 58).put("waiting", 26);
        pollAfter(0);
        Map<String, String> again =
                Map.of("counted", fetchPage("dead/billing").path("counted").asText());

        JsonNode page = api().handleRead("dead/billing", again).body();
        assertThat(page.at("/figures/deadLetters").asInt()).isEqualTo(26);
        assertThat(page.has("letters")).isFalse();

        topic.put("messages", 59);
        counted.put("letters", 59);
        pollAfter(5);
        assertThat(api().handleRead("dead/billing", again).body().has("letters"))
                .isTrue();
    }

    @Test
    void unreachableClusterIsTheOnlyIssue() {
        laggingGroup(0);
        pollAfter(0);
        long seenMillis = nowMillis;

        status = new ChangeOutput(3, "", "argosy: cannot connect");
        pollAfter(30);

        JsonNode overview = fetchPage("overview");
        assertThat(overview.path("troubles").findValuesAsText("code")).containsExactly("NO_BROKER");
        assertThat(overview.path("at").asLong()).isEqualTo(seenMillis);
        assertThat(overview.path("marks").toString()).isEqualTo("{\"cluster\":{\"count\":1,\"kind\":\"wrong\"}}");

        status = new ChangeOutput(0, "{}", "");
        exitCode = 3; // Brokers are running, but the lists fail.
        pollAfter(5);
        assertThat(poller.snapshot().issues())
                .extracting(HealthIssue::kind)
                .containsExactly(HealthIssueKind.NO_CONSUMER, HealthIssueKind.NOT_KNOWN);
    }

    @Test
    void statisticsWithoutALeaderAreUnknownInsteadOfZero() {
        laggingGroup(1);
        addRow(topics, "orders", "g1");

        pollAfter(0);

        JsonNode topic = fetchPage("topics");
        assertThat(topic.at("/items/0/messages").isNull()).isTrue();
        assertThat(topic.path("rate").isNull()).isTrue();
    }

    @Test
    void sumIsUnknownIfAnyPartIsUnknown() {
        laggingGroup(1);
        addRow(groups, "mailer", "g2");
        addRow(topics, "orders", "g1").put("messages", 5).put("written", 5);
        addRow(topics, "orders", "g2");
        addRow(topics, "%DLQ%mailer", "g1").put("messages", 8).put("written", 8);
        addRow(deadLetters, "mailer", "g1").put("letters", 8).put("waiting", 8);
        addRow(deadLetters, "warehouse", "g2").put("letters", 120);

        pollAfter(0);
        pollAfter(5);

        JsonNode figures = fetchPage("overview").path("figures");
        assertThat(List.of("letters", "in", "out"))
                .allMatch(sum -> figures.path(sum).isNull());
        assertThat(fetchPage("dead").path("items").findValuesAsText("name")).containsExactly("mailer", "warehouse");
        JsonNode orders = fetchPage("topics/orders");
        assertThat(List.of("messages", "rate"))
                .allMatch(sum -> orders.path("figures").path(sum).isNull());
        assertThat(orders.path("moreMayRead").asBoolean()).isTrue();
    }

    @Test
    void consolePagesListLeaderlessGroupsAndSendNoQueriesWhileBrokersAreDown() {
        laggingGroup(1);
        HealthIssue leaderless = new HealthIssue(HealthIssueKind.NO_LEADER, "g1", "no leader");
        status = new ChangeOutput(5, "{\"troubles\": [" + leaderless.json() + "]}", "");
        pollAfter(0);
        assertThat(fetchPage("transactions").at("/leaderless/0").asText()).isEqualTo("g1");

        status = new ChangeOutput(3, "", "argosy: cannot connect");
        pollAfter(5);
        executedCommands.clear();

        assertThat(List.of("transactions", "timers", "clients", "messages/01", "groups/billing", "dead/billing"))
                .map(this::fetchPage)
                .allMatch(page -> page.path("down").asBoolean() && page.has("failed"));
        assertThat(executedCommands).isEmpty();
    }

    @Test
    void thousandsOfTopicsAndGroupsArePaginated() {
        for (int i = 0; i < RESOURCE_COUNT; i++) {
            addRow(topics, "topic-" + i, "g1").put("messages", i).put("written", i);
            addRow(groups, "group-" + i, "g1")
                    .put("lag", i)
                    .put("lagSeconds", i)
                    .put("done", 0)
                    .put("clients", 0)
                    .putArray("topics")
                    .add("topic-7");
        }
        poller.poll();

        for (String page : List.of("topics", "groups")) {
            JsonNode last = api().handleRead(page, Map.of("from", String.valueOf(RESOURCE_COUNT - 10), "sort", "name"))
                    .body();
            assertThat(last.path("all").asInt()).isEqualTo(RESOURCE_COUNT);
            assertThat(last.path("items")).hasSize(10);
            JsonNode first = fetchPage(page);
            assertThat(first.path("items")).hasSize(PagedListJson.PAGE_SIZE);
            assertThat(first.toString()).hasSizeLessThan(100_000);
        }
        assertThat(fetchPage("overview").toString()).hasSizeLessThan(100_000);
        JsonNode topic = fetchPage("topics/topic-7");
        assertThat(topic.path("readers")).hasSize(PagedListJson.PAGE_SIZE);
        assertThat(topic.path("readerCount").asInt()).isEqualTo(RESOURCE_COUNT);
        assertThat(topic.path("wrong").asInt()).as("all that are late").isEqualTo(RESOURCE_COUNT - 10);
    }

    private JsonNode fetchPage(String path) {
        return api().handleRead(path, Map.of()).body();
    }

    private ConsoleApiHandler api() {
        return new ConsoleApiHandler(
                poller,
                poller::snapshot,
                ScriptedCluster.backend(this::respond),
                "",
                new BackgroundChangeRunner(Duration.ofSeconds(1)),
                () -> Instant.ofEpochMilli(nowMillis));
    }
}
