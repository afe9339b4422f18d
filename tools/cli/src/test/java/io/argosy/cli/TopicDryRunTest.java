package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.BrokerInternals;
import io.argosy.client.TopicOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A dry run ends as the real run does, and a rejected change leaves nothing half done. */
final class TopicDryRunTest extends GrowingCluster {

    @BeforeAll
    void awaitPartitionMaps() {
        TestClusters.awaitCommand().untilAsserted(() -> createTopic("ready --groups 2 --pin --if-not-exists"));
    }

    @Test
    void fileThatUnpinsATopicWithAnUnreadRecordChangesNothing() throws IOException {
        createTopic("invoices --queues 2 --retention 1d");
        createTopic("orders --queues 2 --pin");
        TestClusters.awaitCommand().untilAsserted(() -> runOk("g1", "produce orders -m unread"));

        assertRejected(apply("{invoices: {retention: 7d}, orders: {pin: false}}"), "no consumer group has read");
    }

    @Test
    void fileThatPinsASpreadPriorityTopicAsNormalChangesNothing() throws IOException {
        createTopic("letters --queues 2 --retention 1d");
        createTopic("ranks --groups 2 --type priority --queues 3");

        assertRejected(apply("{letters: {retention: 7d}, ranks: {pin: true, type: normal}}"), "of type normal");
    }

    @Test
    void fileThatTurnsPartitionsIntoPriorityLevelsChangesNothing() throws IOException {
        createTopic("notes --queues 2 --retention 1d");
        createTopic("tiers --groups 2 --queues 4 --pin");

        assertRejected(apply("{notes: {retention: 7d}, tiers: {pin: false, type: priority, queues: 4}}"), "unpin");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jobs    | --groups 2 --type priority --queues 3 | --pin                                      | of type normal
            levels  | --groups 2 --queues 4                 | --pin --type priority                      | of type normal
            steps   | --groups 2 --queues 4 --pin           | --unpin --type fifo                        | one broker group
            table   | --groups 2 --queues 4 --pin           | --unpin --cleanup-policy compact           | one broker group
            chain   | --groups 2 --queues 4                 | --type fifo --broker-group g1              | one broker group
            prices  | --groups 2 --queues 4                 | --cleanup-policy compact --broker-group g2 | one broker group
            grown   | --groups 2 --queues 4                 | --pin --queues 5 --broker-group g1         | partition map
            second  | --groups 2 --queues 4 --ordered       | --pin --broker-group g2                    | keys would move
            %DLQ%a  | --groups 2 --queues 2                 | --type fifo --broker-group g1              | one broker group
            huge    | --groups 2 --queues 4                 | --pin --queues 60000                       | at most
            """)
    void rejectedAlterationChangesNothing(String topic, String creation, String change, String reason)
            throws IOException {
        createTopic(topic + " " + creation);

        assertRejected("topic alter " + topic + " " + change, reason);
    }

    @Test
    void typeThatWouldRemoveQueuesOfAnotherHostIsRejected() throws IOException {
        createTopic("uneven --queues 2 --broker-group g1");
        runOk("g1", "topic spread uneven --queues 3 --yes");

        assertRejected("topic alter uneven --type priority --broker-group g1", "cannot be reduced");
    }

    @Test
    void typeChangeThatIsPassedOnIsCheckedByTheOtherHost() throws IOException {
        runOk("g1", "namespace create m --reserve 400KiB");
        createTopic("m%full --broker-group g2 --reserve 300KiB");
        createTopic("m%levels --groups 2 --queues 4");
        String probe = apply("{m%probe: {broker-group: [g2], reserve: 500KiB}}");
        TestClusters.awaitCommand()
                .untilAsserted(() -> assertFails(CliExitCodes.REJECTED, probe + " --dry-run", "of namespace m"));
        String change = "topic alter m%levels --type priority --broker-group g1 --reserve ";

        assertRejected(change + "300KiB", "of namespace m");

        runOk("g1", change + "50KiB --dry-run");
        runOk("g1", change + "50KiB --yes");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            copied1 | spread copied1
            copied2 | alter copied2 --queues 4
            copied3 | alter copied3 --type priority
            copied4 | alter copied4 --cleanup-policy compact
            """)
    void topicKeepsItsShapeDuringAnImport(String topic, String change) throws IOException {
        createTopic(topic + " --queues 2 --broker-group g1");
        beginImport(topic, "g1");

        assertRejected("topic " + change, "is being copied from RocketMQ");
        runOk("g1", "topic alter " + topic + " --retention 30d");
    }

    @Test
    void deletedCopyIsNotRestoredBesideAnImport() throws IOException {
        createTopic("arriving --queues 2 --broker-group g2");
        runOk("g1", "topic delete arriving --yes");
        createTopic("arriving --queues 2 --broker-group g1");
        beginImport("arriving", "g1");

        assertFails(CliExitCodes.REJECTED, "topic undelete arriving --broker-group g2", "being copied from RocketMQ");
    }

    @Test
    void noCopyIsCreatedBesideAnImport() throws IOException {
        createTopic("incoming --queues 2 --broker-group g1");
        beginImport("incoming", "g1");

        assertFails(CliExitCodes.REJECTED, "topic create incoming --broker-group g2", "being copied from RocketMQ");
    }

    @Test
    void creationThatOneHostRejectsCreatesNoCopy() throws IOException {
        runOk("g1", "namespace create k --reserve 400KiB");
        createTopic("k%full --broker-group g2 --reserve 300KiB");
        String file = apply("{k%wide: {groups: 2, reserve: 300KiB}}");
        TestClusters.awaitCommand()
                .untilAsserted(() -> assertFails(CliExitCodes.REJECTED, file + " --dry-run", "of namespace k"));

        assertFails(CliExitCodes.REJECTED, "topic create k%wide --groups 2 --reserve 300KiB", "of namespace k");

        createTopic("k%wide --groups 2 --reserve 50KiB");
    }

    @Test
    void deletedCopyOfAnImportIsRestored() throws IOException {
        createTopic("resumed --queues 4 --groups 2");
        beginImport("resumed", "g1");
        beginImport("resumed", "g2");
        runOk("g1", "topic delete resumed --broker-group g2 --yes");

        runOk("g1", "topic undelete resumed --broker-group g2");

        runOk("g1", "topic describe resumed --broker-group g2").assertErrContains("being copied from RocketMQ");
    }

    private void beginImport(String topic, String brokerGroup) {
        try (var admin = Run.connectionOptions("-e " + nameServerAddress(), "--secret-file=" + secretFile)
                .openAdminClient()) {
            Imports.begin(admin, topic, brokerGroup);
        }
    }

    @Test
    void oneHostOfASpreadTopicIsNotCompactedWhileItGrows() throws IOException {
        createTopic("halves --groups 2 --queues 4");

        assertRejected("topic alter halves --cleanup-policy compact --queues +1 --broker-group g1", "pin the topic");
    }

    /** The second host could not be compacted alone, but its change follows the owner's pin. */
    @ParameterizedTest
    @CsvSource({"rates, --no-ordered", "quotes, --ordered"})
    void spreadTopicIsPinnedAndCompactedAtOnce(String name, String order) throws IOException {
        createTopic(name + " --groups 2 --queues 4 " + order);
        if (order.equals("--ordered")) {
            // Each copy must have the other host in its queue list.
            TestClusters.awaitCommand()
                    .until(() -> brokers.values().stream()
                            .map(broker ->
                                    BrokerInternals.stateOf(broker).topics().topic(name))
                            .allMatch(copy -> copy.orElseThrow()
                                    .missingHostText(host -> false)
                                    .isPresent()));
        }
        JsonNode before = runForJson("export");

        runOk("g1", "topic alter " + name + " --pin --cleanup-policy compact --dry-run")
                .assertErrContains("note: one partition map numbers the queues of all hosts");
        runOk("g1", apply("{" + name + ": {pin: true, cleanup-policy: compact}}") + " --dry-run");
        assertThat(runForJson("export")).isEqualTo(before);

        runOk("g1", "topic alter " + name + " --pin --cleanup-policy compact --yes");
        JsonNode topic = runForJson("export").path("topics").path(name);
        assertThat(topic.path("pin").asBoolean()).isTrue();
        assertThat(topic.path("cleanup-policy").asText()).isEqualTo("compact");
    }

    @Test
    void fileSpreadsATopicAndMakesItOrdered() throws IOException {
        createTopic("trades --queues 2");
        TestClusters.awaitCommand().untilAsserted(() -> runOk("g1", "produce trades -m first"));
        String command = apply("{trades: {groups: 2, queues: 4, ordered: true}}");

        runOk("g1", command + " --dry-run");
        runOk("g1", command + " --yes");

        JsonNode topic = runForJson("export").path("topics").path("trades");
        assertThat(topic.path("broker-group")).hasSize(2);
        assertThat(topic.path("ordered").asBoolean()).isTrue();
    }

    @Test
    void pendingCleanupPolicyWaitsOnANewHostToo() throws IOException {
        createTopic("tariffs --queues 2 --cleanup-policy compact --broker-group g1");
        runOk("g1", "topic alter tariffs --cleanup-policy delete --yes");
        String from = runForJsonField("topic describe tariffs", "cleanupPolicyFrom");

        runOk("g1", "topic spread tariffs --yes");

        assertThat(runForJson("topic describe tariffs --broker-group g2")
                        .path("cleanupPolicyFrom")
                        .asText())
                .isEqualTo(from);
    }

    @Test
    void unpinThatIsSentToAnotherPartThanTheOwnerChecksTheOwnersRecords() throws IOException {
        createTopic("bills --queues 1 --pin --broker-group g1");
        TestClusters.awaitCommand().untilAsserted(() -> runOk("g1", "produce bills -m unread"));
        runOk("g1", "topic spread bills --queues 1 --yes");

        assertRejected("topic alter bills --unpin --broker-group g2", "no consumer group has read");

        runOk("g1", "topic alter bills --unpin --force --broker-group g2 --dry-run");
        runOk("g1", "topic alter bills --unpin --force --broker-group g2 --yes");
    }

    @Test
    void reserveOfANewPartCountsTogetherWithTheOtherChangesOfTheFile() throws IOException {
        runOk("g1", "namespace create n --reserve 400KiB");
        createTopic("n%pinned --broker-group g1 --queues 2 --pin --reserve 300KiB");
        String probe = apply("{n%probe: {broker-group: [g2], reserve: 500KiB}}");
        TestClusters.awaitCommand()
                .untilAsserted(() -> assertFails(CliExitCodes.REJECTED, probe + " --dry-run", "of namespace n"));
        String growth = "n%pinned: {groups: 2, queues: 4}";

        assertRejected(apply("{n%other: {broker-group: [g2], reserve: 300KiB}, " + growth + "}"), "does not fit");

        createTopic("n%other --broker-group g2 --reserve 300KiB");
        runOk("g1", apply("{n%other: {reserve: 50KiB}, " + growth + "}") + " --yes");
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void partitionsAboveAQuotaChangeNothing() throws IOException {
        createTopic("shop-spread --groups 2 --queues 4");
        createTopic("shop-mapped --groups 2 --queues 4 --pin");
        runOk("g1", "user create admin --superuser");
        runOk("g1", "cluster access on --yes");
        Function<String, Run> asShop = userWithQueueQuota("shop", 12);

        assertRejected(asShop, "topic alter shop-spread --pin --queues 40", "quota queues: 12");
        assertRejected(asShop, apply("{shop-spread: {pin: true, queues: 40}}"), "quota queues: 12");
        assertRejected(asShop, apply("{shop-mapped: {queues: 40}}"), "quota queues: 12");

        asShop.apply(apply("{shop-spread: {pin: true, queues: 12}, shop-mapped: {queues: 12}}") + " --yes")
                .assertSucceeded();
    }

    @ParameterizedTest
    @Order(Order.DEFAULT + 2)
    @CsvSource(delimiter = '|', textBlock = """
            inn  | --groups 2 --queues 4 --pin | alter inn-topic
            bar  | --groups 2 --queues 4       | alter bar-topic
            pub  | --queues 2                  | alter pub-topic
            cafe | --queues 2                  | spread cafe-topic
            deli | --queues 2 --pin            | spread deli-topic
            """)
    void queueQuotaGivesOneVerdict(String user, String creation, String change) throws IOException {
        createTopic(user + "-topic " + creation);
        Function<String, Run> cli = userWithQueueQuota(user, 6);

        assertRejected(cli, "topic " + change + " --queues 20", "quota queues: 6");

        cli.apply("topic " + change + " --queues 6 --dry-run").assertSucceeded();
        cli.apply("topic " + change + " --queues 6 --yes").assertSucceeded();
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void javaAdminChangesNoHostIfOneRejectsTheChange() throws IOException {
        Function<String, Run> cli = userWithQueueQuota("dairy", 8);
        cli.apply("topic create dairy-spread --groups 2 --queues 2").assertSucceeded();
        cli.apply("topic create dairy-other --broker-group g2 --queues 6").assertSucceeded();
        JsonNode before = runForJson("export");

        try (var client = TestClusters.clientBuilder(nameServerAddress())
                .accessKey("dairy", secretOf("dairy"))
                .build()) {
            assertThatThrownBy(() -> client.admin().alterTopic("dairy-spread", new TopicOptions().queues(8)))
                    .hasMessageContaining("quota queues: 8");
            assertThat(runForJson("export")).isEqualTo(before);

            client.admin().alterTopic("dairy-spread", new TopicOptions().queues(4));
        }
    }

    /** The default of 8 queues applies to the whole topic, so each part has 4. */
    @Test
    @Order(Order.DEFAULT + 2)
    void eachPartOfANewTopicCountsItsShareOfTheDefaultQueues() throws IOException {
        Function<String, Run> asBank = userWithQueueQuota("bank", 4);
        String command = apply("{bank-loans: {groups: 2, pin: true}}");

        asBank.apply(command + " --dry-run").assertSucceeded();
        asBank.apply(command + " --yes").assertSucceeded();
    }

    @ParameterizedTest
    @Order(Order.DEFAULT + 2)
    @ValueSource(strings = {"g1", "g2"})
    void newPartAboveAQuotaChangesNothing(String fullGroup) throws IOException {
        String user = "mall" + fullGroup;
        createTopic(user + "-full --queues 8 --broker-group " + fullGroup);
        createTopic(user + "-pinned --queues 2 --pin --broker-group " + (fullGroup.equals("g1") ? "g2" : "g1"));
        Function<String, Run> cli = userWithQueueQuota(user, 10);

        assertRejected(cli, apply("{" + user + "-new: {groups: 2, pin: true}}"), "quota queues: 10");
        assertRejected(cli, apply("{" + user + "-pinned: {groups: 2, queues: 6}}"), "quota queues: 10");

        cli.apply(apply("{" + user + "-pinned: {groups: 2, queues: 4}}") + " --yes")
                .assertSucceeded();
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void partThatGrowsBesideANewOneCountsAgainstTheQuota() throws IOException {
        createTopic("yard-full --queues 6 --broker-group g1");
        createTopic("yard-pinned --queues 2 --pin --broker-group g1");
        Function<String, Run> cli = userWithQueueQuota("yard", 10);

        assertRejected(cli, apply("{yard-pinned: {groups: 2, queues: 9}}"), "quota queues: 10");

        cli.apply(apply("{yard-pinned: {groups: 2, queues: 8}}") + " --yes").assertSucceeded();
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void partsCountAgainstTheQuotaOfASuperuser() throws IOException {
        createTopic("boss-mapped --groups 2 --queues 2 --pin");
        Function<String, Run> cli = userWithQueueQuota("boss", 1, "--superuser");

        assertRejected(cli, apply("{boss-mapped: {queues: 4}}"), "quota queues: 1");
    }

    @ParameterizedTest
    @Order(Order.DEFAULT + 2)
    @CsvSource({"farm, --pin", "mill, ''"})
    void dryRunOfAGrowthLeavesTheQuotaFree(String user, String pin) throws IOException {
        createTopic((user + "-grown --groups 2 --queues 4 " + pin).strip());
        Function<String, Run> cli = userWithQueueQuota(user, 10);

        cli.apply("topic alter " + user + "-grown --pin --queues 20 --dry-run").assertSucceeded();
        cli.apply(apply("{" + user + "-grown: {pin: true, queues: 20}}") + " --dry-run")
                .assertSucceeded();

        cli.apply("topic create " + user + "-new --groups 2 --queues 16").assertSucceeded();
    }

    @Test
    @Order(Order.DEFAULT + 3)
    void noTopicIsSpreadToABrokerGroupThatIsBeingDrained() throws Exception {
        runOk("g1", "cluster access off");
        createTopic("staying --queues 2 --broker-group g1");
        start(3);
        awaitAllLeaders();
        runOk("g1", "broker-group drain g3 --yes");
        String file = apply("{staying: {broker-group: [g1, g3]}}");
        TestClusters.awaitCommand()
                .untilAsserted(() -> assertFails(CliExitCodes.REJECTED, file + " --dry-run", "accept topics"));

        assertRejected("topic spread staying --broker-group g3", "being drained");
        assertFails(CliExitCodes.REJECTED, "topic create late --broker-group g3", "being drained");
        assertFails(CliExitCodes.REJECTED, "topic create late --broker-group g1,g3", "being drained");
        try (var client = TestClusters.clientBuilder(nameServerAddress())
                .accessKey("dairy", secretOf("dairy"))
                .build()) {
            assertThatThrownBy(() -> client.admin().createTopic("dairy-late", new TopicOptions().pinTo("g3")))
                    .hasMessageContaining("being drained");
        }
    }

    @Test
    @Order(Order.DEFAULT + 4)
    void onlySelectedHostOfASpreadTopicIsNotCompacted() throws IOException {
        createTopic("halved --broker-group g1,g2 --queues 2");

        assertRejected("topic alter halved --cleanup-policy compact --broker-group g2,g3", "pin the topic");
    }

    @Test
    @Order(Order.DEFAULT + 5)
    void dryRunOfSettingsSucceedsWhileABrokerGroupIsDown() throws IOException {
        createTopic("visits --broker-group g1,g2 --queues 2");
        kill("g2", "g1");

        runOk("g1", "topic alter visits --ttl 1h --dry-run").assertErrContains("g2 was skipped");
        runOk("g1", "topic alter visits --ttl 1h");
    }

    /** Returns the CLI of a new user who manages the topics that begin with its name, once both broker groups know the user. */
    private Function<String, Run> userWithQueueQuota(String user, int queues, String... options) throws IOException {
        Path secret = Files.writeString(directory.resolve(user + ".secret"), secretOf(user));
        runOk("g1", ("user create " + user + " --secret-from " + secret + " " + String.join(" ", options)).strip());
        runOk("g1", "user alter " + user + " --queues " + queues);
        runOk("g1", "acl grant " + user + " manage topic:" + user + "*");
        Function<String, Run> cli =
                line -> Run.of(line + " --user " + user + " -e " + nameServerAddress(), "--user-secret-file=" + secret);
        for (String group : brokers.keySet()) {
            String probe = apply("{" + user + "-probe: {queues: 99, broker-group: [" + group + "]}}");
            TestClusters.awaitCommand()
                    .untilAsserted(() -> cli.apply(probe + " --dry-run")
                            .assertFailed(CliExitCodes.REJECTED, "quota queues: " + queues));
        }
        return cli;
    }

    private static String secretOf(String user) {
        return "a-secret-of-the-user-" + user;
    }

    private String apply(String topics) throws IOException {
        Path file = Files.writeString(directory.resolve("topics.yaml"), "{topics: " + topics + "}");
        return "apply --file " + file;
    }

    private void assertRejected(String command, String reason) throws IOException {
        assertRejected(this::run, command, reason);
    }

    private void assertRejected(Function<String, Run> cli, String command, String reason) throws IOException {
        JsonNode before = runForJson("export");

        cli.apply(command + " --dry-run").assertFailed(CliExitCodes.REJECTED, reason);
        cli.apply(command + " --yes").assertFailed(CliExitCodes.REJECTED, reason);

        assertThat(runForJson("export")).isEqualTo(before);
    }
}
