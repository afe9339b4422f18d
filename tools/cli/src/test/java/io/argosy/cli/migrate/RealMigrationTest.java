package io.argosy.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.AdminClient;
import io.argosy.cli.backup.Site;
import io.argosy.cli.migrate.source.ClientProgram;
import io.argosy.cli.migrate.source.NetworkNamespace;
import io.argosy.cli.migrate.source.RealRocketMq;
import io.argosy.cli.migrate.source.RealRocketMq.Layout;
import io.argosy.cli.migrate.source.RealRocketMq.Mode;
import io.argosy.cli.migrate.source.RealRocketMq.Version;
import io.argosy.cli.migrate.source.RocketMqCluster;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.embedded.topology.Topology;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Migrates real RocketMQ clusters under the load of RocketMQ's own client. */
@LongRun
@ExtendWith(NetworkNamespace.class)
final class RealMigrationTest {

    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";
    private static final int QUEUES_PER_BROKER = 3;
    private static final String PRODUCER = "produce " + TOPIC + " keys=16 pause=10 ";

    private enum Victim {
        FOLLOWER,
        ARGOSY_LEADER,
        ROCKETMQ_LEADER
    }

    /** A message as a client has reported it. */
    private record Seen(String body, String id, String brokerGroup, int queueId, long offset) {

        /** The brokers broker-a and broker-b become g1 and g2, which have spare names such as g1/2. */
        static Seen of(List<String> line) {
            String broker = line.get(2);
            String group = broker.startsWith("broker-") ? "g" + (broker.charAt(7) - 'a' + 1) : broker.substring(0, 2);
            return new Seen(
                    line.get(0), line.get(1), group, Integer.parseInt(line.get(3)), Long.parseLong(line.get(4)));
        }

        static List<Seen> in(ClientProgram program, String event) {
            return program.lines(event).stream().map(Seen::of).toList();
        }

        String key() {
            return body.split("-", -1)[1];
        }

        String queue() {
            return brokerGroup + "/" + queueId;
        }
    }

    /** With the two kills of the cut-over, these are 20. Six DLedger replicas keep two cores busy even when idle. */
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void twoDledgerGroupsAreMigratedThroughTwentyKills(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        List<Victim> victims = new ArrayList<>();
        for (int round = 0; round < 4; round++) {
            victims.addAll(List.of(Victim.FOLLOWER, Victim.ARGOSY_LEADER, Victim.ROCKETMQ_LEADER, Victim.FOLLOWER));
        }
        victims.addAll(List.of(Victim.ARGOSY_LEADER, Victim.ARGOSY_LEADER));
        int replicas = Runtime.getRuntime().availableProcessors() >= 4 ? 3 : 1;
        migrate(directory, Layout.of(Version.V5, Mode.DLEDGER, 2, replicas), Topology.ofReplicas(3, 3), victims);
    }

    @Test
    void dledgerGroupOfThreeIsMigratedThroughChangesOfItsMaster(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        migrate(
                directory,
                Layout.of(Version.V5, Mode.DLEDGER, 1, 3),
                Topology.ofReplicas(1),
                List.of(Victim.ROCKETMQ_LEADER, Victim.FOLLOWER, Victim.ROCKETMQ_LEADER));
    }

    @Test
    void rocketMq4WithASlaveIsMigrated(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        migrate(
                directory,
                Layout.of(Version.V4, Mode.MASTER_SLAVE, 1, 2),
                Topology.ofReplicas(3),
                List.of(Victim.FOLLOWER, Victim.ARGOSY_LEADER));
    }

    @Test
    void rocketMq5InControllerModeIsMigrated(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        migrate(
                directory,
                Layout.of(Version.V5, Mode.CONTROLLER, 1, 2),
                Topology.ofReplicas(3),
                List.of(Victim.FOLLOWER, Victim.ARGOSY_LEADER));
    }

    private static void migrate(Path directory, Layout layout, Topology topology, List<Victim> victims)
            throws Exception {
        try (var rocketMq = RealRocketMq.start(directory.resolve("rocketmq"), layout);
                var site = new Site(directory, "argosy", topology).createGroups()) {
            var tool = new MigrationTool(site, directory);
            rocketMq.createTopic(TOPIC, QUEUES_PER_BROKER);
            // Otherwise RocketMQ itself would move keys while a broker has no master.
            rocketMq.setProducerOrder(
                    TOPIC,
                    rocketMq.brokers().stream()
                            .map(name -> name + ":" + QUEUES_PER_BROKER)
                            .collect(Collectors.joining(";")));
            ClientProgram producer = rocketMq.client(RealRocketMq.NAME_SERVER, PRODUCER + "prefix=old");
            ClientProgram consumer =
                    rocketMq.client(RealRocketMq.NAME_SERVER, "consume " + TOPIC + " " + GROUP + " orderly=true");
            ClientProgram follower = followThroughKills(rocketMq, site, tool, victims);

            awaitMore(consumer, "received");
            stopOnceCommitted(rocketMq, consumer);
            awaitMore(producer, "sent");
            Map<String, Long> committed = committedOffsets(rocketMq);
            cutOverThroughKills(tool);
            follower.awaitExit();
            producer.stop();

            ClientProgram newProducer = rocketMq.client(site.endpoints(), PRODUCER + "prefix=new count=64")
                    .awaitExit();
            List<Seen> acknowledged = new ArrayList<>(Seen.in(producer, "sent"));
            acknowledged.addAll(Seen.in(newProducer, "sent"));
            List<Seen> stored = readAll(site, topology);
            assertThat(Seen.in(newProducer, "sent")).hasSize(64);
            assertStoredOnceAndInOrder(acknowledged, stored);

            List<Seen> unread = stored.stream()
                    .filter(message -> message.offset >= committed.getOrDefault(message.queue(), 0L))
                    .toList();
            ClientProgram newConsumer =
                    rocketMq.client(site.endpoints(), "consume " + TOPIC + " " + GROUP + " orderly=true");
            await().atMost(MigrationTool.WAIT)
                    .until(() -> newConsumer.lines("received").size() >= unread.size());
            assertThat(Seen.in(newConsumer.stop(), "received")).containsExactlyInAnyOrderElementsOf(unread);
            Set<Seen> received = new HashSet<>(Seen.in(consumer, "received"));
            assertThat(unread)
                    .hasSizeLessThan(stored.size())
                    .hasSizeGreaterThan(64)
                    .noneMatch(received::contains);
            received.addAll(unread);
            assertThat(received).isEqualTo(Set.copyOf(stored));
            assertThat(tool.run("verify")).contains("found 0 problems");
            System.out.println(
                    acknowledged.size() + " acknowledged sends, " + unread.size() + " unread at the cut-over");
        }
    }

    private static ClientProgram followThroughKills(
            RealRocketMq rocketMq, Site site, MigrationTool tool, List<Victim> victims) throws IOException {
        String follow = "follow --from " + RealRocketMq.NAME_SERVER + " --map broker-a=g1"
                + (rocketMq.brokers().size() > 1 ? " --map broker-b=g2" : "");
        ClientProgram follower = tool.start(follow);
        MigrationTool.awaitOutput(follower, "copied and verified");
        Map<Victim, Integer> kills = new HashMap<>();
        for (Victim victim : victims) {
            int broker =
                    kills.merge(victim, 1, Integer::sum) % rocketMq.brokers().size();
            awaitCopying(site, follower);
            switch (victim) {
                case FOLLOWER -> {
                    MigrationTool.kill(follower);
                    follower = tool.start(follow);
                }
                case ARGOSY_LEADER -> {
                    String group = "g" + (broker + 1);
                    var leader = new Site.Id(group, site.runner().leader(group));
                    site.stop(leader);
                    site.start(leader);
                    site.awaitReady();
                }
                case ROCKETMQ_LEADER -> {
                    RealRocketMq.Replica master =
                            rocketMq.master(rocketMq.brokers().get(broker));
                    master.kill();
                    master.start();
                    rocketMq.awaitReplicas();
                }
            }
            System.out.println("killed " + victim);
        }
        awaitCopying(site, follower);
        return follower;
    }

    /** Waits until every broker group has got further messages. */
    private static void awaitCopying(Site site, ClientProgram follower) {
        try (AdminClient admin = site.openAdminClient()) {
            var target = new TargetCluster(admin);
            for (TargetTopic before : target.describe(List.of(TOPIC))) {
                await().atMost(MigrationTool.WAIT)
                        .untilAsserted(() -> assertThat(target.find(before.brokerGroup(), TOPIC)
                                        .orElseThrow()
                                        .state()
                                        .getEndOffsetsList())
                                .as(follower.output())
                                .isNotEqualTo(before.state().getEndOffsetsList()));
            }
        }
    }

    private static void awaitMore(ClientProgram program, String event) {
        int count = program.lines(event).size();
        await().atMost(MigrationTool.WAIT).until(() -> program.lines(event).size() > count + 50);
    }

    /**
     * A killed RocketMQ broker loses its latest offsets, so the consumer must first read those messages again. The commit at its shutdown
     * is not acknowledged, and can be lost too.
     */
    private static void stopOnceCommitted(RealRocketMq rocketMq, ClientProgram consumer)
            throws IOException, InterruptedException {
        awaitCommitOfReceived(rocketMq, consumer);
        consumer.pause();
        awaitCommitOfReceived(rocketMq, consumer);
        consumer.stop();
    }

    private static void awaitCommitOfReceived(RealRocketMq rocketMq, ClientProgram consumer) throws IOException {
        Map<String, Long> ends = Seen.in(consumer, "received").stream()
                .collect(Collectors.toMap(Seen::queue, message -> message.offset + 1, Math::max));
        await().atMost(MigrationTool.WAIT).untilAsserted(() -> {
            Map<String, Long> committed = committedOffsets(rocketMq);
            ends.forEach((queue, end) ->
                    assertThat(committed.getOrDefault(queue, 0L)).as(queue).isGreaterThanOrEqualTo(end));
        });
    }

    private static Map<String, Long> committedOffsets(RealRocketMq rocketMq) {
        Map<String, Long> offsets = new HashMap<>();
        try (SourceCluster source = RocketMqCluster.open(rocketMq.access())) {
            SourceOffsets.read(source, TOPIC::equals).of(GROUP).forEach((origin, offset) -> {
                var place = Seen.of(List.of(
                        "", "", origin.broker(), Integer.toString(origin.queue().id()), "0"));
                offsets.put(place.queue(), offset);
            });
        }
        return offsets;
    }

    private static void cutOverThroughKills(MigrationTool tool) throws Exception {
        String cutOver = "cut-over --yes " + TOPIC;
        for (String step : List.of("sealed " + TOPIC, "opened " + TOPIC)) {
            ClientProgram process = tool.start(cutOver);
            MigrationTool.awaitOutput(process, step);
            MigrationTool.kill(process);
        }
        assertThat(tool.run(cutOver)).contains("cut over " + TOPIC);
    }

    private static List<Seen> readAll(Site site, Topology topology) {
        List<Seen> stored = new ArrayList<>();
        for (String group : topology.groupNames()) {
            for (int queueId = 0; queueId < QUEUES_PER_BROKER; queueId++) {
                for (ReceivedMessage message : MigrationFixture.read(site, new QueueRef(TOPIC, group, queueId))) {
                    stored.add(new Seen(
                            new String(message.body(), UTF_8),
                            message.messageId(),
                            group,
                            queueId,
                            message.queueOffset()));
                }
            }
        }
        return stored;
    }

    /** A send that has failed may be stored too. */
    private static void assertStoredOnceAndInOrder(List<Seen> acknowledged, List<Seen> stored) {
        assertThat(stored).map(Seen::body).doesNotHaveDuplicates();
        Set<Seen> acknowledgedSet = Set.copyOf(acknowledged);
        Map<String, List<Seen>> storedByKey =
                stored.stream().filter(acknowledgedSet::contains).collect(Collectors.groupingBy(Seen::key));
        acknowledged.stream().collect(Collectors.groupingBy(Seen::key)).forEach((key, sent) -> {
            assertThat(storedByKey.get(key)).as("key %s", key).isEqualTo(sent);
            assertThat(sent).map(Seen::queue).containsOnly(sent.get(0).queue());
        });
    }

    /** The guide's commands, with a topic that has retries, dead letters and delayed messages. */
    @Test
    void rehearsalOfTheGuideWorks(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        Layout layout = Layout.of(Version.V5, Mode.DLEDGER, 1, 1).with("messageDelayLevel=1s 1s" + " 1h".repeat(16));
        try (var rocketMq = RealRocketMq.start(directory.resolve("rocketmq"), layout);
                var site = new Site(directory, "argosy", Topology.ofReplicas(1)).createGroups()) {
            rocketMq.createTopic(TOPIC, 2);
            ClientProgram consumer =
                    rocketMq.client(RealRocketMq.NAME_SERVER, "consume " + TOPIC + " " + GROUP + " fail=bad");
            for (String options :
                    List.of("prefix=good count=20", "prefix=bad count=2", "prefix=later count=3 DELAY=18")) {
                rocketMq.client(RealRocketMq.NAME_SERVER, "produce " + TOPIC + " " + options)
                        .awaitExit();
            }
            await().atMost(MigrationTool.WAIT)
                    .until(() -> consumer.lines("received").size() == 22);
            consumer.stop();
            rocketMq.client(RealRocketMq.NAME_SERVER, "produce " + TOPIC + " prefix=unread count=2")
                    .awaitExit();

            String script = "set -e; argosy() { \"${ARGOSY[@]}\" \"$@\"; }; ARGOSY=(\"$@\")\n" + rehearsalOfTheGuide();
            List<String> command = new ArrayList<>(List.of("bash", "-c", script, "bash"));
            command.addAll(MigrationTool.argosy());
            String output = new MigrationTool(site, directory)
                    .startProcess(command)
                    .awaitExit()
                    .output();

            System.out.println(output);
            assertThat(output)
                    .contains(
                            "cut over orders", "with 5 pending messages", "compared 24 messages, and found 0 problems");
            assertThat(site.run("timer list -o json", TOPIC).items()).hasSize(3);
            assertThat(site.run("timer list -o json", "%RETRY%" + GROUP).items())
                    .hasSize(2);

            returnAsInTheGuide(rocketMq);
            try (SourceCluster source = RocketMqCluster.open(rocketMq.access())) {
                assertThat(requireNonNull(source.brokers().get("broker-a"))
                                .topics()
                                .values())
                        .noneMatch(SourceTopic::isSealed);
            }
            assertThat(committedOffsets(rocketMq).values().stream()
                            .mapToLong(Long::longValue)
                            .sum())
                    .isEqualTo(24);
        }
    }

    private static void returnAsInTheGuide(RealRocketMq rocketMq) throws IOException, InterruptedException {
        for (String line : Files.readAllLines(Path.of("../../docs/guides/migrate-from-rocketmq.md"))) {
            if (line.startsWith("mqadmin ")) {
                System.out.println(rocketMq.mqadmin(line.substring("mqadmin ".length()))
                        .awaitExit()
                        .output());
            }
        }
    }

    private static String rehearsalOfTheGuide() throws IOException {
        Matcher block = Pattern.compile("(?s)## Rehearse.*?```sh\n(.*?)```")
                .matcher(Files.readString(Path.of("../../docs/guides/migrate-from-rocketmq.md")));
        assertThat(block.find()).isTrue();
        return block.group(1);
    }
}
