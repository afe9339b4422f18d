package io.argosy.broker;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static io.argosy.broker.GoldenWriter.LONG_RETENTION;
import static io.argosy.broker.TestProtos.grant;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.Transaction;
import io.argosy.client.TransactionDecision;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Something of each feature that came with levels 2 to 7, for {@link GoldenWriter}. */
final class GoldenFeatures {

    /** A user that may do everything, and its secret. */
    static final String USER = "captain";

    static final String SECRET = "a golden secret";

    private final GoldenWriter writer;
    private final LocalCluster cluster;

    GoldenFeatures(GoldenWriter writer, LocalCluster cluster) {
        this.writer = writer;
        this.cluster = cluster;
    }

    void writeSampleData(boolean withSearchFiles) throws Exception {
        writer.commit(new RaiseFeatureLevel(GoldenWriter.now(), Feature.LEVEL_SUPPORTED));
        // A forced recovery stores its index for Kafka transactions only if a transactional ID exists.
        var forgotten = new TransactionCommand.Claim("forgotten", -1, (short) -1);
        writer.commit(TransactionCommand.init(GoldenWriter.now(), forgotten, 2100, 60_000, 0));
        writer.commit(new MarkRestored(GoldenWriter.now(), 0, Optional.empty(), true));
        writer.commit(
                new CreateTopic(GoldenWriter.now(), "steps", 2, LONG_RETENTION, FullLogPolicy.REFUSE, TopicType.FIFO));
        for (String topic : List.of("reminders", "payments", "receipts", "ledger", "broken")) {
            writer.commit(new CreateTopic(GoldenWriter.now(), topic, 1, LONG_RETENTION));
        }
        writer.commit(new ConfigureTopic(
                GoldenWriter.now(), "bills", retentionSettings(Optional.of(FullLogPolicy.REFUSE), Optional.empty())));
        writer.commit(new ConfigureConsumerGroup(
                GoldenWriter.now(),
                "strict",
                new ConsumerGroupSettings(
                        Optional.of(2),
                        Optional.of(List.of(Duration.ofMillis(10))),
                        Optional.of(ConsumerGroupSettings.StartPosition.EARLIEST),
                        Optional.empty())));
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer()
                        .transactionChecker(message -> TransactionDecision.UNKNOWN)
                        .build()) {
            send(producer);
            consumeFifoMessages(client);
            sendAtomically(client, producer);
            createDeadLetter(client, producer);
            applyAdminChanges();
            seekForwardDuringFifoConsumption(client);
            storeFilterOfOfflineConsumer(client);
            if (withSearchFiles) {
                sendLargeMessages(producer);
            }
        }
    }

    /** Of operators; some are refused. All are noted. */
    private void applyAdminChanges() throws Exception {
        ConfigureGroupRequest create = ConfigureGroupRequest.newBuilder()
                .setName("collectors")
                .setCreate(true)
                .setKeepFiltersMillis(Duration.ofDays(7).toMillis())
                .build();
        for (AdminCode expected : List.of(AdminCode.ADMIN_CODE_OK, AdminCode.ADMIN_CODE_ALREADY_EXISTS)) {
            assertStatus(admin().configureGroup(create).getStatus(), expected);
        }
    }

    private AdminGrpc.AdminBlockingStub admin() throws Exception {
        return cluster.admin(cluster.awaitLeader());
    }

    private static void assertStatus(AdminStatus status, AdminCode expected) {
        if (status.getCode() != expected) {
            throw new IllegalStateException(status.toString());
        }
    }

    /** While a consumer works on messages in order. */
    private void seekForwardDuringFifoConsumption(ArgosyClient client) throws Exception {
        try (SimpleConsumer runners =
                client.simpleConsumer("runners").subscribe("steps").build()) {
            receive(runners, 2);
            var request = SeekGroupRequest.newBuilder()
                    .setGroup("runners")
                    .setTopic("steps")
                    .setEarliest(false)
                    .build();
            assertStatus(admin().seekGroup(request).getStatus(), AdminCode.ADMIN_CODE_OK);
        }
    }

    /** The consumer's filter stays in effect after it has left. */
    private void storeFilterOfOfflineConsumer(ArgosyClient client) {
        try (SimpleConsumer collectors = client.simpleConsumer("collectors")
                .subscribe("bills", Filter.tags("tag1"))
                .build()) {
            collectors.ack(receive(collectors, 1).get(0));
        }
        // DescribeGroup would list the filter only two minutes after its consumer has closed.
        await().until(() -> {
            var state = cluster.broker(cluster.awaitLeader()).leader().state();
            int topicId = state.topics().topic("bills").orElseThrow().topicId();
            return !state.consumerGroups()
                    .retainedFilters("collectors", topicId)
                    .isEmpty();
        });
    }

    /** Makes each replica write a search index file. */
    private void sendLargeMessages(Producer producer) {
        for (int i = 0; i < 3; i++) {
            producer.send(Message.builder(
                            "ledger", ("page " + i + " ").repeat(400_000).getBytes(UTF_8))
                    .keys("page" + i)
                    .build());
        }
        await().until(() -> List.of(1, 2, 3).stream().allMatch(id -> writer.hasSearchIndexFile(id)));
    }

    /** Afterwards, clients must sign their requests, and permissions and quotas apply. */
    void enableAccessControl() throws Exception {
        SecureRandom random = new SecureRandom();
        UserSecretCipher cipher = UserSecretCipher.withRandomKey(random);
        ClusterSettings settings = ClusterSettings.newBuilder()
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .addAllLockedKeys(cipher.wrapKey(ClusterSecret.load(cluster.secretFile), random))
                .addUsers(User.newBuilder()
                        .setName(USER)
                        .setSuperuser(true)
                        .addSecrets(cipher.encrypt(SECRET.getBytes(UTF_8), random)))
                .addUsers(User.newBuilder()
                        .setName("purser")
                        .setMessagesIn(1000)
                        .setBytesIn(1 << 20)
                        .setMessagesOut(2000)
                        .setBytesOut(2 << 20)
                        .setConnections(10)
                        .setTopics(5)
                        .setGroups(6)
                        .setQueues(70)
                        .setRemotingAdminDisabled(true)
                        .addSecrets(cipher.encrypt("another one".getBytes(UTF_8), random)))
                .addUsers(User.newBuilder()
                        .setName("stowaway")
                        .setDisabled(true)
                        .addLoginRules(GoldenLevel22Features.LOGIN_RULE))
                .addUsers(GoldenLevel23Features.KAFKA_USER)
                .addAllGrants(GoldenLevel23Features.KAFKA_GRANTS)
                .addTokenIssuers(GoldenLevel22Features.ISSUER)
                .addTokenIssuers(GoldenLevel23Features.ISSUER)
                .addGrants(grant("purser", GrantedAction.GRANTED_ACTION_PUBLISH, "topic:bills"))
                .addGrants(grant("purser", GrantedAction.GRANTED_ACTION_SUBSCRIBE, "group:pay*"))
                .addGrants(grant("*", GrantedAction.GRANTED_ACTION_DESCRIBE, "cluster"))
                .setDelayLevels(GoldenLevel22Features.DELAY_LEVELS)
                .addNamespaces("harbour")
                .putNamespaceReserves("harbour", GoldenLevel16Features.RESERVE_BYTES)
                .putNamespaceStorageLimits("harbour", GoldenLevel21Features.STORAGE_LIMIT_BYTES)
                .build();
        SettingsStamp stamp = SettingsStamp.newBuilder()
                .setClusterId(ByteString.copyFrom(new byte[16]))
                .setEra(1)
                .setHome("g1")
                .setVersion(1)
                .build();
        var table = SettingsTable.newBuilder().setStamp(stamp).setContent(settings.toByteString());
        var request = ReplaceSettingsRequest.newBuilder().setTable(table).setChanged(0);
        assertStatus(admin().replaceSettings(request.build()).getStatus(), AdminCode.ADMIN_CODE_OK);
    }

    /** Returns a client that logs in as {@link #USER}. */
    static ArgosyClient superuserClient(LocalCluster cluster) {
        return cluster.clientBuilder().accessKey(USER, SECRET).tlsInsecure().build();
    }

    private static Message message(String topic, String body) {
        return Message.of(topic, body.getBytes(UTF_8));
    }

    private static void send(Producer producer) {
        for (int i = 0; i < 12; i++) {
            producer.send(Message.builder("steps", ("step " + i).getBytes(UTF_8))
                    .messageGroup("walk " + i % 3)
                    .build());
        }
        for (Duration delay : List.of(Duration.ofMillis(200), Duration.ofDays(1))) {
            producer.send(Message.builder("reminders", ("after " + delay).getBytes(UTF_8))
                    .deliverAfter(delay)
                    .build());
        }
        Transaction paid = producer.sendInTransaction(message("payments", "paid"));
        Transaction dropped = producer.sendInTransaction(message("payments", "dropped"));
        producer.sendInTransaction(message("payments", "open"));
        paid.commit();
        dropped.rollback();
    }

    /** One step is done, the next one of its message group is in work, and one was given back. */
    private static void consumeFifoMessages(ArgosyClient client) {
        try (SimpleConsumer walkers =
                client.simpleConsumer("walkers").subscribe("steps").build()) {
            List<ReceivedMessage> first = receive(walkers, 3);
            walkers.ack(first.get(0));
            walkers.changeInvisible(first.get(1), Duration.ofMillis(10));
            receive(walkers, 1);
        }
    }

    static List<ReceivedMessage> receive(SimpleConsumer consumer, int count) {
        List<ReceivedMessage> received = new ArrayList<>();
        await().until(() -> {
            received.addAll(consumer.receive(count, Duration.ofHours(1)));
            return received.size() >= count;
        });
        return received;
    }

    private static void sendAtomically(ArgosyClient client, Producer producer) {
        try (SimpleConsumer cashiers =
                client.simpleConsumer("cashiers").subscribe("payments").build()) {
            producer.atomicSend()
                    .add(message("receipts", "a receipt"))
                    .add(message("ledger", "an entry"))
                    .acknowledge("cashiers", receive(cashiers, 1).get(0))
                    .send();
        }
    }

    private void createDeadLetter(ArgosyClient client, Producer producer) throws Exception {
        producer.send(message("broken", "cannot be read"));
        try (SimpleConsumer strict =
                        client.simpleConsumer("strict").subscribe("broken").build();
                SimpleConsumer deadLetters = client.simpleConsumer("menders")
                        .subscribe("%DLQ%strict")
                        .build()) {
            strict.changeInvisible(receive(strict, 1).get(0), Duration.ofMillis(10));
            strict.changeInvisible(receive(strict, 1).get(0), Duration.ofMillis(10));
            receive(deadLetters, 1);
        }
        writer.commit(new ConfigureTopic(
                GoldenWriter.now(), "%DLQ%strict", retentionSettings(Optional.empty(), Optional.of(LONG_RETENTION))));
    }
}
