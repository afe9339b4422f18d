package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.cli.backup.Site;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.client.ReceivedMessage;
import io.argosy.proto.v1.TopicPermission;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The copy before a cut-over. */
final class FollowTest extends MigrationFixture {

    private static final long HIGH_OFFSET = 5_000_000_000L;

    @Test
    void rateLimitShortensTheReadsSoThatProgressIsVisible() {
        a().create(topic, 1);
        for (int i = 0; i < 20; i++) {
            a().send(topic, 0, message -> message.body("x".repeat(10_000)));
        }
        var limited = new Migration(source, target, new RateLimiter(100_000), skips, site.clock(), notes::add);
        var origin = new QueueCopy.Origin("a", new SourceQueue(topic, 0));

        assertThat(limited.read(origin, 0, 20).messages()).hasSize(1);
        assertThat(limited.read(origin, 1, 19).messages()).hasSize(2);
    }

    @Test
    void messagesKeepTheirQueuesOffsetsIdsAndStoreTimes() throws IOException {
        long storeMillis = site.clock().millis() - Duration.ofDays(2).toMillis();
        a().create(topic, 2).startAt(topic, 0, HIGH_OFFSET);
        a().startAt(topic, 1, 77);
        a().send(
                        topic,
                        0,
                        message -> message.storeMillis(storeMillis)
                                .property("KEYS", " order-7  customer-1 ")
                                .property("TAGS", "paid")
                                .property("TIMER_ID", "mine")
                                .property("DELAY", "18")
                                .property("REAL_TOPIC", topic));
        // RocketMQ's times can fall, its IDs can repeat, and version 4 has messages without one.
        a().send(topic, 0, message -> message.storeMillis(storeMillis - 53).id("a-0-" + HIGH_OFFSET));
        a().send(
                        topic,
                        0,
                        message -> message.storeMillis(storeMillis + 9).id("").commitLogOffset(0xABC));
        b().create(topic, 1).send(topic, 0, 1500);

        follow();
        assertThat(a().writeCount.get() + b().writeCount.get()).isZero();
        assertThat(status()).returns(1503L, TopicStatus::copied).returns("copying", TopicStatus::state);
        cutOver();

        List<ReceivedMessage> messages = read(topic, "g1", 0);
        assertThat(messages)
                .map(ReceivedMessage::queueOffset)
                .containsExactly(HIGH_OFFSET, HIGH_OFFSET + 1, HIGH_OFFSET + 2);
        assertThat(messages)
                .map(message -> message.storedAt().toEpochMilli())
                .containsExactly(storeMillis, storeMillis, storeMillis + 9);
        assertThat(messages.get(0).keys()).containsExactly("order-7", "customer-1");
        assertThat(messages.get(0).properties()).containsOnlyKeys("TIMER_ID");
        assertThat(messages.get(1).messageId())
                .isEqualTo(messages.get(0).messageId())
                .isEqualTo("a-0-" + HIGH_OFFSET);
        assertThat(messages.get(2).messageId()).endsWith("0000000000000ABC");
        assertThat(bodies(topic, "g2", 0)).hasSize(1500).endsWith("b-0-1499");
        assertThat(part("g1").state().getStartOffsetsList()).containsExactly(HIGH_OFFSET, 77L);
        assertThat(part("g1").state().getEndOffsetsList()).containsExactly(HIGH_OFFSET + 3, 77L);
        site.run(
                        "message query -o json --key order-7 --to",
                        Instant.ofEpochMilli(storeMillis + 1).toString(),
                        topic)
                .assertOutContains("a-0-" + HIGH_OFFSET);
        assertThat(verify()).isEqualTo(new Verification(1503, 0, List.of()));
    }

    @Test
    void topicThatTheCopyCreatesKeepsTheRetentionOfRocketMq() {
        a().settings.put("fileReservedTime", "720");
        a().create(topic, 1);

        follow();

        assertThat(part("g1").info().getRetentionMillis())
                .isEqualTo(Duration.ofDays(30).toMillis());
    }

    @Test
    void copyIsClosedToClientsWhateverItsSettingsSay() {
        a().create(topic, 1).send(topic, 0, 1);
        follow();

        site.run("topic alter --permission read-write", topic).assertSucceeded();

        assertThat(site.run("produce --timeout 1s -m early", topic).exitCode()).isNotZero();
        assertThat(site.run("consume --timeout 1s --idle 1s --count 1", topic).out())
                .isEmpty();
        site.run("topic describe", topic).assertErrContains("being copied from RocketMQ");
        assertThat(part("g1").state().getEndOffsets(0)).isOne();
    }

    @Test
    void historyInOneTopicOmitsAnAbandonedCopy() {
        a().create(topic, 1).send(topic, 0, message -> message.id(topic));
        follow();
        abandon();
        follow();
        cutOver();

        assertThat(site.run("message explain --topic", topic, topic)
                        .assertSucceeded()
                        .out())
                .containsOnlyOnce("stored in");
    }

    @Test
    void fifoTopicWithoutMessageGroupsCanBeCopiedAsANormalTopic() {
        a().create(topic, 1).send(topic, 0, 1);
        a().updateTopic(new SourceTopic(
                topic, SourceTopic.Kind.USER, 1, 1, 6, "SINGLE_TAG", 0, false, Map.of("message.type", "FIFO")));
        assertThatThrownBy(this::follow).hasMessageContainingAll("message group", "create the topic in Argosy");

        abandon();
        site.run("topic create --queues 1 --broker-group g1", topic).assertSucceeded();
        follow();

        assertThat(status().copied()).isOne();
    }

    @Test
    void readOnlyTopicStaysReadOnly() {
        a().create(topic, 1).send(topic, 0, 1);
        a().topics.put(topic, readOnlyTopic());
        follow();
        cutOver();

        assertThat(part("g1").info().getPermission()).isEqualTo(TopicPermission.TOPIC_PERMISSION_READ);
        assertThat(bodies(topic, "g1", 0)).hasSize(1);
    }

    @Test
    void copyThatAllowsReadsWhichRocketMqNowDeniesIsNotCutOver() {
        a().create(topic, 1).send(topic, 0, 1);
        follow();
        a().topics.put(topic, new SourceTopic(topic, SourceTopic.Kind.USER, 1, 1, 2, "SINGLE_TAG", 0, false, Map.of()));

        assertThatThrownBy(this::cutOver).hasMessageContaining("argosy topic alter --permission write " + topic);
        assertThat(a().writeCount).hasValue(0);

        site.run("topic alter --permission write", topic).assertSucceeded();
        cutOver();
        assertThat(notes).noneMatch(note -> note.contains("permission"));
    }

    @Test
    void planWarnsOfATopicThatHasBecomeReadOnlyInRocketMq() {
        a().create(topic, 1).send(topic, 0, 1);
        follow();
        a().topics.put(topic, readOnlyTopic());

        cutOver();

        assertThat(notes)
                .anyMatch(note ->
                        note.startsWith("warning:") && note.contains("argosy topic alter --permission read " + topic));
    }

    @Test
    void topicsWhoseKeysWouldMoveStayAndTheOthersAreCopied() {
        String unrouted = "unrouted-" + topic;
        String other = "other-" + topic;
        a().create(topic, 1).create(unrouted, 1).create(other, 1);
        b().create(topic, 1).topics.put(topic, readOnlyTopic());
        source.topicsWithStaleOrder.add(unrouted);

        follower().catchUp();

        assertThat(notes)
                .anyMatch(note -> note.contains("permission differs"))
                .anyMatch(note -> note.contains("orderTopicConf"));
        assertThat(target.describe(List.of(topic, unrouted, other)))
                .map(TargetTopic::name)
                .containsExactly(other);
    }

    private SourceTopic readOnlyTopic() {
        return new SourceTopic(topic, SourceTopic.Kind.USER, 1, 1, 4, "SINGLE_TAG", 0, false, Map.of());
    }

    @Test
    void mergedBrokersKeepTheOrderOfTheirQueues() {
        mapping = mappingOf("a,b=g2");
        a().create(topic, 2).send(topic, 1, 1);
        b().create(topic, 3).send(topic, 1, 1);
        site.run("topic create --queues 4 --broker-group g2 --retention 30d", topic)
                .assertSucceeded();

        follow();
        cutOver();

        assertThat(part("g2").info().getRetentionMillis())
                .isEqualTo(Duration.ofDays(30).toMillis());
        assertThat(part("g2").state().getEndOffsetsList()).containsExactly(0L, 1L, 0L, 1L, 0L);
        assertThat(bodies(topic, "g2", 3)).containsExactly("b-1-0");
    }

    @Test
    void mappingThatWouldMoveKeysIsRejectedBeforeAnythingIsCreated() {
        mapping = mappingOf("a=g2", "b=g1");
        a().create("a-" + topic, 1).create(topic, 1);
        b().create(topic, 1);

        assertThatThrownBy(this::follow).hasMessageContainingAll("keys of topic " + topic, "--map");

        assertThat(target.describe(List.of(topic, "a-" + topic))).isEmpty();
    }

    /** The plan of a single broker lets {@code apply} choose the broker group. */
    @Test
    void topicOfOneBrokerStaysInItsBrokerGroupUnlessItIsMapped() {
        source = new InMemoryRocketMq(site.clock(), "g1");
        source.clusterName = "OneBroker";
        source.broker("g1").create(topic, 2).send(topic, 1, 1);
        site.run("topic create --queues 2 --broker-group g2", topic).assertSucceeded();

        mapping = mappingOf("g1=g1");
        assertThatThrownBy(this::follow).hasMessageContainingAll("would get no queue", "broker that is down");
        mapping = mappingOf();
        follow();

        assertThat(part("g2").state().getEndOffsetsList()).containsExactly(0L, 1L);
        assertThat(notes).anyMatch(note -> note.contains("broadcasting consumers"));
    }

    @ParameterizedTest
    @CsvSource({"a, 3, '{a=3}'", "a, 1, '{a=1}'", "b, 1, '{a=2, b=1}'"})
    void changedQueuesAreReportedWithTheRemedy(String broker, int queueCount, String found) {
        a().create(topic, 2).send(topic, 0, 1);
        follow();
        source.broker(broker).create(topic, queueCount);
        a().send(topic, 0, 1);
        String problem = "has the queues " + found + " in RocketMQ, but its copy began with {a=2}";

        assertThatThrownBy(this::follow).hasMessageContainingAll(problem, "rocketmq abandon " + topic);
        assertThat(verify().problems()).singleElement().asString().contains(problem);
        assertThat(status().copied()).isEqualTo(2);
        assertThat(notes).anyMatch(note -> note.contains(problem));

        abandon();
        follow();
        cutOver();
        assertThat(verify()).isEqualTo(new Verification(2, 0, List.of()));
    }

    @ParameterizedTest
    @CsvSource({"true,0 to 1,0 to 3", "false,0 to 3,2 to 3"})
    void recreatedSourceOrTruncatedCopyIsReportedBeforeTheSeal(boolean isRecreated, String original, String copy) {
        a().create(topic, 1).send(topic, 0, 3);
        follow();
        if (isRecreated) {
            a().queue(topic, 0).records.clear();
            a().queue(topic, 0).end = 0;
            a().send(topic, 0, message -> message.id("other"));
        } else {
            site.run("topic truncate --yes --before 2", topic).assertSucceeded();
        }
        String problem = "has the offsets " + original + ", but its copy has " + copy;

        assertThatThrownBy(this::follow).hasMessageContainingAll(problem, "rocketmq abandon " + topic);
        assertThat(verify().problems()).anyMatch(text -> text.contains(problem));
        notes.clear();
        assertThat(status().state()).isEqualTo("copying");
        assertThat(notes).singleElement().asString().contains(problem);
        assertThatThrownBy(this::cutOver).hasMessageContaining(problem);
        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void runningFollowerWarnsOfAnAddedQueueAndOfAFallenOffset() {
        a().create(topic, 1).send(topic, 0, 3);
        a().commit(group, topic, 0, 3);
        var running = CompletableFuture.runAsync(follower()::follow, task -> new Thread(task).start());
        try {
            await().until(() -> notes.stream().anyMatch(note -> note.contains("copied and verified")));
            a().create(topic, 2).commit(group, topic, 0, 1);

            await().untilAsserted(() -> assertThat(notes)
                    .anyMatch(note -> note.contains("has the queues {a=2}"))
                    .anyMatch(note -> note.contains("has fallen from 3 to 1")));
        } finally {
            abandon();
            running.join();
        }
    }

    @Test
    void topicWithMessagesOfItsOwnIsNeitherTakenOverNorDeleted() {
        a().create(topic, 1).send(topic, 0, 1);
        site.run("topic create --queues 1 --broker-group g1", topic).assertSucceeded();
        site.run("produce -m own", topic).assertSucceeded();

        assertThatThrownBy(this::follow).hasMessageContaining("is in use");
        assertThatThrownBy(this::abandon).hasMessageContaining("has no copy");

        assertThat(bodies(topic, "g1", 0)).containsExactly("own");
    }

    @Test
    void unequalQueueCountsAreReportedAndOtherTopicsAreCopied() {
        String unequal = topic + "-unequal";
        a().create(topic, 1)
                .topics
                .put(
                        unequal,
                        new SourceTopic(unequal, SourceTopic.Kind.USER, 4, 8, 6, "SINGLE_TAG", 0, false, Map.of()));

        follow();

        assertThat(notes).anyMatch(note -> note.contains(unequal + " stays in RocketMQ: on a, it has 4 read queues"));
        assertThat(target.state().copyOf(topic)).isPresent();
        assertThatThrownBy(() -> follower(unequal).catchUp()).hasMessageContaining("8 write queues");
    }

    @Test
    void largeAndCompressedBodiesArrive() throws IOException {
        byte[] large = new byte[4 << 20];
        new Random(1).nextBytes(large);
        byte[] compressed = deflate(new byte[3 << 20]);
        a().create(topic, 1).send(topic, 0, message -> message.body(large));
        for (int i = 0; i < 3; i++) {
            a().send(topic, 0, message -> message.body(compressed).systemFlag(1));
        }

        follow();

        assertThat(verify()).isEqualTo(new Verification(4, 0, List.of()));
        abandon();
    }

    private static byte[] deflate(byte[] body) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(body);
        }
        return bytes.toByteArray();
    }

    @ParameterizedTest
    @CsvSource({"damaged, its checksum is wrong", "oversized, larger than 4194304 bytes", "invalid, control character"})
    void badMessageStopsOnlyItsQueueUntilItIsSkipped(String kind, String reason) throws IOException {
        byte[] oversized = deflate(new byte[5 << 20]);
        a().create(topic, 2).send(topic, 0, 2);
        switch (kind) {
            case "damaged" -> a().append(topic, 0, ByteString.EMPTY);
            case "oversized" ->
                a().send(topic, 0, message -> message.body(oversized).systemFlag(1));
            default -> a().send(topic, 0, message -> message.property("TAGS", "a\u0007b"));
        }
        a().send(topic, 0, 1);
        a().send(topic, 1, 5);
        a().commit(group, topic, 0, 1);

        assertThatThrownBy(this::follow)
                .hasMessageContainingAll(
                        "offset 2 of queue 0 of topic '" + topic + "' on broker a", reason, "--skip FILE");
        assertThat(part("g1").state().getEndOffsetsList()).containsExactly(2L, 5L);
        assertThatThrownBy(this::cutOver).hasMessageContaining(reason);
        assertThat(a().writeCount).hasValue(0);

        Path file = directory.resolve(topic + ".jsonl");
        skips = skippingTo(file);
        follow();
        cutOver();

        assertThat(Files.readAllLines(file)).singleElement().asString().contains("\"offset\":2", reason);
        assertThat(status().skipped()).isOne();
        assertThat(bodies(topic, "g1", 0)).containsExactly("a-0-0", "a-0-1", "a-0-3");
        assertThat(site.run("consume --count 7 --group", group, topic)
                        .assertSucceeded()
                        .out())
                .contains("a-0-1", "a-0-3")
                .doesNotContain("a-0-0");
        assertThat(verify()).isEqualTo(new Verification(8, 1, List.of()));
    }

    @Test
    void skippedMessagesAtTheEndOfAQueueAreNoLag() {
        String slow = topic + "-slow";
        a().create(topic, 1).send(topic, 0, 2);
        a().append(topic, 0, ByteString.EMPTY);
        a().send(topic, 0, message -> message.property("TAGS", "a\u0007b"));
        a().commit(group, topic, 0, 2);
        a().commit(slow, topic, 0, 1);
        skips = skippingTo(directory.resolve(topic + ".jsonl"));
        follow();

        cutOver();

        site.run("group describe", group).assertOutContains("lag 0,");
        site.run("consume --count 1 --group", slow, topic).assertOutContains("a-0-1");
        await().untilAsserted(() -> {
            assertThat(site.run("consume --until-end --group", slow, topic).out())
                    .isEmpty();
            site.run("group describe", slow).assertOutContains("lag 0,");
        });
    }

    @Test
    void messageWithAPriorityIsRejectedWithoutTheAdviceToCreateAPriorityTopic() {
        a().create(topic, 1).send(topic, 0, message -> message.property("_SYS_MSG_PRIORITY_", "3"));

        assertThatThrownBy(this::follow)
                .hasMessageContainingAll(
                        "offset 0 of queue 0", "has a priority", "cannot take an import", "--skip FILE")
                .hasMessageNotContaining("--type priority");
    }

    @Test
    void copyStartsWhereRetentionHasOvertakenItAndKeepsThatThroughARestart() {
        b().create(topic, 1).send(topic, 0, 3);
        follow();
        b().startAt(topic, 0, 10);

        follow();
        site.stop(new Site.Id("g2", 1));
        site.start(new Site.Id("g2", 1));
        site.awaitReady();
        b().send(topic, 0, 1);
        follow();
        cutOver();

        assertThat(notes).anyMatch(note -> note.contains("below offset 10 before all were copied"));
        assertThat(bodies(topic, "g2", 0)).containsExactly("b-0-10");
        site.run("produce -m new", topic).assertSucceeded();
        assertThat(read(topic, "g2", 0)).map(ReceivedMessage::queueOffset).containsExactly(10L, 11L);
        assertThat(site.run("cluster status").out()).doesNotContain("deleted");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void recreatedSourceWithAtLeastAsManyMessagesIsReportedBeforeTheSeal(int count) {
        a().create(topic, 1).send(topic, 0, 3);
        follow();
        a().queue(topic, 0).records.clear();
        a().queue(topic, 0).end = 0;
        for (int i = 0; i < count; i++) {
            a().send(topic, 0, message -> message.id("other"));
        }
        String[] problem = {"offset 2 of queue 0", "differs in its ID", "recreated", "rocketmq abandon " + topic};

        assertThatThrownBy(this::follow).hasMessageContainingAll(problem);
        notes.clear();
        assertThat(status().state()).isEqualTo("copying");
        assertThat(notes).singleElement().asString().contains(problem);
        notes.clear();
        new SourceWatcher(migration(), () -> target.state().copiesOf(List.of(topic))).checkIfDue();
        assertThat(notes).singleElement().asString().contains(problem);
        assertThatThrownBy(this::cutOver).hasMessageContainingAll(problem);
        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void copyContinuesOnceAMasterWithOlderMessagesHasDeletedThem() {
        a().create(topic, 1).send(topic, 0, 5);
        a().startAt(topic, 0, 3);
        follow();
        a().startAt(topic, 0, 1);

        assertThatThrownBy(this::follow)
                .hasMessageContainingAll(
                        "new master", "until RocketMQ has deleted the messages below offset 3", "abandon " + topic);

        a().startAt(topic, 0, 3);
        follow();
        cutOver();
        assertThat(bodies(topic, "g1", 0)).containsExactly("a-0-3", "a-0-4");
    }

    @Test
    void openTopicThatIsDeletedInRocketMqIsNoLongerCompared() {
        a().create(topic, 1).send(topic, 0, 3);
        b().create(topic, 1).send(topic, 0, 2);
        follow();
        cutOver();
        a().topics.remove(topic);
        a().queue(topic, 0).records.clear();
        a().queue(topic, 0).end = 0;
        // Without its queue, a delayed message that was delivered and copied looks pending.
        a().addPending(PendingItem.Kind.DELAYED, 1, topic, 0, "", "delivered");
        notes.clear();

        assertThat(verify()).isEqualTo(new Verification(2, 0, List.of()));
        assertThat(notes)
                .hasSize(2)
                .allMatch(note -> note.startsWith("warning: topic " + topic + " was deleted on broker a"));
        assertThat(cutOver().pendingCount()).isZero();
    }

    @Test
    void topicOfAnotherClusterIsNotAddedToACopyOfTheSameName() {
        a().create(topic, 1);
        follow();
        source = new InMemoryRocketMq(site.clock(), "a", "b");
        source.clusterName = "Other";
        a().create(topic, 1).send(topic, 0, 1);

        assertThatThrownBy(follower(topic)::catchUp).hasMessageContaining("from the cluster DefaultCluster");
        follow();

        assertThat(notes).anyMatch(note -> note.startsWith("warning: topic " + topic + " stays in RocketMQ"));
        assertThat(part("g1").state().getEndOffsets(0)).isZero();
    }

    @Test
    void unsealedTopicDoesNotCountAsCutOver() {
        a().create(topic, 1);
        follow();
        cutOver();
        follower(topic).catchUp();
        source = new InMemoryRocketMq(site.clock(), "a", "b");
        a().create(topic, 1).send(topic, 0, 1);

        assertThatThrownBy(follower(topic)::catchUp).hasMessageContaining("this one is not sealed");
    }

    @Test
    void messagesThatANewMasterHasReplacedAreNoticed() {
        a().create(topic, 1).send(topic, 0, 3);
        follow();
        a().queue(topic, 0).end = 2;
        a().queue(topic, 0).records.remove(2L);
        a().send(topic, 0, message -> message.id("other"));
        a().send(topic, 0, 1);

        assertThatThrownBy(this::follow).hasMessageContainingAll("offset 2 of queue 0", "differs in its ID", "abandon");
    }

    @Test
    void twoFollowersStoreEachMessageOnceThroughAFailoverAndEndWithTheCutOver() {
        a().create(topic, 2).send(topic, 0, 1);
        follow();
        List<CompletableFuture<Void>> followers = Stream.of(follower(), follower())
                .map(follower -> CompletableFuture.runAsync(follower::follow, task -> new Thread(task).start()))
                .toList();
        a().send(topic, 0, 2999);
        Site.Id leader = site.leader();
        site.stop(leader);
        a().send(topic, 1, 3000);
        site.start(leader);
        site.awaitReady();

        cutOver();

        await().until(() -> followers.stream().allMatch(CompletableFuture::isDone));
        followers.forEach(CompletableFuture::join);
        assertThat(part("g1").state().getEndOffsetsList()).containsExactly(3000L, 3000L);
        assertThat(verify()).isEqualTo(new Verification(6000, 0, List.of()));
    }
}
