package io.argosy.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.health.GroupMeasurements.DisconnectedConsumer;
import io.argosy.proto.v1.DescribeGroupResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ConsumerGroupHealthRulesTest {

    private final ObjectNode row = row().put("lag", 5000).put("lagSeconds", 90).put("clients", 2);
    private final List<JsonNode> rows = new ArrayList<>(List.of(row));
    private final ObjectNode description = JsonDocuments.newObject();
    private final List<DisconnectedConsumer> disconnectedConsumers = new ArrayList<>();
    private String name = "g";

    private static ObjectNode row() {
        return JsonDocuments.newObject().put("done", 0);
    }

    private static ObjectNode addTopic(ObjectNode row, String topic, long lag, double seconds, boolean subscribed) {
        return row.withArray("byTopic")
                .addObject()
                .put("topic", topic)
                .put("lag", lag)
                .put("lagSeconds", seconds)
                .put("subscribed", subscribed);
    }

    private GroupMeasurements singleSample() {
        return GroupMeasurements.of(name, AggregatedGroupStats.of(Samples.mapItems(rows, Samples::groupRow)))
                .withDetails(disconnectedConsumers, Samples.description(description));
    }

    private GroupMeasurements withRates(double consumeRate, double arrivalRate) {
        return singleSample().withRates(OptionalDouble.of(consumeRate), OptionalDouble.of(arrivalRate), 60);
    }

    private static List<HealthIssue> explain(GroupMeasurements measurements) {
        return ConsumerGroupHealthRules.explain(measurements, List.of(), List.of());
    }

    private static List<String> issueKinds(GroupMeasurements measurements) {
        return explain(measurements).stream().map(issue -> issue.kind().name()).toList();
    }

    @Test
    void groupThatKeepsUpHasNoIssues() {
        row.put("lag", 20).put("lagSeconds", 2);

        assertThat(issueKinds(withRates(100, 100))).containsExactly("KEEPS");
        assertThat(ConsumerGroupHealthRules.findIssues(List.of(withRates(100, 100)), List.of()))
                .isEmpty();
    }

    @Test
    void messagesWithoutACommittedOffsetDoNotCountAsKeepingUp() {
        var description = DescribeGroupResponse.newBuilder();
        description.addQueuesBuilder().setMaxOffset(3).setNoCommittedOffset(true);
        row.put("lag", 0).put("lagSeconds", 0);
        GroupMeasurements idle = singleSample();
        var measurements = new GroupMeasurements(
                idle.name(),
                idle.stats(),
                idle.consumeRate(),
                idle.arrivalRate(),
                0,
                List.of(),
                Optional.of(description.build()));

        assertThat(ConsumerGroupHealthRules.explain(measurements, List.of(), List.of()))
                .singleElement()
                .asString()
                .contains("The lag is unknown in 1 queue");
    }

    @Test
    void pendingRetriesAreSummedOverReportingBrokerGroups() {
        row.put("lag", 0).put("lagSeconds", 0).put("clients", 0).put("pendingRetries", 0);
        assertThat(singleSample().stats().retries()).contains(new RetryBacklog(0, 0));
        assertThat(issueKinds(singleSample())).containsExactly("KEEPS");
        rows.add(row());
        assertThat(singleSample().stats().retries()).as("with an older broker").isEmpty();

        row.put("pendingRetries", 20);
        rows.add(row().put("pendingRetries", 5).put("dueRetries", 3));

        assertThat(singleSample().healthState()).isEqualTo(ConsumerGroupHealth.FAILING);
        assertThat(explain(singleSample()))
                .extracting(HealthIssue::description)
                .containsExactly("25 messages failed on remoting consumers and are waiting for a retry (3 due now).");
    }

    @Test
    void consumerThatHoldsMostOfTheBacklogIsReported() {
        row.put("lag", 1087);
        ObjectNode inFlight =
                description.putObject("inFlightByClient").put("helper", 1).put("warehouse-1", 1024);

        HealthIssue issue = explain(withRates(4, 8)).get(0);

        assertThat(issue.description()).contains("Consumer warehouse-1 holds 1,024 messages");
        assertThat(issue.suggestedFix()).contains("prefetch limit");
        assertThat(issue.details().path("holder").asText()).isEqualTo("warehouse-1");
        inFlight.put("warehouse-1", 500);
        assertThat(explain(withRates(4, 8)).get(0).description()).doesNotContain("warehouse-1");
        row.put("lag", 40);
        inFlight.put("warehouse-1", 30);
        assertThat(explain(withRates(4, 8)).get(0).description()).doesNotContain("warehouse-1");
    }

    @Test
    void backlogThatNoConsumerHoldsIsNotBlamedOnProcessing() {
        row.put("lag", 120);
        description.putArray("queues").addObject().put("inFlight", 118);
        ObjectNode held = description.putObject("inFlightByClient").put("worker", 2);

        HealthIssue issue = explain(withRates(0, 0)).get(0);

        assertThat(issue.description()).contains("116 delivered messages that no consumer holds");
        assertThat(issue.suggestedFix()).contains("dead-letter queue").doesNotContain("process");
        assertThat(issue.details().path("unheld").asLong()).isEqualTo(116);
        held.put("worker", 58);
        assertThat(explain(withRates(0, 0)).get(0).details().has("unheld")).isFalse();
    }

    @Test
    void messagesOfUnlistedConsumersAreNotReportedAsUnheld() {
        row.put("lag", 120);
        description.putArray("queues").addObject().put("inFlight", 120);
        ObjectNode held = description.putObject("inFlightByClient");
        for (int i = 0; i < 20; i++) {
            held.put("worker-" + i, 1);
        }

        assertThat(explain(withRates(0, 0)).get(0).details().has("unheld")).isFalse();
    }

    @Test
    void failureOfAllDeliveriesIsReportedAsTheOnlyIssue() {
        ObjectNode orders = addTopic(row, "orders", 5_000, 600, true)
                .put("failing", 40)
                .put("allFailSince", "2030-01-01T02:10:00.123Z")
                .put("allFailRefused", true);
        description.withArray("failures").addObject().put("topic", "orders").put("failure", "NoDatabase");

        assertThat(issueKinds(withRates(0, 3))).containsExactly("ALL_FAIL");
        assertThat(explain(singleSample()).get(0).description())
                .contains("from orders have failed since 2030-01-01T02:10:00Z.", "NoDatabase")
                .contains("No messages are lost within the retention period.");
        assertThat(explain(singleSample()).get(0).suggestedFix())
                .endsWith("argosy topic alter --retention DURATION orders");
        orders.put("allFailRefused", false);
        assertThat(explain(singleSample()).get(0).description()).contains("not acknowledged in time");
        row.put("clients", 0);
        assertThat(issueKinds(singleSample())).startsWith("NO_CONSUMER");
    }

    /** Returns the statistics of a queue that receives 100 messages per second, of which 80 are consumed. */
    private static AggregatedGroupStats statsAfter(int seconds) {
        long done = 80L * seconds;
        return AggregatedGroupStats.of(List.of(Samples.groupRow(row().put("clients", 1)
                .put("done", done)
                .put("lag", 100L * seconds - done)
                .put("lagSeconds", seconds - done / 100.0))));
    }

    @Test
    void lagForecastPredictsWhenASlowGroupReachesTheLagThreshold() {
        GroupMeasurements measurements = GroupMeasurements.fromSamples("g", statsAfter(597), statsAfter(600), 3);

        int then = 600 + (int) Math.round(measurements.secondsUntilLagging(300).orElseThrow());

        assertThat(statsAfter(then).totalBacklog().oldestAgeSeconds()).isBetween(299.0, 301.0);
        assertThat(measurements.secondsUntilLagging(60)).hasValue(0);
        assertThat(measurements.secondsUntilLagging(6 * 3600))
                .as("more than a day away")
                .isEmpty();
    }

    @Test
    void oneFailingMessageMakesItsGroupLag() {
        ObjectNode orders = addTopic(row, "orders", 3, 100, true);
        assertThat(withRates(100, 100).secondsUntilLagging(900)).isEmpty();

        orders.put("failing", 1);

        assertThat(withRates(100, 100).secondsUntilLagging(900)).hasValue(800);
    }

    @Test
    void lagForecastIsOmittedIfRatesAreUnknownOrTheGroupIsCatchingUpOrSuspended() {
        ObjectNode orders = addTopic(row, "orders", 5_000, 100, true);
        assertThat(withRates(0, 100).secondsUntilLagging(900)).hasValue(800);
        assertThat(singleSample().secondsUntilLagging(900)).isEmpty();
        assertThat(withRates(200, 100).secondsUntilLagging(900)).isEmpty();

        orders.put("allFailSince", "2030-01-01T00:00:00Z");
        assertThat(withRates(0, 100).secondsUntilLagging(900)).isEmpty();
        orders.remove("allFailSince");
        row.put("pausedUntil", "2030-01-01T00:00:00Z");
        assertThat(withRates(0, 100).secondsUntilLagging(900)).isEmpty();
    }

    @Test
    void pauseIssueShowsItsEndTimeAndReason() {
        row.put("pausedUntil", "2030-01-01T00:00:00Z").put("pauseReason", "bad release");

        assertThat(issueKinds(withRates(0, 0))).containsExactly("PAUSED");
        assertThat(explain(singleSample()).get(0).formatLine())
                .contains("2030-01-01T00:00:00Z", "bad release", "argosy group resume g");
    }

    @Test
    void suggestedCommandsWorkForAnyGroupName() {
        row.put("clients", 0);
        for (String each : List.of("orders|eu", "-reads")) {
            name = each;
            String shown = each.equals("-reads") ? " -- -reads" : " \"orders|eu\"";

            assertThat(explain(singleSample()).get(0).suggestedFix()).contains(shown);
            row.put("pausedUntil", "2030-01-01T00:00:00Z");
            assertThat(explain(singleSample()).get(0).suggestedFix()).contains(shown);
            row.remove("pausedUntil");
        }
        assertThat(TextFormatting.quoteTrailingShellArgs("a|b", "-t")).isEqualTo("-- \"a|b\" -t");
    }

    @Test
    void backlogWithoutConsumersNamesTheLastDisconnectedConsumer() {
        row.put("clients", 0);
        disconnectedConsumers.add(new DisconnectedConsumer("worker-7", Instant.EPOCH, false));

        assertThat(explain(singleSample()))
                .singleElement()
                .satisfies(
                        issue -> assertThat(issue.description()).contains("5,000", "worker-7", "1970-01-01T00:00:00Z"));
    }

    @Test
    void growingLagIsAttributedToDisconnectedConsumers() {
        disconnectedConsumers.add(new DisconnectedConsumer("replaced", Instant.EPOCH, false));
        assertThat(issueKinds(withRates(675, 1658))).containsExactly("GROWS");

        disconnectedConsumers.add(new DisconnectedConsumer("a", Instant.EPOCH, true));
        disconnectedConsumers.add(new DisconnectedConsumer("b", Instant.EPOCH, true));

        assertThat(issueKinds(withRates(675, 1658))).containsExactly("FEWER");
        assertThat(explain(withRates(675, 1658)).get(0).description())
                .contains("2 consumers timed out", "acknowledge 675 messages per second", "producers send 1,658");
    }

    @Test
    void groupWithoutAcksIsStalled() {
        assertThat(issueKinds(withRates(0, 3))).containsExactly("STANDS");
    }

    @Test
    void groupThatWaitsForATransactionIsNotToldToCheckItsFilters() {
        var blocked = DescribeGroupResponse.newBuilder();
        blocked.addBlockingTransactionsBuilder().getTransactionBuilder().setAgeMillis(60_000);

        var measurements = withRates(0, 3).withDetails(List.of(), blocked.build());

        assertThat(issueKinds(measurements)).containsExactly("BLOCKING_TRANSACTION", "STANDS");
        assertThat(explain(measurements).get(1).suggestedFix())
                .contains("Kafka transaction")
                .doesNotContain("filters");
    }

    @Test
    void groupWithoutAcksInAShortSampleIsReportedAsLaggingNotStalled() {
        assertThat(issueKinds(singleSample().withRates(OptionalDouble.of(0), OptionalDouble.of(0), 3)))
                .containsExactly("LATE");
    }

    @Test
    void unmeasuredRateIsNotReportedAsZero() {
        assertThat(explain(singleSample()))
                .extracting(HealthIssue::description)
                .containsExactly("The lag is 5,000 messages, and the oldest is 90 seconds old.");
    }

    @Test
    void equalRatesAreNotReportedAsFallingBehind() {
        assertThat(issueKinds(withRates(100, 101))).containsExactly("STAYS");
        assertThat(issueKinds(withRates(30, 3))).containsExactly("SHRINKS");
    }

    @Test
    void inFlightMessageDoesNotCountAsLagDuringAGracePeriod() {
        row.put("lag", 1).put("inFlight", 1).put("lagSeconds", 299);
        assertThat(issueKinds(withRates(0, 0))).containsExactly("KEEPS");

        row.put("lagSeconds", 900);
        assertThat(issueKinds(withRates(0, 0))).containsExactly("LATE");

        row.put("clients", 0);
        assertThat(issueKinds(withRates(0, 0))).as("its consumer was killed").containsExactly("NO_CONSUMER");
    }

    @Test
    void slowConsumerThatPrefetchedEverythingIsLagging() {
        row.put("lag", 109).put("inFlight", 109).put("lagSeconds", 1843.5).put("clients", 1);

        assertThat(explain(withRates(0.05, 0))).singleElement().satisfies(issue -> {
            assertThat(issue.kind().severity()).isEqualTo(HealthIssueKind.Severity.LATE);
            assertThat(issue.description())
                    .isEqualTo("The lag is 109 messages, and the oldest is 31 minutes old. The consumer group will"
                            + " catch up in 36 minutes: it"
                            + " acknowledges one message every 20 seconds, and no new messages are arriving.");
        });
    }

    @Test
    void prefetchedMessagesDoNotCountAsBeingProcessed() {
        row.put("lag", 109).put("inFlight", 109).put("lagSeconds", 11).put("clients", 1);
        assertThat(issueKinds(singleSample())).containsExactly("LATE");
        assertThat(issueKinds(withRates(0, 0))).as("possibly still processing").containsExactly("LATE");

        row.put("clients", 6);
        assertThat(issueKinds(singleSample())).containsExactly("KEEPS");
    }

    @Test
    void inFlightMessagesCountAsLagIfConsumptionIsSlowerThanProduction() {
        row.put("lag", 20).put("inFlight", 20).put("lagSeconds", 25).put("clients", 1);

        assertThat(issueKinds(withRates(0.7, 0.7))).as("20 threads, 30 s each").containsExactly("KEEPS");
        assertThat(issueKinds(withRates(0.05, 0.3))).as("one thread, 20 s each").containsExactly("GROWS");
    }

    @Test
    void failingMessagesAndFiltersWithoutConsumersAreReportedBeforeLag() {
        addTopic(row, "orders", 2, 3, true).put("inFlight", 2).put("failing", 2);
        addTopic(row, "parcels", 12, 3, true).put("absentFilters", 1);
        addTopic(row, "busy", 40, 0.2, true).put("absentFilters", 1);

        assertThat(ConsumerGroupHealthRules.findIssues(
                        List.of(GroupMeasurements.of(
                                name, AggregatedGroupStats.of(Samples.mapItems(rows, Samples::groupRow)))),
                        List.of()))
                .extracting(issue -> issue.kind() + " " + issue.description())
                .containsExactly(
                        "FAILING 2 messages of orders have failed and are being retried.",
                        "ABSENT_FILTER A filter of parcels has no connected consumer, which may be why 12 messages are waiting.");
        assertThat(singleSample().healthState().isLagging()).isTrue();
        assertThat(issueKinds(singleSample()))
                .as("the description counts no waiting messages")
                .containsExactly("FAILING");
    }

    @Test
    void failingMessageIsReportedByItsKey() {
        ObjectNode message = description.putArray("failing").addObject();
        message.put("topic", "orders").put("attempts", 6).put("offset", 8);
        message.putArray("keys").add("order-378");

        assertThat(explain(singleSample()))
                .extracting(HealthIssue::description)
                .contains("Message order-378 of orders failed 6 times: queue 0, offset 8.");
    }

    @Test
    void groupWithAnIssueIsNotAlsoReportedAsKeepingUp() {
        row.put("lag", 0).put("lagSeconds", 0);
        DeadLetterTotals deadLetters = new DeadLetterTotals("g", List.of("g1"), 60, OptionalLong.of(60), 0, false);
        HealthIssue lost = new HealthIssue(HealthIssueKind.LOST_UNREAD, "g", "lost");
        lost.details().put("group", "g");

        assertThat(ConsumerGroupHealthRules.explain(singleSample(), List.of(deadLetters), List.of()))
                .extracting(HealthIssue::kind)
                .containsExactly(HealthIssueKind.LETTERS);
        assertThat(ConsumerGroupHealthRules.explain(singleSample(), List.of(), List.of(lost)))
                .containsExactly(lost);
    }

    @Test
    void abandonedTopicIsReportedButAddsNoLag() {
        addTopic(row, "orders", 3, 1, true);
        addTopic(row, "parcels", 4997, 90, false);
        addTopic(row, "done-with", 0, 0, false);

        assertThat(issueKinds(withRates(0, 0))).containsExactly("LEFT_TOPIC");
        assertThat(explain(singleSample()).get(0).formatLine()).contains("4,997", "argosy group forget g parcels");

        row.put("clients", 0);
        assertThat(issueKinds(singleSample())).containsExactly("NO_CONSUMER");
    }

    @Test
    void topicConsumedInAnyBrokerGroupIsNotReportedAsAbandoned() {
        addTopic(row, "orders", 0, 0, true);
        ObjectNode other = row().put("clients", 0);
        addTopic(other, "orders", 70, 90, false);
        rows.add(other);

        assertThat(issueKinds(singleSample())).containsExactly("LATE");
    }

    @Test
    void failuresAreCountedByReportedReason() {
        description
                .putArray("failures")
                .addObject()
                .put("topic", "parcels")
                .put("failure", "NoWeight: order-#")
                .put("messages", 58);

        assertThat(explain(singleSample()))
                .extracting(HealthIssue::description)
                .contains("58 messages of parcels failed with NoWeight: order-#");
    }

    @Test
    void rejectedFilterIsReportedOnceEvenWithAnOlderBroker() {
        row.put("lag", 0).put("lagSeconds", 0);
        description.putArray("refusedFilters").addObject().put("client", "c1").put("expression", "price >");
        assertThat(issueKinds(withRates(0, 0))).containsExactly("REFUSED_FILTER");

        row.set("refusedFilters", description.get("refusedFilters"));
        assertThat(issueKinds(withRates(0, 0))).containsExactly("REFUSED_FILTER");
    }

    @Test
    void failingMessagesAndFiltersAreReported() {
        row.put("lag", 20).put("lagSeconds", 2);
        row.putArray("refusedFilters").addObject().put("client", "c1").put("expression", "price >");
        description
                .putArray("failing")
                .addObject()
                .put("topic", "orders")
                .put("attempts", 6)
                .put("queueId", 2)
                .put("offset", 7);
        description
                .putArray("absentFilters")
                .addObject()
                .put("topic", "orders")
                .put("messages", 12)
                .put("expression", "region = 'eu'");

        assertThat(issueKinds(withRates(0, 0))).containsExactly("REFUSED_FILTER", "FAILING", "ABSENT_FILTER");
        assertThat(explain(withRates(0, 0)).get(1).suggestedFix()).endsWith(" orders 2 7");
        assertThat(explain(withRates(0, 0)).get(2).suggestedFix()).endsWith(" orders \"region = 'eu'\"");
    }
}
