package io.argosy.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.AdminClient;
import io.argosy.cli.backup.Site;
import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.embedded.topology.Topology;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Migrates from an {@link InMemoryRocketMq} with the brokers a and b to a cluster with the broker groups g1 and g2. */
abstract class MigrationFixture {

    private static final AtomicInteger NAME_COUNT = new AtomicInteger();

    @TempDir
    static Path directory;

    @SuppressWarnings("NullAway.Init") // Set before the tests.
    static Site site;

    @SuppressWarnings("NullAway.Init") // Set before the tests.
    private static AdminClient admin;

    final TargetCluster target = new TargetCluster(admin);
    final List<String> notes = new CopyOnWriteArrayList<>();

    InMemoryRocketMq source = new InMemoryRocketMq(site.clock(), "a", "b");
    String topic = "orders-" + NAME_COUNT.incrementAndGet();
    String group = topic + "-billing";
    BrokerMapping mapping = mappingOf("a=g1", "b=g2");
    SkipPolicy skips = new SkipPolicy();
    Set<String> ignoredBrokers = Set.of();

    @BeforeAll
    static void startCluster() throws Exception {
        site = new Site(directory, "argosy", Topology.ofReplicas(3, 1)).createGroups();
        admin = site.openAdminClient();
    }

    @AfterAll
    static void stopCluster() {
        admin.close();
        site.close();
    }

    static BrokerMapping mappingOf(String... rules) {
        return CommandLine.populateCommand(
                new BrokerMapping(),
                Stream.of(rules).map(rule -> "--map=" + rule).toArray(String[]::new));
    }

    static SkipPolicy skippingTo(Path file) {
        return CommandLine.populateCommand(new SkipPolicy(), "--skip", file.toString());
    }

    /** Continues with an empty RocketMQ cluster, and new names. */
    void startOver() {
        source = new InMemoryRocketMq(site.clock(), "a", "b");
        topic = "orders-" + NAME_COUNT.incrementAndGet();
        group = topic + "-billing";
    }

    InMemoryRocketMq.Broker a() {
        return source.broker("a");
    }

    InMemoryRocketMq.Broker b() {
        return source.broker("b");
    }

    /** Runs the action before the first request of that name. */
    void before(String request, Runnable action) {
        var isDone = new AtomicBoolean();
        source.beforeRequest = name -> {
            if (name.equals(request) && isDone.compareAndSet(false, true)) {
                action.run();
            }
        };
    }

    Migration migration() {
        return new Migration(source, target, new RateLimiter(0), skips, site.clock(), notes::add);
    }

    Follower follower(String... topics) {
        return new Follower(migration(), new CopyStarter(migration(), mapping, "127.0.0.1:1"), List.of(topics));
    }

    void follow() {
        follower().catchUp();
    }

    CutOver.Result cutOver(String... ignoredGroups) {
        return new CutOver(migration(), Duration.ofMillis(1), Duration.ZERO, ignoredBrokers)
                .run(List.of(topic), Set.of(ignoredGroups), plan -> notes.add(plan.describe()));
    }

    void abandon() {
        Rollback.cutOversToCancel(target.state(), List.of(topic)).forEach(new Rollback(migration())::cancel);
        Rollback.deleteCopies(target, List.of(topic));
    }

    Verification verify() {
        MigrationState state = target.state();
        return Verification.run(migration(), state, state.copiesOf(List.of(topic)));
    }

    TopicStatus status() {
        MigrationState state = target.state();
        return state.isSwitched(topic)
                ? TopicStatus.ofSwitched(state, state.requireCopyOf(topic))
                : TopicStatus.measure(migration(), state, List.of(topic), Duration.ZERO)
                        .get(0);
    }

    TargetTopic part(String brokerGroup) {
        return target.find(brokerGroup, topic).orElseThrow();
    }

    /** Reads a queue with the Java client. */
    List<ReceivedMessage> read(String name, String brokerGroup, int queueId) {
        return read(site, new QueueRef(name, brokerGroup, queueId));
    }

    static List<ReceivedMessage> read(Site cluster, QueueRef queue) {
        return read(cluster, queue, "reader-" + NAME_COUNT.incrementAndGet());
    }

    static List<ReceivedMessage> read(Site cluster, QueueRef queue, String consumerGroup) {
        List<ReceivedMessage> messages = new ArrayList<>();
        try (ArgosyClient client = cluster.client();
                PullConsumer consumer = client.pullConsumer(consumerGroup).build()) {
            long end = consumer.endOffset(queue);
            consumer.assign(queue, consumer.beginningOffset(queue));
            await().pollInSameThread().pollDelay(Duration.ZERO).until(() -> {
                boolean hasReceived;
                do {
                    hasReceived = messages.addAll(consumer.poll(Duration.ofMillis(20)));
                } while (hasReceived);
                return consumer.position(queue) >= end;
            });
        }
        return messages;
    }

    List<String> bodies(String name, String brokerGroup, int queueId) {
        return bodiesOf(read(name, brokerGroup, queueId));
    }

    static List<String> bodiesOf(List<ReceivedMessage> messages) {
        return messages.stream()
                .map(message -> new String(message.body(), UTF_8))
                .toList();
    }

    void awaitEndOffset(String name, String brokerGroup, int queueId, long offset) {
        await().untilAsserted(() -> assertThat(
                        target.find(brokerGroup, name).orElseThrow().state().getEndOffsets(queueId))
                .isEqualTo(offset));
    }
}
