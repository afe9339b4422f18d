package io.argosy.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyAdmin;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.PushConsumer;
import io.argosy.client.TopicDescription;
import io.argosy.client.TopicOptions;
import io.argosy.embedded.DevCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sets and shows the settings of priority topics, expiry and deduplication in a cluster with two broker groups. */
final class PriorityAndExpirySettingsTest extends ClusterPerClass {

    @Override
    protected DevCluster newCluster() {
        return TestClusters.start(
                directory.resolve("data"), ports -> ports.alone().withGroups(2));
    }

    /** Returns the type, queue count and time to live of the topic in each of its broker groups. */
    private List<String> settingsOf(String topic) throws IOException {
        List<String> rows = new ArrayList<>();
        for (JsonNode row : runOk("topic list -o json").items()) {
            if (row.get("name").asText().equals(topic)) {
                rows.add(row.get("type").asText() + " " + row.get("queues") + " "
                        + row.path("ttlMillis").asLong());
            }
        }
        return rows;
    }

    private Run apply(String yaml, String... options) throws IOException {
        String file = Files.writeString(directory.resolve("cluster.yaml"), yaml).toString();
        return run(Run.concat(Run.splitArgs("apply -f", file), options));
    }

    @Test
    void everyBrokerGroupHasAllLevels() throws IOException {
        runOk("topic create jobs --type priority --queues 3 --ttl 30s");
        run("topic spread jobs --queues 2").assertErrContains("same number of queues");
        runOk("topic spread jobs");
        runOk("topic alter jobs --queues +1 --retention 9d");
        assertThat(settingsOf("jobs")).containsExactly("priority 4 30000", "priority 4 30000");

        runOk("topic alter jobs --queues 5 --broker-group g1");
        assertThat(settingsOf("jobs")).containsExactly("priority 5 30000", "priority 5 30000");
        runOk("topic alter jobs --queues 256 --ttl none");
        run("topic alter jobs --queues +1").assertErrContains("at most 256 levels");
        assertThat(settingsOf("jobs")).containsExactly("priority 256 0", "priority 256 0");
    }

    @Test
    void topicWithUnevenQueuesBecomesAPriorityTopicOnlyWithAQueueCount() throws IOException {
        runOk("topic create uneven --queues 2 --broker-group g1");
        runOk("topic spread uneven --queues 1");
        run("topic alter uneven --type priority").assertErrContains("queues to 2 or more");
        run("topic alter uneven --type priority --broker-group g1").assertErrContains("queues to 2 or more");
        assertThat(settingsOf("uneven")).containsExactlyInAnyOrder("normal 2 0", "normal 1 0");
        runOk("topic alter uneven --type priority --queues 2").assertErrContains("become priority levels");
        assertThat(settingsOf("uneven")).containsExactly("priority 2 0", "priority 2 0");
    }

    @ParameterizedTest
    @CsvSource({
        "topic create bad --ttl 0s, from 1ms to 366d",
        "topic create bad --ttl 999999999d, 1ms to 366d",
        "topic create bad --dedup-window 59s, 1m to 24h",
        "topic create bad --type lite, lite topics are not supported",
        "topic create bad --type priority --groups 2, specify --queues",
        "topic create %DLQ%bad --ttl 1m, dead-letter or retry topic",
        "group create bad --priority-factor -1, from 0 to 100",
        "group create bad --priority-factor 101, from 0 to 100",
        "group create bad --if-expired drop, dead-letter or discard"
    })
    void invalidSettingIsRejectedWithItsCause(String command, String cause) {
        assertThat(run(command).assertErrContains(cause).exitCode()).isNotZero();
    }

    @Test
    void oneApplyReachesTheSettingsOfTheFile() throws IOException {
        runOk("topic create converted --queues 4 --groups 2");
        runOk("topic create grown --type priority --queues 2");
        String yaml = """
    topics:
      converted: {type: priority, queues: 4}
      grown: {groups: 2, queues: 3}
      created: {type: priority, groups: 2, queues: 1, ttl: 1m, dedup-window: 1h}
    groups: {filed: {priority-factor: 0, if-expired: discard}}
    """;
        apply(yaml.replace("queues: 4", "queues: 257"), "--dry-run").assertErrContains("at most 256 levels");
        apply(yaml).assertSucceeded();

        apply(yaml, "--check").assertSucceeded();
        assertThat(settingsOf("converted")).containsExactly("priority 4 0", "priority 4 0");
        assertThat(settingsOf("grown")).containsExactly("priority 3 0", "priority 3 0");
        assertThat(settingsOf("created")).containsExactly("priority 1 60000", "priority 1 60000");
        runOk("group alter filed --attempts 20").assertOutContains("priority factor 0, discards expired messages");
        runOk("export").assertOutContains("ttl: 1m", "dedup-window: 1h", "priority-factor: 0", "if-expired: discard");
    }

    @Test
    void javaAdminApiSetsAndReadsTheSettings() throws IOException {
        String secret = "the-secret-of-the-operator";
        runOk(
                "user create root --superuser --secret-from",
                Files.writeString(directory.resolve("root"), secret).toString());
        try (ArgosyClient root = TestClusters.clientBuilder(cluster.endpoints())
                .accessKey("root", secret)
                .build()) {
            ArgosyAdmin admin = root.admin();
            await().ignoreExceptions().until(() -> admin.describeTopic("java").isEmpty());
            Duration hour = Duration.ofHours(1);
            admin.createTopic(
                    "java", new TopicOptions().type(TopicOptions.Type.PRIORITY).ttl(hour));
            admin.alterTopic("java", new TopicOptions().dedupWindow(hour));
            admin.createGroup("java", new GroupOptions().priorityFactor(0).ifExpired(GroupOptions.IfExpired.DISCARD));

            TopicDescription topic = admin.describeTopic("java").orElseThrow();
            assertThat(topic.type()).isEqualTo(TopicOptions.Type.PRIORITY);
            assertThat(topic.ttl()).contains(hour);
            assertThat(topic.dedupWindow()).isEqualTo(hour);
            var group = admin.describeGroup("java").orElseThrow().settings();
            assertThat(group.priorityFactor()).isZero();
            assertThat(group.ifExpired()).isEqualTo(GroupOptions.IfExpired.DISCARD);
            admin.alterTopic("java", new TopicOptions().noTtl());
            assertThat(admin.describeTopic("java").orElseThrow().ttl()).isEmpty();
        }
    }

    @Test
    void describeShowsTheQueuesOfAPullConsumerAndWhatDoesNotApplyToIt() {
        runOk("topic create pulled --type priority --queues 2 --ttl 1h");
        try (PullConsumer consumer = client.pullConsumer("puller").build()) {
            consumer.subscribe("pulled");
            await().untilAsserted(() -> {
                assertThat(consumer.poll(Duration.ofMillis(10))).isEmpty();
                run("group describe puller")
                        .assertOutContains("[0, 1]", "do not get urgent messages first", "also get expired messages");
            });
        }
    }

    @Test
    void deadlineOfAMessageAndTheLagOfItsLevelAreShown() throws IOException {
        runOk("topic create shown --type priority --queues 2 --ttl 1h");
        runOk("group create viewer");
        runOk("group seek viewer shown --to-earliest");
        try (Producer producer = client.producer().build()) {
            String id = producer.send(
                            Message.builder("shown", new byte[1]).priority(1).build())
                    .messageId();

            JsonNode life = runOk("message explain -o json", id).json();
            assertThat(Instant.parse(life.get("expiresAt").asText()))
                    .isEqualTo(Instant.parse(life.at("/events/0/at").asText()).plusSeconds(3600));
        }
        JsonNode group = runOk("group describe viewer -o json").json();
        assertThat(group.at("/queues/0/levelAgeMillis").asLong(-1)).isZero();
        assertThat(group.at("/queues/1/levelAgeMillis").asLong()).isPositive();
        assertThat(group.get("warnings")).isEmpty();
    }

    private Instant deadlineOf(String messageId) throws IOException {
        return Instant.parse(runOk("message explain -o json", messageId)
                .json()
                .get("expiresAt")
                .asText());
    }

    @Test
    void expiredMessageIsCountedAndExplained() throws IOException {
        runOk("topic create stale --queues 1 --ttl 1ms");
        runOk("group create discarder --if-expired discard");
        try (Producer producer = client.producer().build()) {
            String id = producer.send(Message.of("stale", new byte[1])).messageId();
            producer.send(Message.builder("stale", new byte[1])
                    .ttl(Duration.ofHours(1))
                    .build());
            // The deadline of a later message shows the broker's time.
            runOk("topic create clock --queues 1 --ttl 1ms");
            Instant passed = deadlineOf(id).plusMillis(1);
            await().until(() -> deadlineOf(
                            producer.send(Message.of("clock", new byte[1])).messageId())
                    .isAfter(passed));
            runOk("consume stale --group discarder --count 1");

            await().untilAsserted(
                            () -> run("group describe discarder").assertOutContains("0 dead-lettered, 1 discarded"));
            await().untilAsserted(() ->
                    run("message explain", id).assertOutContains("discarder: discarded, because its time to live"));

            runOk("consume stale --group keeper --count 1");
            await().untilAsserted(() -> run("group explain keeper --for 1ms")
                    .assertOutContains("expiry has dead-lettered 1 message", "--if-expired discard"));
            await().untilAsserted(() ->
                    run("consume stale --group keeper --idle 10ms").assertErrContains("1 message of stale expired"));

            producer.send(Message.of("stale", new byte[1]));
            producer.send(Message.builder("stale", new byte[1])
                    .ttl(Duration.ofHours(1))
                    .build());
            await().untilAsserted(() -> run("group explain discarder --for 1ms")
                    .assertOutContains("The lag on stale includes 1 expired message,"));
        }
    }

    @Test
    void wildcardInATagFilterIsExplained() {
        runOk("produce tagged -m a --tag a.b");
        runOk("message list tagged --tag a.*").assertErrContains("--tag has no wildcards");
        runOk("message list tagged --tag a*").assertErrContains("TAGS MATCHES 'WORD.*'");
        PushConsumer consumer = client.pushConsumer("literal")
                .subscribe("tagged", Filter.tags("a.*"))
                .listener(message -> ConsumeResult.SUCCESS)
                .build();
        try (consumer) {
            await().untilAsserted(() -> run("group explain literal --for 1ms").assertOutContains("TAGS MATCHES 'a.*'"));
        }
    }
}
