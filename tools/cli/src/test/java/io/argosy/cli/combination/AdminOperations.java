package io.argosy.cli.combination;

import static io.argosy.broker.BrokerInternals.stateOf;
import static io.argosy.cli.combination.Scenario.pick;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CommandFailure;
import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.restore.RestoreApplier;
import io.argosy.broker.state.topic.TimestampTypes;
import io.argosy.cli.backup.Site;
import io.argosy.cli.combination.TopicModel.Entry;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.TransferLeadershipRequest;
import io.argosy.proto.v1.UndeleteRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.clients.admin.RecordsToDelete;

/**
 * The {@link Operation}s of operators, and the broker's background work. That work is started by settings and by advancing the
 * clock. The broker's state is read only to learn when it has finished.
 */
final class AdminOperations {

    private static final long NEVER_MILLIS = Duration.ofDays(3650).toMillis();

    private AdminOperations() {}

    static String truncate(Scenario scenario, RandomGenerator random) throws Exception {
        int queue = pick(random, scenario.model.entries).queue;
        long offset = scenario.pickOffset(random, queue, READ_UNCOMMITTED);
        scenario.kafka
                .admin
                .deleteRecords(Map.of(scenario.kafka.partition(queue), RecordsToDelete.beforeOffset(offset)))
                .all()
                .get();
        scenario.model.startOffsets[queue] = offset;
        return "before " + queue + "/" + offset;
    }

    /** Commits the command of a full storage, and checks the loss of the consumer groups that have an offset in the queue. */
    static String cutForSpace(Scenario scenario, RandomGenerator random) {
        TopicModel model = scenario.model;
        int queue = pick(random, model.entries).queue;
        String host = scenario.layout.groupOf(queue);
        Broker leader = scenario.leader(host);
        long start = model.startOffsets[queue];
        long offset = scenario.pickOffset(random, queue, READ_UNCOMMITTED);
        Map<String, Long> expectedLosses = new TreeMap<>();
        Map.of(scenario.kafkaGroup, model.kafkaOffsets, scenario.pullGroup, model.pullOffsets)
                .forEach((group, offsets) -> {
                    Long committed = offsets.get(queue);
                    if (committed != null) {
                        expectedLosses.put(
                                group, scenario.lossOf(host, group) + Math.max(0, offset - Math.max(start, committed)));
                    }
                });
        var offsets =
                List.of(new DeleteBefore.StartOffset(scenario.topicId(host), scenario.layout.queueIdOf(queue), offset));
        BrokerInternals.commit(leader, new DeleteBefore(scenario.stepMillis, offsets, DeleteBefore.Cause.SPACE));
        scenario.awaitApplied(host, leader.node().readIndex().join());
        expectedLosses.forEach((group, loss) ->
                assertThat(scenario.lossOf(host, group)).as("loss of %s", group).isEqualTo(loss));
        if (offset > start) {
            model.cut(queue, offset);
        }
        return "before " + queue + "/" + offset;
    }

    static String compact(Scenario scenario, RandomGenerator random) {
        boolean removesTombstones = random.nextBoolean() && !scenario.hasOpenTransaction();
        scenario.model.needsKeys = true;
        List<String> hosts = scenario.layout.hosts();
        if (hosts.stream()
                .anyMatch(host -> stateOf(scenario.leader(host))
                        .queues()
                        .isExpirySuspended(scenario.site.clock().millis()))) {
            scenario.site.advanceTime(RestoreApplier.EXPIRY_SUSPENSION);
        }
        setCompaction(scenario, 0, removesTombstones ? 0 : NEVER_MILLIS);
        hosts.forEach(host -> awaitCompaction(scenario, host, removesTombstones));
        setCompaction(scenario, NEVER_MILLIS, NEVER_MILLIS);
        for (String host : hosts) {
            runRetentionUntil(scenario, host, () -> true);
            // A follower serves pull consumers the replaced values until it has applied the pass.
            scenario.awaitApplied(
                    host, stateOf(scenario.leader(host)).history().manifest().lastCommandIndex());
        }
        return removesTombstones ? "and remove tombstones" : "";
    }

    private static void awaitCompaction(Scenario scenario, String host, boolean removesTombstones) {
        List<Integer> hosted = scenario.layout.partitionsOf(host);
        List<Entry> covered = scenario.model.compact(hosted, removesTombstones);
        int topicId = scenario.topicId(host);
        runRetentionUntil(scenario, host, () -> {
            var queues = stateOf(scenario.leader(host)).queues();
            var progress = queues.history().manifest().compactionOf(topicId);
            boolean awaitsTombstones = removesTombstones
                    && progress.tombstoneIndex() > 0
                    && hosted.stream()
                            .anyMatch(queue ->
                                    scenario.model.startOffsets[queue] < scenario.model.end(queue, READ_COMMITTED));
            return !awaitsTombstones
                    && covered.stream()
                            .allMatch(entry -> entry.offset
                                    < queues.firstOffsetFromLogIndex(
                                            topicId, hosted.indexOf(entry.queue), progress.cleanIndex() + 1));
        });
    }

    private static void setCompaction(Scenario scenario, long lagMillis, long deleteRetentionMillis) {
        var request = AlterTopicRequest.newBuilder().setName(scenario.topic).setAtOnce(true);
        request.getCompactionBuilder()
                .setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_COMPACT_DELETE)
                .setMinLagMillis(lagMillis)
                .setMaxLagMillis(lagMillis + 1)
                .setDeleteRetentionMillis(deleteRetentionMillis);
        scenario.adminOnHosts(stub -> stub.alterTopic(request.build()));
    }

    /** Each round skips the pause between two compaction passes. */
    static void runRetentionUntil(Scenario scenario, String group, BooleanSupplier isDone) {
        await().until(() -> {
            scenario.site.advanceTime(Duration.ofSeconds(10));
            Instant now = scenario.site.clock().instant();
            await().until(() -> scenario.leader(group).runDueTasks(now));
            return isDone.getAsBoolean();
        });
    }

    /** Ends when one broker group's leader has deleted the log segments with all messages so far. */
    static String moveToHistory(Scenario scenario, RandomGenerator random) {
        String host = scenario.layout.groupOf(pick(random, scenario.model.entries).queue);
        Broker leader = scenario.leader(host);
        long lastIndex = leader.node().readIndex().join();
        leader.node().rollSegment();

        scenario.payments.withLongRetention(() -> {
            scenario.site.advanceTime(Duration.ofDays(3));
            runRetentionUntil(scenario, host, () -> stateOf(leader).queues().trimIndex() >= lastIndex);
        });
        stateOf(leader).machine().flush();
        runRetentionUntil(scenario, host, () -> leader.node().status().firstIndex() > lastIndex);
        return "on " + host;
    }

    static String deleteTopic(Scenario scenario, RandomGenerator random) {
        scenario.admin(
                scenario.layout.groupOf(0),
                stub -> stub.deleteTopic(
                        DeleteTopicRequest.newBuilder().setName(scenario.topic).build()));
        scenario.model.isDeleted = true;
        return "";
    }

    static String undeleteTopic(Scenario scenario, RandomGenerator random) {
        String owner = scenario.layout.groupOf(0);
        scenario.admin(
                owner,
                stub -> stub.undeleteTopic(UndeleteRequest.newBuilder()
                        .setName(scenario.topic)
                        .setId(scenario.topicId(owner))
                        .build()));
        scenario.model.isDeleted = false;
        scenario.awaitRoute();
        return "";
    }

    static String changeLeader(Scenario scenario, RandomGenerator random) {
        String group = pick(random, scenario.layout.replicatedGroups());
        return transferLeadership(scenario, scenario.pickFollower(random, group));
    }

    /** Raft abandons a transfer that takes longer than an election timeout. */
    private static String transferLeadership(Scenario scenario, Site.Id target) {
        await().ignoreException(CommandFailure.class).until(() -> {
            scenario.admin(
                    target.group(),
                    stub -> stub.transferLeadership(TransferLeadershipRequest.newBuilder()
                            .setToId(target.replica())
                            .build()));
            return scenario.leaderId(target.group()).equals(target);
        });
        scenario.site.awaitReady();
        return "replica " + target.replica() + " of " + target.group();
    }

    /** The replica rebuilds its state from the state store, or else from the log. */
    static String restartReplica(Scenario scenario, RandomGenerator random) {
        String group = pick(random, scenario.layout.replicatedGroups());
        var follower = new Site.Id(group, scenario.leaderId(group).replica() == 2 ? 3 : 2);
        if (random.nextBoolean()) {
            stateOf(scenario.site.broker(follower)).machine().flush();
        }
        scenario.site.stop(follower);
        scenario.site.start(follower);
        scenario.site.awaitReady();
        return transferLeadership(scenario, follower);
    }

    /** A later restore replays the operations from here on, and takes the earlier ones from a checkpoint. */
    static String enableBackup(Scenario scenario, RandomGenerator random) {
        if (!scenario.isBackupEnabled()) {
            scenario.site.enableBackup();
        }
        return "";
    }

    /** Commits the open transactions, and restores the cluster to the time before that, which aborts them. */
    static String restore(Scenario scenario, RandomGenerator random) throws IOException {
        Site site = scenario.site;
        enableBackup(scenario, random);
        Instant time = site.clock().instant().plusSeconds(1);
        site.advanceTime(Duration.ofSeconds(2));
        scenario.kafka.transactions.forEach((id, producer) -> {
            producer.commitTransaction();
            scenario.recordEndOfTransaction(id, false);
        });
        for (String group : scenario.layout.brokerGroups) {
            var request =
                    CreateTopicRequest.newBuilder().setName("undone-" + group).setQueueCount(1);
            scenario.admin(group, stub -> stub.createTopic(request.build()));
        }
        site.awaitArchived();
        scenario.disconnect();
        site.wipeAll();
        site.restoreAll(Optional.of(time)).awaitRestores("ready");
        if (scenario.layout.isMapped()) {
            assertThat(site.promote("--take-over", "--accept-loss=split-transactions")
                            .err())
                    .containsOnlyOnce("across broker groups")
                    .doesNotContain("different times", "does not include");
        } else {
            site.promote("--take-over");
        }
        scenario.connect();
        // A participant aborts its branch only after it has reached the coordinator.
        await().until(() ->
                scenario.journalClients.isStable() && (scenario.model.isDeleted || scenario.kafka.isStable()));
        return "";
    }

    /** Promotes a standby at the same addresses. The producers of the open transactions keep running. */
    static String handOver(Scenario scenario, RandomGenerator random) throws IOException {
        Site site = scenario.site;
        enableBackup(scenario, random);
        var transactions = Map.copyOf(scenario.kafka.transactions);
        scenario.kafka.transactions.clear();
        scenario.disconnect();
        String printed = site.run("backup hand-over --yes").assertSucceeded().out();
        site.wipeAll();
        site.restoreAll(Optional.empty()).awaitRestores("following");
        site.promote(
                printed.replaceFirst("(?s).*(--take-over .*) --yes.*", "$1").split(" ", -1));
        scenario.connect();
        scenario.kafka.transactions.putAll(transactions);
        return "";
    }

    static String switchTimestampType(Scenario scenario) {
        scenario.model.usesAppendTime = !scenario.model.usesAppendTime;
        String type = scenario.model.usesAppendTime ? TimestampTypes.APPEND_TIME : TimestampTypes.CREATE_TIME;
        var request =
                AlterTopicRequest.newBuilder().setName(scenario.topic).putKafkaSettings(TimestampTypes.SETTING, type);
        scenario.adminOnHosts(stub -> stub.alterTopic(request.build()));
        return "to " + type;
    }
}
