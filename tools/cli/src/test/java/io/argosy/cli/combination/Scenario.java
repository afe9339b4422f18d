package io.argosy.cli.combination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.argosy.admin.AdminClient;
import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.backup.Site;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.wire.testing.FakeIdentityProvider;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.IsolationLevel;
import org.jspecify.annotations.Nullable;

/** One run of a sequence: a new topic on a shared cluster, its clients, and its model. */
final class Scenario implements AutoCloseable {

    final Site site;
    final String topic;
    final String kafkaGroup;
    final String pullGroup;
    final List<String> initialQueueList;
    final Layout layout;
    final TopicModel model;

    /** A second, compacted topic with a partition on every broker group. Each transaction writes its ID to one of them. */
    final TopicModel journal;

    final Payments payments;
    final SpreadTopic spread;
    final Reminders reminders;
    final MigratedTopic migrated;
    final ScramUser scramUser;
    final ShareGroup shareGroup;
    final Offloads offloads;

    KafkaClients journalClients;
    KafkaClients kafka;

    ArgosyClient argosy;
    PullConsumer pullConsumer;

    /** A time between the previous operation and the current one, by the clock of the cluster. */
    long stepMillis;

    private final Map<String, RocketMqConnections> rocketMq = new TreeMap<>();
    private final Map<String, Integer> topicIds = new TreeMap<>();
    private AdminClient admin;
    private @Nullable FakeIdentityProvider provider;

    Scenario(Site site, Layout layout, String topic) throws IOException {
        this.layout = layout;
        this.model = new TopicModel(layout.partitions());
        this.journal = new TopicModel(
                IntStream.range(0, layout.brokerGroups.size()).boxed().toList());
        this.site = site;
        this.topic = topic;
        this.kafkaGroup = topic + "-kafka";
        this.pullGroup = topic + "-pull";
        this.payments = new Payments(this);
        this.spread = new SpreadTopic(this);
        this.reminders = new Reminders(this);
        this.migrated = new MigratedTopic(this);
        this.scramUser = new ScramUser(this);
        this.shareGroup = new ShareGroup(this);
        this.offloads = new Offloads(this);
        connect();
        try {
            createTopics();
            initialQueueList = queueList();
        } catch (IOException | RuntimeException | AssertionError e) {
            disconnect();
            throw e;
        }
    }

    private void createTopics() {
        var request = CreateTopicRequest.newBuilder()
                .setName(topic)
                .setQueueCount(model.queues.size())
                .setOrdered(true)
                .setRetentionMillis(TopicLimits.RETENTION_FOREVER.toMillis());
        createTopic(request, layout.hosts());
        for (String group : layout.hosts()) {
            topicIds.put(
                    group,
                    admin(
                                    group,
                                    stub -> stub.describeTopic(DescribeTopicRequest.newBuilder()
                                            .setName(topic)
                                            .build()))
                            .getTopic()
                            .getTopicId());
        }
        var compacted = CreateTopicRequest.newBuilder().setName(journalTopic()).setQueueCount(journal.queues.size());
        compacted.getCompactionBuilder().setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_COMPACT);
        createTopic(compacted, layout.brokerGroups);
        awaitRoute();
    }

    void createTopic(CreateTopicRequest.Builder request, List<String> groups) {
        if (layout.isMapped()) {
            request.addAllPartitionGroups(groups);
        }
        // The owner learns of a new broker group a moment after that broker group is ready.
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(failure -> failure.toString().contains("does not exist or is being drained"))
                .untilAsserted(() -> admin(groups.get(0), stub -> stub.createTopic(request.build())));
    }

    boolean isMapped() {
        return layout.isMapped();
    }

    private String journalTopic() {
        return topic + "-journal";
    }

    /** Returns the queues that a remoting producer hashes into. */
    List<String> queueList() throws IOException {
        return ProducerQueueList.queuesOf(
                ProducerQueueList.from(leader("g1").clientAddress().toString(), topic));
    }

    /** The RocketMQ connections go to the first replica, which forwards their requests while another one leads. */
    void connect() throws IOException {
        var address = site.broker(Site.firstGroupReplica(1)).clientAddress();
        kafka = new KafkaClients(address.toString(), topic, model.queues);
        journalClients = new KafkaClients(address.toString(), journalTopic(), journal.queues);
        for (String group : layout.hosts()) {
            connectRocketMq(group);
        }
        connectArgosyClient();
        admin = site.openAdminClient();
    }

    private void connectRocketMq(String group) throws IOException {
        int port = site.runner().clientAddress(group, 1).port();
        rocketMq.put(group, new RocketMqConnections(port, topic, layout.partitionsOf(group)));
    }

    /** Unlike the other clients, these connections do not survive a restart of their replica. */
    void reconnectRocketMq(String group) throws IOException {
        if (layout.hosts().contains(group)) {
            rocketMq(group).close();
            connectRocketMq(group);
        }
    }

    private void connectArgosyClient() {
        ArgosyClient.Builder builder = TestClusters.clientBuilder(site.endpoints());
        if (provider != null) {
            String token = provider.token(topic, site.clock().instant().plus(Duration.ofDays(3650)));
            builder.token(() -> token);
        }
        argosy = builder.build();
        pullConsumer = argosy.pullConsumer(topic + "-argosy").build();
    }

    /** From now on, the Argosy client logs in with a token whose key no broker knows yet. */
    String logInWithNewKey() throws IOException {
        if (provider == null) {
            provider = new FakeIdentityProvider();
            site.run("cluster oidc add --audience argosy", provider.url()).assertSucceeded();
            site.run("user create", topic, "--login=sub=" + topic).assertSucceeded();
        }
        provider.rotateKey();
        argosy.close();
        connectArgosyClient();
        return provider.url();
    }

    void disconnect() throws IOException {
        kafka.close();
        journalClients.close();
        for (RocketMqConnections connections : rocketMq.values()) {
            connections.close();
        }
        argosy.close();
        admin.close();
    }

    /** Separates the store times of two operations. */
    void beginStep() {
        stepMillis = site.clock().millis() + 500;
        site.advanceTime(Duration.ofSeconds(1));
    }

    void awaitRoute() {
        awaitRoute(topic, model.queues.size());
    }

    void awaitRoute(String name, int queueCount) {
        await().ignoreException(ArgosyException.Refused.class).until(() -> {
            try (ArgosyClient withoutCachedRoutes = site.client()) {
                return withoutCachedRoutes.queues(name).size() == queueCount;
            }
        });
    }

    boolean hasOpenTransaction() {
        return !kafka.transactions.isEmpty();
    }

    void recordEndOfTransaction(String id, boolean commits) {
        model.endTransaction(id, commits);
        journal.endTransaction(id, commits);
    }

    QueueRef queue(int queue) {
        return new QueueRef(topic, layout.groupOf(queue), layout.queueIdOf(queue));
    }

    int topicId(String group) {
        return Objects.requireNonNull(topicIds.get(group));
    }

    RocketMqConnections rocketMq(String group) {
        return Objects.requireNonNull(rocketMq.get(group));
    }

    RocketMqConnections rocketMqOf(int queue) {
        return rocketMq(layout.groupOf(queue));
    }

    Broker leader(String group) {
        return site.broker(leaderId(group));
    }

    Site.Id leaderId(String group) {
        return new Site.Id(group, site.runner().leader(group));
    }

    /** Waits until the routes of every broker group have all leaders. */
    void awaitLeadersKnown() {
        for (String witness : layout.brokerGroups) {
            String address = leader(witness).clientAddress().toString();
            await().pollDelay(Duration.ZERO)
                    .ignoreExceptionsInstanceOf(ArgosyException.class)
                    .untilAsserted(() -> {
                        try (ArgosyClient client = TestClusters.client(address)) {
                            assertThat(client.describeCluster().groups())
                                    .hasSameSizeAs(layout.brokerGroups)
                                    .allSatisfy(group -> assertThat(group.leaderId())
                                            .hasValue(leaderId(group.name()).replica()));
                        }
                    });
        }
    }

    /** Waits until all replicas of a broker group have applied an entry. */
    void awaitApplied(String group, long index) {
        await().pollDelay(Duration.ZERO)
                .until(() -> layout.replicasOf(group).stream()
                        .allMatch(
                                replica -> site.broker(replica).node().status().appliedIndex() >= index));
    }

    /** Returns one of the two followers of a replicated broker group. */
    Site.Id pickFollower(RandomGenerator random, String group) {
        return new Site.Id(group, (leaderId(group).replica() + random.nextInt(2)) % 3 + 1);
    }

    /** Sends an admin request, which must succeed, to the leader of a broker group. */
    <T extends Message> T admin(String group, Function<AdminGrpc.AdminBlockingStub, T> request) {
        return admin.withRetries(() -> admin.sendRequestTo(
                site.config(leaderId(group)).listen().admin().toString(), request));
    }

    <T extends Message> void adminOnHosts(Function<AdminGrpc.AdminBlockingStub, T> request) {
        layout.hosts().forEach(group -> admin(group, request));
    }

    /** Returns the number of messages that one broker group has deleted before the consumer group has read them. */
    long lossOf(String host, String consumerGroup) {
        return BrokerInternals.stateOf(leader(host))
                .consumerGroups()
                .group(consumerGroup)
                .orElseThrow()
                .queues()
                .stream()
                .mapToLong(queue -> queue.deletedUnreadCount())
                .sum();
    }

    /** Returns the value of the first metric whose name has this prefix. */
    static double metric(Broker broker, String prefix) throws IOException {
        try (var in =
                URI.create("http://" + broker.opsAddress() + "/metrics").toURL().openStream()) {
            String found = new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(prefix))
                    .findFirst()
                    .orElseThrow();
            return Double.parseDouble(found.substring(found.lastIndexOf(' ') + 1));
        }
    }

    boolean isBackupEnabled() {
        return leader("g1").backupState().mode().isArchiving();
    }

    void deletePermanently(String owner, String name) {
        admin(
                owner,
                stub -> stub.deleteTopic(DeleteTopicRequest.newBuilder()
                        .setName(name)
                        .setForGood(true)
                        .build()));
    }

    /** The idle time only shortens the last poll of a queue that ends with aborted records. */
    Run export(String... options) {
        return site.run(Run.concat(Run.splitArgs("consume --until-end --idle 20ms -o jsonl", topic), options));
    }

    /** Runs a step that blocks briefly, such as a poll, until the condition holds. */
    static void repeatUntil(BooleanSupplier isDone, Runnable step) {
        await().pollInSameThread().pollDelay(Duration.ZERO).until(() -> {
            if (!isDone.getAsBoolean()) {
                step.run();
            }
            return isDone.getAsBoolean();
        });
    }

    static <T> T pick(RandomGenerator random, Collection<T> choices) {
        return List.copyOf(choices).get(random.nextInt(choices.size()));
    }

    /** Returns an offset between the queue's start and the end of the isolation level, inclusive. */
    long pickOffset(RandomGenerator random, int queue, IsolationLevel isolation) {
        long start = model.startOffsets[queue];
        return start + (long) (random.nextDouble() * (model.end(queue, isolation) - start + 1));
    }

    /** Leaves the cluster as the next sequence expects it. */
    @Override
    public void close() throws IOException {
        try {
            kafka.transactions.values().forEach(KafkaProducer::abortTransaction);
            if (!model.isDeleted) {
                deletePermanently(layout.groupOf(0), topic);
            }
            deletePermanently(layout.coordinator(), journalTopic());
            payments.deleteTopics();
            spread.deleteTopics();
            reminders.deleteTopics();
            migrated.deleteTopic();
            scramUser.delete();
            shareGroup.deleteTopic();
            if (offloads.isOn()) {
                offloads.switchOff();
            }
            if (isBackupEnabled()) {
                var request = ChangeBackupRequest.newBuilder().setAction(ChangeBackupRequest.Action.DISABLE);
                layout.brokerGroups.forEach(group -> admin(group, stub -> stub.changeBackup(request.build())));
            }
            if (provider != null) {
                site.run("user delete --yes", topic).assertSucceeded();
                site.run("cluster oidc remove", provider.url()).assertSucceeded();
            }
        } finally {
            disconnect();
            if (provider != null) {
                provider.close();
            }
        }
    }
}
