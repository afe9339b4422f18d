package io.argosy.cli;

import static io.argosy.cli.TestClusters.pushConsumer;
import static io.argosy.client.TopicOptions.Type.FIFO;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.Broker;
import io.argosy.broker.BrokerConfig;
import io.argosy.client.ArgosyAdmin;
import io.argosy.client.ArgosyAdmin.Sought;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.GroupDescription;
import io.argosy.client.GroupLag;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.TopicDescription;
import io.argosy.client.TopicOptions;
import io.argosy.client.TopicOptions.Permission;
import io.argosy.client.TopicOptions.WhenFull;
import io.argosy.embedded.DevPorts;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.namesrv.Namesrv;
import io.argosy.proto.v2.Code;
import io.argosy.server.config.HostPort;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** {@code client.admin()} on two broker groups of one replica each; users come from the command line. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClientAdminApiTest {

    /** How long a call that changes a topic waits for its route. */
    private static final Duration ROUTE_TIMEOUT = Duration.ofSeconds(2);

    private static final List<String> BOTH_GROUPS = List.of("g1", "g2");

    @TempDir
    private static Path directory;

    private static final Map<String, Broker> brokers = new TreeMap<>();
    private static PortBlockReservation reservation;
    private static DevPorts ports;
    private static Path secret;
    private static Namesrv namesrv;
    private static ArgosyClient client;
    private static ArgosyAdmin admin;

    @BeforeAll
    static void start() throws Exception {
        reservation = PortBlockReservation.take(1);
        ports = reservation.ports();
        secret = StandaloneNameServer.secretFile(directory);
        namesrv = StandaloneNameServer.start(ports, secret);
        for (String group : BOTH_GROUPS) {
            BrokerConfig config = BrokerConfig.forEmbeddedBroker(
                    1,
                    new TreeMap<>(Map.of(1, requireNonNull(ports.addresses().get(brokers.size() + 1)))),
                    new HostPort("127.0.0.1", 0),
                    directory.resolve(group),
                    secret,
                    List.of(namesrv.registrationAddress()));
            Broker broker = TestClusters.startBroker(config.withGroup(group).withRaft(TestClusters.raftConfig(1)));
            brokers.put(group, broker);
            broker.node().bootstrap().join();
        }
        TestClusters.awaitReady(brokers.values(), namesrv);
        client = clientAs("root");
        admin = client.admin().withTimeout(TestClusters.TIMEOUT);
        await().untilAsserted(() -> runOk("user create root --superuser --secret-from", secret.toString()));
        await().ignoreExceptions().until(() -> admin.topics().isEmpty());
    }

    @AfterAll
    static void stop() {
        client.close();
        brokers.values().forEach(Broker::close);
        namesrv.close();
        reservation.close();
    }

    private static ArgosyClient.Builder anonymousClient() {
        return TestClusters.clientBuilder(ports.namesrvAt(0).toString());
    }

    private static ArgosyClient clientAs(String user) throws Exception {
        return anonymousClient().accessKey(user, Files.readString(secret)).build();
    }

    private static void runOk(String... command) {
        Run.runWithOptions(command, "-e", ports.namesrvAt(0).toString(), "--secret-file", secret.toString())
                .assertSucceeded();
    }

    private static void assertRejected(Code code, String text, ThrowingCallable call) {
        assertThatThrownBy(call)
                .hasMessageContaining(text)
                .isInstanceOfSatisfying(
                        ArgosyException.Refused.class, e -> assertThat(e.code()).isEqualTo(code.getNumber()));
    }

    /** Creates one queue in each broker group, and fills it with messages whose tag is the broker group's name. */
    private static List<QueueRef> createInBothGroups(String topic, int messages) {
        BOTH_GROUPS.forEach(group -> admin.inBrokerGroups(group).createTopic(topic, new TopicOptions().queues(1)));
        List<QueueRef> queues =
                BOTH_GROUPS.stream().map(group -> new QueueRef(topic, group, 0)).toList();
        await().untilAsserted(() -> assertThat(currentRoute(topic)).containsExactlyInAnyOrderElementsOf(queues));
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < messages; i++) {
                for (QueueRef queue : queues) {
                    producer.send(Message.builder(topic, (queue.group() + "-" + i).getBytes(UTF_8))
                            .tag(queue.group())
                            .queueIndex(client.queues(topic).indexOf(queue))
                            .build());
                }
            }
        }
        return queues;
    }

    /** Uses a new client, because clients cache routes. */
    private static List<QueueRef> currentRoute(String topic) throws Exception {
        try (ArgosyClient fresh = clientAs("root")) {
            return fresh.queues(topic);
        }
    }

    /** The client must have the new route when the change returns, unless the wait for the route may have timed out. */
    private static void assertRouteAfter(String topic, int queues, Runnable change) {
        long startNanos = System.nanoTime();
        change.run();
        if (System.nanoTime() - startNanos < ROUTE_TIMEOUT.toNanos()) {
            assertThat(client.queues(topic)).hasSize(queues);
        } else {
            await().untilAsserted(() -> assertThat(currentRoute(topic)).hasSize(queues));
        }
    }

    private static List<String> bodies(List<ReceivedMessage> messages) {
        return messages.stream()
                .map(message -> new String(message.body(), UTF_8))
                .toList();
    }

    @Test
    void topicIsCreatedInOneGroupAlteredAndDeleted() {
        TopicOptions options = new TopicOptions().queues(3).type(FIFO).retention(Duration.ofHours(5));

        assertRouteAfter(
                "steps",
                3,
                () -> assertThat(admin.createTopic("steps", options)).isTrue());

        List<String> place = TopicPlacementPolicy.rankGroups("steps", BOTH_GROUPS, group -> group)
                .subList(0, 1);
        assertThat(admin.createTopic("steps")).isFalse();
        Duration retention = Duration.ofHours(5);
        assertThat(admin.describeTopic("steps"))
                .contains(new TopicDescription(
                        "steps", place, 3, 0, retention, FIFO, Permission.READ_WRITE, WhenFull.DELETE_OLDEST));

        TopicOptions altered =
                new TopicOptions().queues(5).permission(Permission.READ).whenFull(WhenFull.REFUSE);
        assertRouteAfter("steps", 5, () -> admin.alterTopic("steps", altered));

        assertThat(admin.topics())
                .contains(
                        new TopicDescription("steps", place, 5, 0, retention, FIFO, Permission.READ, WhenFull.REFUSE));
        assertThat(admin.deleteTopic("steps")).isTrue();
        assertThat(admin.deleteTopic("steps")).isFalse();
        assertThat(admin.describeTopic("steps")).isEmpty();
        assertRejected(Code.TOPIC_NOT_FOUND, "no topic steps", () -> admin.alterTopic("steps", options));
    }

    @Test
    void topicInAnotherBrokerGroupIsNotCreatedAgain() {
        String other = TopicPlacementPolicy.rankGroups("placed", BOTH_GROUPS, group -> group)
                .get(1);
        admin.inBrokerGroups(other).createTopic("placed");

        assertThat(admin.createTopic("placed")).isFalse();

        assertThat(admin.describeTopic("placed").orElseThrow().brokerGroups()).containsExactly(other);
    }

    @Test
    void furtherCopyWithOtherSettingsIsRejected() {
        TopicOptions nineDays = new TopicOptions().retention(Duration.ofDays(9));
        admin.inBrokerGroups("g1").createTopic("copied", nineDays);

        assertRejected(
                Code.BAD_REQUEST,
                "exists in another broker group with other settings",
                () -> admin.inBrokerGroups("g2")
                        .createTopic("copied", new TopicOptions().retention(Duration.ofDays(1))));

        assertThat(admin.inBrokerGroups("g2").createTopic("copied", nineDays)).isTrue();
    }

    @Test
    void topicThatIsBeingImportedGetsNoFurtherCopy() {
        admin.inBrokerGroups("g1").createTopic("imported", new TopicOptions().queues(2));
        try (var operator = Run.connectionOptions("-e " + ports.namesrvAt(0), "--secret-file=" + secret)
                .openAdminClient()) {
            Imports.begin(operator, "imported", "g1");
        }

        assertRejected(
                Code.BAD_REQUEST,
                "is being copied from RocketMQ",
                () -> admin.inBrokerGroups("g2").createTopic("imported"));

        admin.deleteTopic("imported");
    }

    @Test
    void topicDescriptionSumsBothBrokerGroups() {
        createInBothGroups("wide", 2);

        admin.alterTopic("wide", new TopicOptions().queues(5));

        TopicDescription wide = admin.describeTopic("wide").orElseThrow();
        assertThat(wide.brokerGroups()).isEqualTo(BOTH_GROUPS);
        assertThat(wide.queues()).isEqualTo(5);
        assertThat(wide.messages()).isEqualTo(4);
        assertThat(admin.topics()).containsOnlyOnce(wide);
        assertRejected(Code.BAD_REQUEST, "has 5 queues", () -> admin.alterTopic("wide", new TopicOptions().queues(4)));
        assertRejected(
                Code.BAD_REQUEST,
                "must be hosted on one broker group",
                () -> admin.alterTopic("wide", new TopicOptions().type(FIFO)));
        admin.deleteTopic("wide");
        assertThat(admin.topics()).extracting(TopicDescription::name).doesNotContain("wide");
    }

    @Test
    void invalidRequestsAreRejectedWithTheirReasons() {
        assertRejected(Code.ILLEGAL_TOPIC, "a:b", () -> admin.createTopic("a:b"));
        assertRejected(
                Code.BAD_REQUEST,
                "creating topic brief",
                () -> admin.createTopic("brief", new TopicOptions().retention(Duration.ofNanos(1))));
        assertRejected(
                Code.BAD_REQUEST, "1 to 1000", () -> admin.createGroup("eager", new GroupOptions().attempts(1001)));
        assertRejected(
                Code.NOT_FOUND,
                "there are: g1, g2",
                () -> admin.inBrokerGroups("g9").topics());
        assertRejected(
                Code.CONSUMER_GROUP_NOT_FOUND, "typo", () -> admin.alterGroup("typo", new GroupOptions().resume()));
        assertRejected(Code.CONSUMER_GROUP_NOT_FOUND, "typo", () -> admin.redrive("typo"));
        assertRejected(Code.CONSUMER_GROUP_NOT_FOUND, "typo", () -> admin.deadLetters("typo", 1));
        assertRejected(Code.TOPIC_NOT_FOUND, "nowhere", () -> admin.seekToEnd("typo", "nowhere"));
    }

    @Test
    void allBrokerGroupsHaveTheSettingsOfAConsumerGroup() {
        Duration second = Duration.ofSeconds(1);
        GroupOptions options = new GroupOptions().attempts(5).delays(second).ifAllFail(GroupOptions.IfAllFail.WAIT);
        assertThat(admin.inBrokerGroups("g2").createGroup("tuned", options)).isTrue();
        assertThat(admin.createGroup("tuned", new GroupOptions())).isFalse();

        admin.alterGroup(
                "tuned",
                new GroupOptions()
                        .ackTimeout(Duration.ofMinutes(5))
                        .startsAtEnd(true)
                        .pause(Duration.ofHours(1), "moving"));

        for (String group : BOTH_GROUPS) {
            GroupDescription.Settings settings = admin.inBrokerGroups(group)
                    .describeGroup("tuned")
                    .orElseThrow()
                    .settings();
            assertThat(settings.startsAtEnd()).isTrue();
            assertThat(settings.attempts()).isEqualTo(5);
            assertThat(settings.ackTimeout()).isEqualTo(Duration.ofMinutes(5)).isEqualTo(settings.fifoAckTimeout());
            assertThat(settings.waitsIfAllFail()).isTrue();
            assertThat(settings.pauseReason()).isEqualTo("moving");
            assertThat(settings.pausedUntil().orElseThrow()).isAfter(Instant.now());
        }
        admin.alterGroup(
                "tuned",
                new GroupOptions().resume().ackTimeout(Duration.ZERO).ifAllFail(GroupOptions.IfAllFail.DEFAULT));
        assertThat(admin.inBrokerGroups("g2")
                        .describeGroup("tuned")
                        .orElseThrow()
                        .settings())
                .isEqualTo(new GroupDescription.Settings(
                        5,
                        List.of(second),
                        true,
                        Duration.ofDays(1),
                        false,
                        Optional.empty(),
                        "",
                        Duration.ofMinutes(15),
                        Duration.ofHours(3)));
        assertThat(admin.deleteGroup("tuned")).isTrue();
        assertThat(admin.describeGroup("tuned")).isEmpty();
        assertThat(admin.deleteGroup("tuned")).isFalse();
    }

    @Test
    void seekAppliesToAllBrokerGroupsAndLagIsSummed() {
        List<QueueRef> queues = createInBothGroups("events", 3);
        admin.inBrokerGroups("g1").createGroup("audit", new GroupOptions());

        assertThat(admin.seekToEnd("audit", "events")).isEqualTo(new Sought(0, 6));
        assertThat(admin.seek("audit", queues.get(1), 1)).isEqualTo(new Sought(2, 0));
        assertThat(admin.describeGroup("audit").orElseThrow().queues())
                .containsExactly(
                        new GroupDescription.Progress(queues.get(0), 3, 3, 0, 0),
                        new GroupDescription.Progress(queues.get(1), 1, 3, 2, 0));
        assertThat(admin.seekToBeginning("audit", "events")).isEqualTo(new Sought(4, 0));

        assertThat(admin.groups())
                .filteredOn(group -> group.name().equals("audit"))
                .singleElement()
                .satisfies(audit -> {
                    assertThat(audit.lagByTopic()).isEqualTo(Map.of("events", 6L));
                    assertThat(audit.oldestUnread()).isPresent();
                });
        assertThat(admin.seekToTime("audit", "events", Instant.now().plusSeconds(3600)))
                .isEqualTo(new Sought(0, 6));
    }

    @Test
    void deadLettersAreListedUntilRedriven() {
        createInBothGroups("parcels", 2);
        admin.createGroup("packing", new GroupOptions().attempts(1).delays(Duration.ofMillis(1)));
        assertThat(admin.deadLetters("packing", 10)).isEmpty();
        PushConsumer failing = pushConsumer(client, "packing", "parcels", message -> ConsumeResult.FAILURE);
        await().until(() -> admin.deadLetters("packing", 10).size() == 4);
        assertRejected(Code.PRECONDITION_FAILED, "has connected consumers", () -> admin.deleteGroup("packing"));
        failing.close();

        assertThat(admin.deadLetters("packing", 3)).hasSize(3);
        assertThat(admin.deadLetters("packing", Filter.tags("g2"), 10))
                .hasSize(2)
                .allSatisfy(deadLetter -> {
                    assertThat(deadLetter.topic()).isEqualTo("%DLQ%packing");
                    assertThat(deadLetter.queue().group()).isEqualTo("g2");
                    assertThat(deadLetter.properties()).containsEntry("DLQ_ORIGIN_TOPIC", "parcels");
                });
        assertThat(admin.redriveToGroup("packing", Filter.sql("DLQ_ORIGIN_OFFSET = '0'")))
                .isEqualTo(2);
        assertThat(bodies(admin.deadLetters("packing", 10))).containsExactlyInAnyOrder("g1-1", "g2-1");
        assertThat(admin.redrive("packing")).isEqualTo(2);
        assertThat(admin.redrive("packing")).isZero();
        assertThat(admin.describeTopic("parcels").orElseThrow().messages()).isEqualTo(8);
        assertThat(admin.groups())
                .extracting(GroupLag::name)
                .contains("packing")
                .noneMatch(name -> name.contains("%"));
    }

    @Test
    void userAccessIsLimitedToItsPermissions() throws Exception {
        admin.createTopic("not-yours");
        runOk("user create clerk --secret-from", secret.toString());
        runOk("acl grant clerk manage topic:clerk-*");

        try (ArgosyClient clerk = clientAs("clerk");
                ArgosyClient anonymous = anonymousClient().build()) {
            await().ignoreExceptions().until(() -> clerk.admin().createTopic("clerk-a"));

            assertThat(clerk.admin().topics())
                    .extracting(TopicDescription::name)
                    .containsExactly("clerk-a");
            assertRejected(
                    Code.FORBIDDEN, "topic:not-yours", () -> clerk.admin().deleteTopic("not-yours"));
            assertRejected(
                    Code.UNAUTHORIZED, "require a user", () -> anonymous.admin().topics());
        }
        assertThat(admin.describeTopic("not-yours")).isPresent();
    }

    @Test
    void closedClientRejectsRequests() throws Exception {
        ArgosyClient other = clientAs("root");
        other.close();

        assertThatThrownBy(() -> other.admin().topics()).isInstanceOf(ArgosyException.Closed.class);
    }

    /** The drain spreads the topics of the other tests, so it follows them. */
    @Test
    @Order(Integer.MAX_VALUE - 1)
    void drainingBrokerGroupGetsNoNewTopic() {
        runOk("broker-group drain g1 --yes");
        try {
            assertRejected(
                    Code.BAD_REQUEST,
                    "is being drained",
                    () -> admin.inBrokerGroups("g1").createTopic("late"));

            admin.inBrokerGroups("g1", "g2").createTopic("late");

            assertThat(admin.describeTopic("late").orElseThrow().brokerGroups()).containsExactly("g2");
        } finally {
            runOk("broker-group undrain g1");
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void brokerGroupOutageAllowsSettingChangesButNoDeletion() {
        createInBothGroups("split", 0);
        requireNonNull(brokers.remove("g2")).close();
        ArgosyAdmin hasty = admin.withTimeout(Duration.ofMillis(500));

        // On a slow machine g1 may be late as well.
        await().untilAsserted(() -> assertThatThrownBy(() -> hasty.deleteTopic("split"))
                .isInstanceOf(ArgosyException.class)
                .hasMessageContaining("broker group g2"));

        // The name server may still list g2 as connected.
        await().untilAsserted(() -> assertThatNoException()
                .isThrownBy(() -> hasty.inBrokerGroups("g1").createTopic("selected")));
        assertThat(admin.inBrokerGroups("g1").describeTopic("selected")).isPresent();

        await().until(() -> client.describeCluster().groups().stream()
                .filter(group -> group.name().equals("g2"))
                .flatMap(group -> group.replicas().stream())
                .noneMatch(ClusterDescription.Replica::connected));

        admin.alterTopic("split", new TopicOptions().retention(Duration.ofHours(2)));
        assertThat(admin.createGroup("meanwhile", new GroupOptions().attempts(3)))
                .isTrue();
        String forTheDead = IntStream.range(0, 100)
                .mapToObj(i -> "new-" + i)
                .filter(name -> TopicPlacementPolicy.rankGroups(name, BOTH_GROUPS, group -> group)
                        .get(0)
                        .equals("g2"))
                .findFirst()
                .orElseThrow();
        assertThat(admin.createTopic(forTheDead)).isTrue();

        ArgosyAdmin living = admin.inBrokerGroups("g1");
        assertThat(living.describeTopic("split").orElseThrow().retention()).isEqualTo(Duration.ofHours(2));
        assertThat(living.describeTopic(forTheDead)).isPresent();
        for (ThrowingCallable needsAll : List.<ThrowingCallable>of(
                () -> admin.createTopic("ordered", new TopicOptions().type(FIFO)),
                () -> admin.alterTopic("split", new TopicOptions().queues(9)),
                admin::topics,
                admin::groups,
                () -> admin.describeTopic("split"),
                () -> admin.deadLetters("meanwhile", 1),
                () -> admin.alterGroup("elsewhere", new GroupOptions().resume()))) {
            assertThatThrownBy(needsAll)
                    .isInstanceOf(ArgosyException.NotReachable.class)
                    .hasMessageContaining("broker group g2 is down");
        }
    }
}
