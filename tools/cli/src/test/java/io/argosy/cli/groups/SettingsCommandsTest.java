package io.argosy.cli.groups;

import static io.argosy.cli.TestClusters.pushConsumer;
import static io.argosy.cli.TestClusters.simpleConsumer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.state.feature.Feature;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyException;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.embedded.DevCluster;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Runs the commands that change topics and consumer groups. The long run uses three replicas. */
final class SettingsCommandsTest extends ClusterPerClass {

    @Override
    protected DevCluster newCluster() {
        return LongRun.ENABLED ? TestClusters.start(directory) : super.newCluster();
    }

    @Test
    void topicsAreCreatedWithSettingsAndAltered() throws IOException {
        assertThat(run("topic create bills --when-full refuse -o json").text("whenFull"))
                .isEqualTo("refuse");

        runOk("topic alter bills --retention 2h");
        JsonNode bills = run("topic describe bills -o json").json();
        assertThat(bills.get("retentionMillis").asLong()).isEqualTo(7_200_000);
        assertThat(bills.get("whenFull").asText()).isEqualTo("refuse");

        run("topic alter bills --when-full delete-oldest").assertOutContains("delete-oldest");
        run("topic alter bills").assertErrContains("nothing to change");
        run("topic alter nosuch --retention 2h").assertErrContains("there is no topic nosuch");
        run("topic alter bills --when-full burst")
                .assertErrContains("is not a valid value; use delete-oldest or refuse");
    }

    @Test
    void messagesThatAlwaysFailAreShownWithTheReason() throws IOException {
        run("group create strict --attempts 1 --delays 1s,10s --from earliest")
                .assertOutContains("1 attempt, delays 1s,10s, new topics from earliest");
        run("group create strict").assertErrContains("consumer group strict already exists");
        run("group alter strict").assertErrContains("nothing to change");
        run("group alter nosuch --attempts 3").assertErrContains("there is no consumer group nosuch");
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("jobs", "a \u001b[31mjob".getBytes(StandardCharsets.UTF_8)));
        }
        try (PushConsumer consumer = pushConsumer(client, "strict", "jobs", message -> ConsumeResult.FAILURE)) {
            await().until(() -> run("dlq list").out().contains("strict"));
            // The dead-letter topic is listed before its first message is stored.
            await().untilAsserted(() -> assertThat(deadLettersOf("strict")).startsWith("1 stored"));
            await().untilAsserted(() -> assertThat(consumer.cachedMessages()).isZero());
        }

        JsonNode deadLetters = run("dlq show strict -o json").items();
        assertThat(deadLetters).hasSize(1);
        assertThat(deadLetters.get(0).get("properties").get("DLQ_REASON").asText())
                .isEqualTo("refused by its consumer");
        String id = deadLetters.get(0).get("messageId").asText();
        run("dlq show strict", id).assertOutContains(id, "refused by its consumer", "a \\u001b[31mjob");
        run("dlq show strict other").assertExitCode(CliExitCodes.REJECTED);
        runOk("dlq show nobody");
        run("group describe strict").assertOutContains("1 attempt,", "lag 0");

        assertThat(deadLettersOf("strict")).isEqualTo("1 stored, 1 wait, 0 again");
        runOk("dlq redrive strict");
        assertThat(deadLettersOf("strict")).isEqualTo("1 stored, 0 wait, 0 again");
        assertThat(run("dlq list --waiting").out()).doesNotContain("strict");
        try (PushConsumer consumer = pushConsumer(client, "strict", "jobs", message -> ConsumeResult.FAILURE)) {
            await().untilAsserted(() -> assertThat(deadLettersOf("strict")).isEqualTo("2 stored, 1 wait, 1 again"));
            await().untilAsserted(() -> assertThat(consumer.cachedMessages()).isZero());
        }
        run("cluster status")
                .assertOutContains(
                        "note: consumer group strict: 1 dead-letter message is pending. 1 failed again after a redrive.");
    }

    private String deadLettersOf(String group) throws IOException {
        JsonNode row = run("dlq list", group, "-o", "json").json().at("/items/0");
        return row.get("letters") + " stored, " + row.get("waiting") + " wait, " + row.get("failedAgain") + " again";
    }

    @Test
    void abandonedTopicIsReportedAndItsOffsetsCanBeDeleted() throws IOException {
        try (Producer producer = client.producer().build()) {
            for (String topic : List.of("stays", "left")) {
                run("topic create", topic, "--queues", "1");
                producer.send(Message.of(topic, new byte[] {1}));
                runOk("consume", topic, "--group", "shop", "--count", "1");
            }
            producer.send(Message.of("left", new byte[] {2}));
            producer.send(Message.of("stays", new byte[] {2}));
        }
        try (SimpleConsumer consumer = simpleConsumer(client, "shop", "stays")) {
            consumer.ack(receive(consumer));
            await().untilAsserted(() -> run("group explain shop --for 1ms")
                    .assertOutContains("No consumer subscribes to left any longer", "argosy group forget shop left"));

            run("group forget shop left").assertExitCode(CliExitCodes.USAGE);
            run("group forget shop stays --yes").assertErrContains("is still reading topic stays");
            runOk("group forget shop left --yes");
            run("group forget shop left --yes").assertErrContains("has not consumed from");

            JsonNode group = run("group describe shop -o json").json();
            assertThat(group.get("queues").findValuesAsText("topic")).containsExactly("stays");
            assertThat(group.at("/queues/0/baseOffset").asInt()).isEqualTo(2);
        }
        try (SimpleConsumer back = simpleConsumer(client, "shop", "left")) {
            assertThat(receive(back).body()).as("as in a new topic").containsExactly(1);
        }
    }

    @Test
    void groupSeeksBackAndForwardWhileItsConsumerRuns() throws IOException {
        run("topic create walks --queues 1");
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer = simpleConsumer(client, "walkers", "walks")) {
            for (int i = 0; i < 10; i++) {
                producer.send(Message.of("walks", new byte[] {(byte) i}));
            }
            ReceivedMessage first = receive(consumer);
            assertThat(first.body()).containsExactly(0);

            JsonNode trial = run("group seek walkers walks --to-offset 7 --dry-run -o json")
                    .json();
            assertThat(trial.get("skipped").asInt()).isEqualTo(7);
            runOk("group seek walkers walks --to-offset 7");
            assertThatThrownBy(() -> consumer.ack(first)).isInstanceOf(ArgosyException.class);
            ReceivedMessage later = receive(consumer);
            assertThat(later.body()).containsExactly(7);
            consumer.ack(later);

            run("group seek walkers walks --to-earliest")
                    .assertOutContains("done: consumer group walkers receives 8 messages of walks again");
            assertThat(receive(consumer).body()).containsExactly(0);
            run("group skip walkers walks --older-than 1h").assertOutContains("skips 0 unread");
            run("group skip walkers walks --older-than 0s").assertOutContains("skips 10 unread");
        }
        run("group seek walkers walks").assertExitCode(CliExitCodes.USAGE);
        run("group seek walkers nosuch --to-latest").assertErrContains("there is no topic nosuch");
    }

    @Test
    void groupPauseIsShownUntilItEnds() {
        runOk("group create lazy");
        run("group pause lazy --for 10m --reason", "bad release").assertOutContains("paused until", "bad release");
        run("group describe lazy").assertOutContains("paused until", "bad release");
        assertThat(run("group list").out()).containsPattern("(?m)^lazy .*Z  bad release$");
        assertThat(run("group resume lazy").out()).doesNotContain("paused");
        assertThat(run("group list").out()).doesNotContain("bad release");
    }

    @Test
    void groupNameThatOnlyKafkaAcceptsGetsUsableAdvice() {
        runOk("group create Shop$Orders");

        for (String command : List.of("dlq reasons", "dlq show")) {
            run(command, "Shop$Orders")
                    .assertFailed(CliExitCodes.REJECTED, "has no dead-letter queue, because only Kafka", "is '$'");
        }
        assertThat(runOk("group delete Shop$Orders --yes").out().strip())
                .endsWith(" with: argosy group undelete 'Shop$Orders'");
    }

    @Test
    void controlCharactersAreEscapedInDescriptionsAndErrors() {
        runOk("group create escaped");
        Run paused = run("group pause escaped --for 10m --reason", "a\033[2J\nb");
        Run described = run("group describe escaped");
        runOk("group resume escaped");

        assertThat(List.of(paused.out(), described.out()))
                .allSatisfy(text -> assertThat(text).contains("[2J\\nb").doesNotContain("\033"));
        assertThat(run("group describe", "a\033[2J").err()).contains("[2J").doesNotContain("\033");
    }

    @Test
    void consumeDistinguishesAPausedGroupFromAnEmptyTopic() {
        runOk("produce held -m waits");
        runOk("group create keepers");
        runOk("group pause keepers --for 10m --reason", "bad release");

        // The command omits the notice if the broker takes more than two seconds to report the pause.
        Run paused = await().until(
                        () -> run("consume held --group keepers --until-end"),
                        run -> run.exitCode() != CliExitCodes.OK);
        runOk("group resume keepers");
        Run resumed = run("consume held --group keepers --until-end");

        paused.assertExitCode(CliExitCodes.PARTIAL);
        assertThat(paused.out()).isEmpty();
        assertThat(paused.err()).containsPattern("keepers is paused until [-0-9 ]*\\d\\d:\\d\\d: bad release");
        resumed.assertSucceeded().assertOutContains("waits");
    }

    @Test
    void backoffWhenAllMessagesFailIsTheDefaultUnlessMaxAttemptsAreSet() throws IOException {
        run("group create patient").assertOutContains("waits if everything fails");
        run("group alter patient --attempts 3").assertOutContains("keeps dead-lettering if everything fails");
        run("group alter patient --if-all-fail wait").assertOutContains("waits if");
        assertThat(run("group describe patient -o json").text("ifAllFail")).isEqualTo("wait");
        run("group alter patient --if-all-fail default").assertOutContains("keeps dead-lettering if");
        run("group alter patient --attempts 0 --if-all-fail go-on").assertOutContains("keeps dead-lettering if");
        run("group alter patient --if-all-fail stop").assertErrContains("wait, continue or default");
    }

    @Test
    void acknowledgementTimeoutIsSetAndShown() throws IOException {
        run("group create timely")
                .assertOutContains("acknowledgement timeout 15m (3h for FIFO topics, 30s for share consumers)");
        assertThat(run("group alter timely --ack-timeout 5m").out())
                .contains("acknowledgement timeout 5m")
                .doesNotContain("FIFO");
        assertThat(run("group describe timely -o json").number("ackTimeoutMillis"))
                .isEqualTo(300_000);
        assertThat(run("group alter timely --ack-timeout 5s").exitCode()).isNotZero();
        run("group alter timely --ack-timeout soon").assertErrContains("invalid --ack-timeout 'soon'");
        run("group alter timely --ack-timeout default").assertOutContains("acknowledgement timeout 15m");
    }

    @Test
    void describeCountsInFlightMessagesPerClient() {
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer = simpleConsumer(client, "holding", "leased")) {
            producer.send(Message.of("leased", new byte[1]));
            await().until(() -> !consumer.receive(1, Duration.ofMinutes(5)).isEmpty());

            await().untilAsserted(() -> {
                JsonNode group = run("group describe holding -o json").json();
                String clientId = group.at("/clients/0").asText();
                assertThat(group.path("inFlightByClient").path(clientId).asInt())
                        .isOne();
            });
        }
    }

    @Test
    @LongRun
    void pushConsumerKeepsItsMessageLeasedBeyondTheLeaseDuration() {
        CountDownLatch finish = new CountDownLatch(1);
        AtomicInteger deliveries = new AtomicInteger();
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("slow-jobs", new byte[1]));
        }
        PushConsumer consumer = pushConsumer(client, "renewing", "slow-jobs", message -> {
            deliveries.incrementAndGet();
            finish.await();
            return ConsumeResult.SUCCESS;
        });
        try (consumer) {
            try {
                await().during(Duration.ofSeconds(40))
                        .atMost(Duration.ofSeconds(100))
                        .until(() -> deliveries.get() == 1);
            } finally {
                finish.countDown();
            }
        }
        run("group describe renewing").assertOutContains("lag 0");
    }

    @Test
    void retentionTimeOfSubscriptionFiltersIsSetAndShown() throws IOException {
        run("group create cautious --keep-filters 2h").assertOutContains("filters kept for 2h");
        assertThat(run("group describe cautious -o json").number("keepFiltersMillis"))
                .isEqualTo(7_200_000);
        run("group alter cautious --keep-filters 8d").assertErrContains("at most 7 days");
        assertThat(run("group alter cautious --keep-filters 0s").out()).doesNotContain("filters kept");
    }

    @Test
    @LongRun
    void dropFilterCommandRejectsActiveAndUnknownFilters() {
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer = client.simpleConsumer("choosers")
                        .subscribe("parts", Filter.tags("paid"))
                        .build()) {
            producer.send(Message.builder("parts", new byte[] {0}).tag("paid").build());
            consumer.ack(receive(consumer));

            run("group drop-filter choosers parts paid").assertErrContains("add --yes");
            await().until(() -> run("group drop-filter choosers parts paid --yes")
                    .err()
                    .contains("a consumer in consumer group choosers uses the filter paid"));
            run("group drop-filter choosers parts open --yes")
                    .assertErrContains("no messages in topic parts are waiting for the filter open");
        }
    }

    @Test
    void groupCanBeDeletedOnceItsConsumersDisconnectAndLosesItsOffsets() {
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("news", new byte[] {0}));
            producer.send(Message.of("news", new byte[] {1}));
        }
        ReceivedMessage old;
        try (SimpleConsumer consumer = simpleConsumer(client, "readers", "news")) {
            consumer.ack(receive(consumer));
            // The leader learns of a consumer without in-flight messages only from that consumer's replica.
            await().until(() ->
                    !run("group describe readers -o json").json().get("clients").isEmpty());
            old = receive(consumer);
            run("group delete readers").assertErrContains("add --yes");
            run("group delete readers --yes")
                    .assertFailed(CliExitCodes.REJECTED, "consumer group readers has connected consumers");
        }

        await().until(() -> run("group delete readers --yes").exitCode() == CliExitCodes.OK);

        assertThat(run("group list").out()).doesNotContain("readers");
        run("group delete readers --yes").assertErrContains("there is no consumer group readers");
        try (SimpleConsumer consumer = simpleConsumer(client, "readers", "news")) {
            assertThatThrownBy(() -> consumer.ack(old)).isInstanceOf(ArgosyException.class);
            List<ReceivedMessage> again = List.of(receive(consumer), receive(consumer));
            assertThat(again).extracting(ReceivedMessage::messageId).hasSize(2).contains(old.messageId());
            assertThat(again).extracting(ReceivedMessage::deliveryAttempt).containsOnly(1);
        }
    }

    private static ReceivedMessage receive(SimpleConsumer consumer) {
        for (int i = 0; i < 10; i++) {
            List<ReceivedMessage> received = consumer.receive(1, Duration.ofSeconds(60));
            if (!received.isEmpty()) {
                return received.get(0);
            }
        }
        throw new AssertionError("no message was received");
    }

    @Test
    void featureLevelCannotBeCappedBelowTheActiveLevel() {
        run("raft features --hold 1")
                .assertFailed(CliExitCodes.REJECTED, "already at feature level " + Feature.LEVEL_SUPPORTED);
        run("raft features --raise").assertExitCode(CliExitCodes.OK);
    }
}
