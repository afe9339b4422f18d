package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.admin.AdminClient;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.cli.migrate.source.FakeRocketMq;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.cli.migrate.source.SystemTopics;
import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.ImportMessagesRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.server.remoting.StoredRemotingMessageBuilder;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cut-over, its rollback, and the proof. */
final class CutOverTest extends MigrationFixture {

    /** Stands for the end of the process: no code of the migration handles it. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    /** Leaves two messages to copy, and gives the consumer group two unread messages on each broker. */
    private void followATopicWithPendingMessages() {
        a().create(topic, 2).create(SystemTopics.retryTopic(group), 1).send(topic, 1, 3);
        b().create(topic, 1).send(topic, 0, 3);
        follow();
        a().send(topic, 1, 1);
        b().send(topic, 0, 1);
        a().commit(group, topic, 1, 2);
        b().commit(group, topic, 0, 2);
        long nowMillis = site.clock().millis();
        for (int i = 0; i < 10; i++) {
            a().addPending(PendingItem.Kind.DELAYED, nowMillis - 100 + i, topic, 0, "", "due-" + i);
        }
        b().addPending(PendingItem.Kind.RETRY, nowMillis, topic, -1, group, "retry");
        b().addPending(PendingItem.Kind.DEAD_LETTER, nowMillis, topic, -1, group, "dead");
    }

    private void assertIsMigrated() {
        assertThat(status().state()).isEqualTo("open");
        assertThat(a().topics.values()).allMatch(SourceTopic::isSealed);
        assertThat(b().topics.values()).allMatch(SourceTopic::isSealed);
        awaitEndOffset(topic, "g1", 0, 10);
        awaitEndOffset(SystemTopics.retryTopic(group), "g2", 0, 1);
        awaitEndOffset(SystemTopics.deadLetterTopic(group), "g2", 0, 1);
        assertThat(verify()).isEqualTo(new Verification(8, 0, List.of()));
        assertThat(site.run("timer list -o json", topic).out()).doesNotContain("pending-");
    }

    private void assertSourceIsOpen() {
        assertThat(a().topics.get(topic)).isEqualTo(SourceTopic.of(topic, 2));
        assertThat(b().topics.get(topic)).isEqualTo(SourceTopic.of(topic, 1));
        assertThat(a().topics.values()).noneMatch(SourceTopic::isSealed);
    }

    @Test
    void consumerGroupContinuesAndGetsItsPendingMessagesOnce() throws IOException {
        followATopicWithPendingMessages();
        long laterMillis = site.clock().millis() + Duration.ofDays(30).toMillis();
        b().addPending(PendingItem.Kind.TIMER, laterMillis, topic, 0, "", "later");

        assertThat(cutOver().pendingCount()).isEqualTo(13);
        cutOver();

        awaitEndOffset(topic, "g1", 0, 10);
        assertThat(bodies(topic, "g1", 0))
                .isEqualTo(IntStream.range(0, 10).mapToObj(i -> "due-" + i).toList());
        assertThat(site.run("consume --count 14 --group", group, topic)
                        .assertSucceeded()
                        .out())
                .contains("a-1-2", "a-1-3", "b-0-2", "b-0-3", "due-9")
                .doesNotContain("a-1-1", "b-0-1");
        assertThat(site.run("timer list -o json", topic).items()).hasSize(1);
        awaitEndOffset(SystemTopics.retryTopic(group), "g2", 0, 1);
        assertThat(bodies(SystemTopics.retryTopic(group), "g2", 0)).containsExactly("retry");
        awaitEndOffset(SystemTopics.deadLetterTopic(group), "g2", 0, 1);
        site.run("dlq list", group).assertOutContains(topic);
        site.run("dlq redrive --only-this-group", group).assertSucceeded();
        site.run("consume --count 1 --group", group, topic).assertOutContains("dead");
        assertThatThrownBy(this::abandon).hasMessageContaining("cannot be abandoned");
    }

    /** The ordinary run kills the process before the second request of each kind, and the long run before every request. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void killedCutOverIsResumedOrAbandoned(boolean abandons) {
        followATopicWithPendingMessages();
        List<String> requests = new CopyOnWriteArrayList<>();
        source.beforeRequest = requests::add;
        cutOver();
        int firstSeal = requests.indexOf("seal");
        List<String> fromSeal = List.copyOf(requests.subList(firstSeal, requests.size()));
        for (int i = 0; i < fromSeal.size(); i++) {
            boolean isSecondOfItsKind = Collections.frequency(fromSeal.subList(0, i), fromSeal.get(i)) == 1;
            if (LongRun.ENABLED || isSecondOfItsKind) {
                startOver();
                killBeforeRequest(firstSeal + i, abandons);
            }
        }
    }

    private void killBeforeRequest(int number, boolean abandons) {
        followATopicWithPendingMessages();
        var count = new AtomicInteger();
        source.beforeRequest = name -> {
            if (count.getAndIncrement() >= number) {
                throw new Killed();
            }
        };
        assertThatThrownBy(this::cutOver).isInstanceOf(Killed.class);
        source.beforeRequest = name -> {};

        if (abandons && !target.state().isSwitched(topic)) {
            abandon();
            assertSourceIsOpen();
            assertThat(target.describe(List.of(topic))).isEmpty();
        } else {
            cutOver();
            assertIsMigrated();
        }
    }

    @Test
    void cutOverThatHasOpenedOneBrokerGroupOpensTheOther() {
        followATopicWithPendingMessages();
        before("replicasWithout", () -> {
            throw new Killed();
        });
        assertThatThrownBy(this::cutOver).isInstanceOf(Killed.class);
        StoredCutOver stored = target.state().cutOverOf(topic).orElseThrow();
        stored.write(target, stored.record().withPhase(Phase.OPENING));
        target.open(part("g2"));

        assertThatThrownBy(this::abandon).hasMessageContaining("cannot be abandoned");
        assertThat(verify().problems()).anyMatch(problem -> problem.contains("10 pending messages that Argosy lacks"));
        cutOver();

        assertIsMigrated();
    }

    @ParameterizedTest
    @ValueSource(strings = {"seal", "checkpoint", "replicasWithout"})
    void failureBeforeThePointOfNoReturnUnsealsTheSource(String request) {
        followATopicWithPendingMessages();
        before(request, () -> {
            throw new SourceException(SourceException.Reason.PERMISSION, "the user may not");
        });

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("the user may not", "RocketMQ is unsealed");

        assertSourceIsOpen();
        assertThat(status().state()).isEqualTo("copying");
        cutOver();
        assertIsMigrated();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deniedSealLeavesNothingToUndo(boolean mayChangeTheTopic) {
        followATopicWithPendingMessages();
        source.protectedTopics.add(SystemTopics.retryTopic(group));
        if (!mayChangeTheTopic) {
            source.protectedTopics.add(topic);
        }

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("the user may not", "RocketMQ is unsealed")
                .hasMessageNotContaining("may still be sealed");

        assertSourceIsOpen();
        assertThat(status().state()).isEqualTo("copying");
    }

    @Test
    void deniedUnsealingOfASealedTopicIsReported() {
        followATopicWithPendingMessages();
        before("checkpoint", () -> {
            source.protectedTopics.add(topic);
            throw new SourceException(SourceException.Reason.PERMISSION, "the user is revoked");
        });

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("the user may not", "may still be sealed");
    }

    @Test
    void queueThatIsAddedDuringTheConfirmationStopsTheCutOverBeforeTheSeal() {
        followATopicWithPendingMessages();
        var cutOver = new CutOver(migration(), Duration.ZERO, Duration.ZERO, Set.of());

        assertThatThrownBy(() -> cutOver.run(
                        List.of(topic), Set.of(), plan -> a().create(topic, 3).send(topic, 2, 1)))
                .hasMessageContaining("has the queues {a=3, b=1}");

        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void brokerThatGetsTheTopicAfterTheSealFailsTheProof() {
        a().create(topic, 1);
        follow();
        before("checkpoint", () -> b().create(topic, 1).send(topic, 0, 1));

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("has the queues {a=1, b=1}", "RocketMQ is unsealed");
    }

    @Test
    void consumerThatIsConnectedToArgosyStopsTheCutOverBeforeTheSeal() {
        site.run("topic create --queues 1 --broker-group g2", topic).assertSucceeded();
        b().create(topic, 1).send(topic, 0, 2);
        b().commit(group, topic, 0, 1);
        try (ArgosyClient client = site.client();
                PullConsumer early = client.pullConsumer(group).build()) {
            early.assignTopic(topic);
            awaitClientsInArgosy(1);
            follow();

            assertThatThrownBy(this::cutOver)
                    .hasMessageContaining("consumer group " + group + " is already connected to Argosy");
            assertThat(b().writeCount).hasValue(0);
        }
        awaitClientsInArgosy(0);

        cutOver();
    }

    private void awaitClientsInArgosy(int count) {
        try (AdminClient admin = site.openAdminClient()) {
            await().untilAsserted(() -> assertThat(admin.groups().stream()
                            .flatMap(each -> admin.forGroup(each).connectedClients(group).stream())
                            .map(ClientInfo::getClientId)
                            .distinct())
                    .hasSize(count));
        }
    }

    @Test
    void messageThatWasConsumedInRocketMqCountsAsAcknowledged() {
        a().create(topic, 1).send(topic, 0, message -> message.id(topic + "-read"));
        a().send(topic, 0, message -> message.id(topic + "-unread"));
        a().commit(group, topic, 0, 1);
        follow();
        cutOver();
        site.run("group seek --to-offset 2 --queue 0", group, topic).assertSucceeded();

        assertThat(site.run("message explain", topic + "-read")
                        .assertSucceeded()
                        .out())
                .contains("acknowledged")
                .doesNotContain("skipped");
        site.run("message explain", topic + "-unread").assertOutContains("skipped by an offset reset");
    }

    @Test
    void importedDeadLetterClaimsNoQueueOrOffset() {
        followATopicWithPendingMessages();
        cutOver();
        awaitEndOffset(SystemTopics.deadLetterTopic(group), "g2", 0, 1);

        assertThat(site.run("dlq show", group).assertSucceeded().out())
                .contains(topic)
                .doesNotContain("0/0", "?/?");
    }

    @Test
    void failedRollbackNamesTheCommandThatUnseals() {
        followATopicWithPendingMessages();
        source.beforeRequest = request -> {
            if (request.equals("checkpoint") || request.equals("unseal")) {
                throw new SourceException(SourceException.Reason.UNREACHABLE, "no master");
            }
        };

        assertThatThrownBy(this::cutOver)
                .hasMessageContaining("'argosy migrate rocketmq abandon --keep-copies " + topic + "'");

        assertThat(status().state()).isEqualTo("sealed");
    }

    @Test
    void abandonStopsARunningCutOver() {
        followATopicWithPendingMessages();
        before(
                "replicasWithout",
                () -> new Rollback(migration())
                        .cancel(target.state().cutOverOf(topic).orElseThrow()));
        source.beforeRequest = source.beforeRequest.andThen(request -> {
            // The proof would otherwise notice that the seal is gone.
            if (request.equals("replicasWithout")
                    && target.state().cutOverOf(topic).isEmpty()) {
                new SourceSeal(
                                migration(),
                                StoredCutOver.at(part("g1")).orElseThrow().record())
                        .seal();
            }
        });

        assertThatThrownBy(this::cutOver).hasMessageContaining("another process has taken over");

        assertThat(part("g1").info().getImporting()).isTrue();
    }

    @Test
    void corruptedCopyFailsTheProof() {
        followATopicWithPendingMessages();
        ByteString original = Objects.requireNonNull(b().queue(topic, 0).records.get(3L));
        var corrupted = new StoredRemotingMessageBuilder(topic, 0, 3)
                .id("b-0-3")
                .body("b-0-4")
                .storeMillis(StoredRemotingMessage.decode(original.asReadOnlyByteBuffer())
                        .storeMillis());
        var request = ImportMessagesRequest.newBuilder().setFirstOffset(3);
        request.addMessagesBuilder().setRecord(corrupted.encode());
        target.importMessages(part("g2"), 0, request);

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("offset 3 of queue 0", "broker b", "differs in its body");

        assertSourceIsOpen();
        assertThat(verify().problems()).singleElement().asString().contains("differs in its body");
    }

    @Test
    void truncatedCopyFailsTheProofAndNoCopyGrows() {
        followATopicWithPendingMessages();
        before(
                "seal",
                () -> site.run("topic truncate --yes --before 1 --broker-group g2", topic)
                        .assertSucceeded());
        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("has the offsets 0 to 4, but its copy has 1 to 4", "is unsealed");
        assertSourceIsOpen();

        assertThatThrownBy(() -> target.addQueues(part("g2"), 2)).hasMessageContaining("cannot get more queues");
    }

    @Test
    void sendThatPassesTheSealIsCopiedButADueMessageIsNot() {
        followATopicWithPendingMessages();
        before("replicasWithout", () -> b().send(topic, 0, 1));
        var hasArrived = new AtomicBoolean();
        source.beforeRequest = source.beforeRequest.andThen(request -> {
            boolean isRepeated = notes.stream().anyMatch(note -> note.contains("repeated"));
            if (request.equals("replicasWithout") && isRepeated && hasArrived.compareAndSet(false, true)) {
                b().send(topic, 0, message -> message.property("REAL_TOPIC", topic));
            }
        });

        cutOver();

        assertThat(hasArrived).isTrue();
        assertThat(bodies(topic, "g2", 0)).hasSize(5).endsWith("b-0-4");
    }

    @Test
    void newMasterIsSealedAgainAndItsOlderOffsetsAreNotUsed() {
        followATopicWithPendingMessages();
        before("checkpoint", () -> {
            b().create(topic, 1).masterEpoch.incrementAndGet();
            b().commit(group, topic, 0, 0);
        });

        cutOver();

        assertIsMigrated();
        assertThat(notes).anyMatch(note -> note.contains("has fallen from 2 to 0"));
        assertThat(site.run("consume --count 14 --group", group, topic).out())
                .contains("b-0-2")
                .doesNotContain("b-0-1");
    }

    @Test
    void openTransactionIsListedAfterTheTimeout() {
        followATopicWithPendingMessages();
        a().openTransactions.add(new PendingMessages.OpenTransaction(topic, "checkout", "half-1", 1));

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("half-1 of producer group checkout", "RocketMQ is unsealed");

        assertSourceIsOpen();
    }

    @Test
    void queueWithoutNewMessagesIsReadOnceWhileItIsSealed() {
        a().create(topic, 1).send(topic, 0, 2);
        a().commit(group, topic, 0, 0);
        follow();
        List<String> requests = new CopyOnWriteArrayList<>();
        source.beforeRequest = requests::add;

        cutOver();

        assertThat(requests.subList(requests.indexOf("seal"), requests.size())).containsOnlyOnce("read");
    }

    @Test
    void runningConsumerStopsTheCutOverBeforeTheSeal() {
        followATopicWithPendingMessages();
        b().consumers
                .put("cache", List.of(new SourceBroker.Consumer("c1", "192.0.2.7:4711", Set.of(topic), false, true)));

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("consumer group cache", "192.0.2.7:4711");

        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void cutOverMovesEveryTopicOfItsConsumerGroups() {
        followATopicWithPendingMessages();
        String second = topic + "-second";
        String third = topic + "-third";
        String unrelated = topic + "-unrelated";
        b().create(second, 1).create(third, 1).create(unrelated, 1);
        b().commit(group, second, 0, 0);
        b().commit("audit", second, 0, 0);
        b().commit("audit", third, 0, 0);
        b().commit("stale", third, 0, 0);
        b().commit("stale", unrelated, 0, 0);

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll(
                        "also reads topic " + second,
                        "follow",
                        "--ignore-group",
                        "offsets of all its topics (" + topic + ", " + second + ")");
        follow();
        CutOverRecord record = cutOver("stale").record();

        assertThat(record.topics()).containsExactly(topic, second, third);
        assertThat(record.groups()).containsExactly("audit", group);
        assertThat(b().topics.get(unrelated)).isEqualTo(SourceTopic.of(unrelated, 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readerOfDeadLettersMovesWithTheirConsumerGroup(boolean namesTheReadersTopic) {
        String reader = topic + "-repair";
        String other = "z-" + topic;
        a().create(topic, 1).create(other, 1);
        a().commit(namesTheReadersTopic ? reader : group, topic, 0, 0);
        a().commit(namesTheReadersTopic ? group : reader, other, 0, 0);
        a().commit(reader, SystemTopics.deadLetterTopic(group), 0, 0);
        follow();

        CutOverRecord record = cutOver().record();

        assertThat(record.groups()).containsExactly(group, reader);
        assertThat(record.topics()).containsExactly(topic, other);
    }

    @Test
    void runningReaderOfDeadLettersStopsTheCutOverUnlessItIsIgnored() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        Set<String> deadLetters = Set.of(SystemTopics.deadLetterTopic(group));
        a().consumers
                .put("repair", List.of(new SourceBroker.Consumer("c1", "192.0.2.7:4711", deadLetters, false, false)));
        follow();

        assertThatThrownBy(this::cutOver).hasMessageContaining("consumer group repair is still connected");
        assertThat(cutOver("repair").record().groups()).containsExactly(group);
    }

    @Test
    void consumerGroupWithAnInvalidNameRejectsTheCutOverBeforeTheSeal() {
        String tooLong = "g".repeat(121);
        a().create(topic, 1).commit(tooLong, topic, 0, 0);
        follow();

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("at most 120", "--ignore-group " + tooLong);

        assertThat(a().writeCount).hasValue(0);
        assertThat(cutOver(tooLong).record().groups()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletionOfAnOpenTopicHidesNoProblemOfTheOthers(boolean hasTheRecord) {
        String other = (hasTheRecord ? "a-" : "z-") + topic;
        a().create(topic, 1).create(other, 1).commit(group, topic, 0, 0);
        a().commit(group, other, 0, 0);
        a().addPending(PendingItem.Kind.DELAYED, site.clock().millis(), other, 0, "", "due");
        follow();
        cutOver();

        site.run("topic delete --permanent --yes", other).assertSucceeded();
        a().create(topic, 1);

        assertThat(verify().problems())
                .hasSize(hasTheRecord ? 2 : 1)
                .anyMatch(problem -> problem.contains(topic + " is not sealed"));
    }

    @Test
    void topicThatIsRestoredUnderAnotherNameIsNoCopy() {
        String other = "z-" + topic;
        String renamed = topic + "-old";
        a().create(topic, 1).create(other, 1).commit(group, topic, 0, 0);
        a().commit(group, other, 0, 0);
        a().send(topic, 0, 2);
        a().send(other, 0, 1);
        follow();
        cutOver();

        site.run("topic delete --yes", topic).assertSucceeded();
        site.run("topic undelete --as", renamed, topic).assertSucceeded();

        assertThat(target.state().copiesOf(List.of()))
                .extracting(TopicCopy::name)
                .contains(other)
                .doesNotContain(renamed);
        topic = other;
        assertThat(verify()).isEqualTo(new Verification(1, 0, List.of()));
    }

    @Test
    void retentionMustKeepUnreadMessagesForADay() {
        a().create(topic, 1)
                .send(
                        topic,
                        0,
                        message -> message.storeMillis(
                                site.clock().millis() - Duration.ofHours(130).toMillis()));
        a().commit(group, topic, 0, 0);
        follow();

        assertThatThrownBy(this::cutOver).hasMessageContaining("'argosy topic alter " + topic + " --retention 7d'");
        site.run("topic alter --retention 7d", topic).assertSucceeded();
        cutOver();

        assertThat(bodies(topic, "g1", 0)).containsExactly("a-0-0");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 130})
    void planWarnsIfATopicWithoutConsumerOffsetsLosesMessagesToItsRetention(int ageHours) {
        long storeMillis = site.clock().millis() - Duration.ofHours(ageHours).toMillis();
        a().create(topic, 1).send(topic, 0, message -> message.storeMillis(storeMillis));
        follow();

        cutOver();

        assertThat(notes)
                .filteredOn(note -> note.contains("has no consumer offsets"))
                .hasSize(ageHours == 1 ? 0 : 1);
    }

    @Test
    void fifoTopicMustBeDrained() {
        a().createFifo(topic, 1);
        a().send(topic, 0, message -> message.property(RemotingProperties.ORDER_KEY, "order-1"));
        a().commit(group, topic, 0, 0);
        follow();

        assertThatThrownBy(this::cutOver).hasMessageContaining("only if it is drained");
        a().commit(group, topic, 0, 1);
        cutOver();

        assertThat(part("g1").info().getType()).isEqualTo(TopicType.TOPIC_TYPE_FIFO);
    }

    @Test
    void pendingMessageThatBecomesInvalidAfterTheChecksStopsTheImportUntilItIsSkipped() {
        followATopicWithPendingMessages();
        a().addPending(PendingItem.Kind.DELAYED, site.clock().millis(), topic, 0, "", "x".repeat(2000));
        beforeTheImport(
                () -> site.run("topic alter --max-message-bytes 1KiB", topic).assertSucceeded());

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("--max-message-bytes", "--skip FILE", "point of no return");
        skips = skippingTo(directory.resolve(topic + ".jsonl"));
        cutOver();

        assertThat(skips.count()).isOne();
        assertIsMigrated();
    }

    /** Runs the action after the opening, before the pending messages are read. */
    private void beforeTheImport(Runnable action) {
        var once = new ConcurrentHashMap<String, Boolean>();
        source.beforeRequest = name -> {
            if (name.equals("scan") && target.state().isSwitched(topic)) {
                // The scans of the other brokers wait for the action.
                once.computeIfAbsent(name, _ -> {
                    action.run();
                    return true;
                });
            }
        };
    }

    @Test
    void timersBeyondTheLimitOnPendingMessagesRejectTheCutOverBeforeTheSeal() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        addLargeTimers(site.clock().millis() + Duration.ofDays(1).toMillis());
        follow();
        source.beforeRequest = request -> assertThat(request).isNotEqualTo("seal");

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("2 delayed messages", "g1", "raft.maxBytes");

        assertThat(a().topics.values()).noneMatch(SourceTopic::isSealed);
    }

    @Test
    void copyAboveTheStorageLimitOfItsNamespaceRejectsTheCutOverBeforeTheSeal() {
        site.run("namespace create full").assertSucceeded();
        topic = "full%" + topic;
        a().create(topic, 1);
        for (int i = 0; i < 3; i++) {
            a().send(topic, 0, message -> message.body("x".repeat(1 << 20)));
        }
        follow();
        site.run("namespace alter full --storage 2MiB --yes").assertSucceeded();
        await().untilAsserted(() -> assertThatThrownBy(() -> target.requireRoom(part("g1"))));
        source.beforeRequest = request -> assertThat(request).isNotEqualTo("seal");

        assertThatThrownBy(this::cutOver).hasMessageContaining("raise the --storage of its namespace");

        abandon();
    }

    @Test
    void copyThatFillsItsNamespaceAfterTheSealIsNotOpened() {
        site.run("namespace create late --storage 2MiB").assertSucceeded();
        topic = "late%" + topic;
        a().create(topic, 1);
        follow();
        before("seal", () -> a().send(topic, 0, message -> message.body("x".repeat(3 << 20))));
        source.beforeRequest = source.beforeRequest.andThen(request -> {
            if (request.equals("replicasWithout")) {
                await().untilAsserted(() -> assertThatThrownBy(() -> target.requireRoom(part("g1"))));
            }
        });

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("raise the --storage of its namespace", "RocketMQ is unsealed");

        abandon();
    }

    @Test
    void deadLettersAboveTheStorageLimitOfTheirNamespaceRejectTheCutOverBeforeTheSeal() {
        site.run("namespace create dead --storage 2MiB").assertSucceeded();
        topic = "dead%" + topic;
        group = "dead%" + group;
        a().create(topic, 1).commit(group, topic, 0, 0);
        for (int i = 0; i < 3; i++) {
            a().addPending(PendingItem.Kind.DEAD_LETTER, site.clock().millis(), topic, -1, group, "x".repeat(800_000));
        }
        follow();
        source.beforeRequest = request -> assertThat(request).isNotEqualTo("seal");

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("namespace dead", "g1", "namespace alter");

        abandon();
    }

    /** These exceed the storage of a broker group. */
    private void addLargeDeadLetters() {
        for (int i = 0; i < 7; i++) {
            a().addPending(PendingItem.Kind.DEAD_LETTER, site.clock().millis(), topic, -1, group, "x".repeat(3 << 20));
        }
    }

    @Test
    void deadLettersAboveTheStorageOfTheirBrokerGroupRejectTheCutOverBeforeTheSeal() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        addLargeDeadLetters();
        follow();
        source.beforeRequest = request -> assertThat(request).isNotEqualTo("seal");

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("dead letters", "broker group g1", "raft.maxBytes");
    }

    @Test
    void deadLettersThatLoseTheirRoomAfterTheCheckStayInRocketMqUntilTheyFit() {
        site.run("namespace create later").assertSucceeded();
        topic = "later%" + topic;
        group = "later%" + group;
        a().create(topic, 1).commit(group, topic, 0, 0);
        a().addPending(PendingItem.Kind.DEAD_LETTER, site.clock().millis(), topic, -1, group, "x".repeat(2_200_000));
        a().addPending(PendingItem.Kind.DELAYED, site.clock().millis(), topic, 0, "", "due");
        follow();
        beforeTheImport(
                () -> site.run("namespace alter later --storage 2MiB --yes").assertSucceeded());

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("namespace later", "point of no return");
        awaitEndOffset(topic, "g1", 0, 1);
        assertThat(target.find("g1", SystemTopics.deadLetterTopic(group))).isEmpty();

        site.run("namespace alter later --storage 8MiB --yes").assertSucceeded();
        cutOver();
        awaitEndOffset(SystemTopics.deadLetterTopic(group), "g1", 0, 1);
        site.run("topic delete --permanent --yes", SystemTopics.deadLetterTopic(group))
                .assertSucceeded();
    }

    @Test
    void sizeLimitOfADeadLetterQueueRejectsTheCutOver() {
        String deadLetters = SystemTopics.deadLetterTopic(group);
        a().create(topic, 1).commit(group, topic, 0, 0);
        a().addPending(PendingItem.Kind.DEAD_LETTER, site.clock().millis(), topic, -1, group, "dead");
        follow();
        target.create(
                "g1",
                CreateTopicRequest.newBuilder()
                        .setName(deadLetters)
                        .setQueueCount(1)
                        .setRetentionBytes(1 << 20)
                        .build());

        assertThatThrownBy(this::cutOver).hasMessageContainingAll(deadLetters, "--retention-bytes none");

        assertThat(a().writeCount).hasValue(0);
    }

    @Test
    void unreadMessageThatArrivesAfterTheCheckIsNotExposedToASizeLimit() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        site.run("topic create --queues 1 --broker-group g1 --retention-bytes 1MiB", topic)
                .assertSucceeded();
        follow();
        before("seal", () -> a().send(topic, 0, 1));

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("--retention-bytes none", "RocketMQ is unsealed");
    }

    @Test
    void consumerGroupThatBeginsToReadAfterThePlanIsNotLeftBehind() {
        String late = group + "-late";
        a().create(topic, 1).send(topic, 0, 2);
        follow();
        before("seal", () -> a().commit(late, topic, 0, 1));

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("consumer group " + late, "RocketMQ is unsealed");

        assertThat(cutOver().record().groups()).containsExactly(late);
    }

    @Test
    void resumedCutOverLeavesOnlyIgnoredConsumerGroupsBehind() {
        String late = group + "-late";
        killCutOverOfTwoSealedTopics();
        a().commit(late, topic, 0, 0);

        assertThatThrownBy(this::cutOver).hasMessageContainingAll("--ignore-group " + late, "may still be sealed");

        assertThat(cutOver(late).record().groups()).containsExactly(group);
    }

    @Test
    void rollbackKeepsWhatAnOperatorHasChangedInRocketMqSinceTheSeal() {
        String second = killCutOverOfTwoSealedTopics();
        a().create(topic, 4).topics.remove(second);

        abandon();

        assertThat(a().topics.values()).containsExactly(SourceTopic.of(topic, 4));
    }

    @Test
    void topicThatIsRestoredAfterItsCutOverIsOpenedByARepetition() {
        String second = killCutOverOfTwoSealedTopics();
        a().addPending(PendingItem.Kind.DEAD_LETTER, site.clock().millis(), second, -1, group, "of-second");
        a().addPending(PendingItem.Kind.DEAD_LETTER, site.clock().millis(), topic, -1, group, "of-first");
        StoredCutOver stored = target.state().cutOverOf(topic).orElseThrow();
        stored.write(target, stored.record().withPhase(Phase.OPENING));
        site.run("topic delete --yes", second).assertSucceeded();
        cutOver();
        site.run("topic undelete", second).assertSucceeded();
        topic = second;

        assertThat(status().state()).isEqualTo("opening");
        cutOver();

        assertThat(status().state()).isEqualTo("open");
        awaitEndOffset(SystemTopics.deadLetterTopic(group), "g1", 0, 2);
    }

    /** Returns a second topic of the cut-over. */
    private String killCutOverOfTwoSealedTopics() {
        String second = topic + "-second";
        a().create(topic, 1).commit(group, topic, 0, 0);
        a().create(second, 1).commit(group, second, 0, 0);
        follow();
        before("replicasWithout", () -> {
            throw new Killed();
        });
        assertThatThrownBy(this::cutOver).isInstanceOf(Killed.class);
        return second;
    }

    @Test
    void topicThatStaysClosedAfterThePointOfNoReturnIsReported() {
        String second = killCutOverOfTwoSealedTopics();
        StoredCutOver stored = target.state().cutOverOf(topic).orElseThrow();
        stored.write(target, stored.record().withPhase(Phase.OPENING));
        assertThat(verify().problems()).singleElement().asString().contains(topic, "still closed", "cut-over");

        site.run("topic delete --yes", second).assertSucceeded();
        cutOver();

        assertThat(notes)
                .contains("opened " + topic + " in Argosy; switch the clients now")
                .anyMatch(note -> note.startsWith("warning: topic " + second + " was deleted in Argosy"));
    }

    @Test
    void sealWhoseRecordWasDeletedIsReported() {
        String first = topic;
        topic = killCutOverOfTwoSealedTopics();
        site.run("topic delete --yes", first).assertSucceeded();

        assertThat(status().state()).isEqualTo("sealed");
        assertThat(notes).anyMatch(note -> note.startsWith("warning: topic " + topic + " is sealed in RocketMQ"));
        assertThat(verify().problems()).singleElement().asString().contains("topic undelete");
        assertThatThrownBy(this::cutOver).hasMessageContaining("topic undelete");

        site.run("topic undelete", first).assertSucceeded();
        abandon();
        assertThat(a().topics.values()).noneMatch(SourceTopic::isSealed);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--keep-copies", "--yes"})
    void abandonIsRejectedWhileASealHasNoRecord(String option) throws IOException {
        String second = killCutOverOfTwoSealedTopics();
        site.run("topic delete --yes", topic).assertSucceeded();
        try (var rocketMq = new FakeRocketMq()) {
            rocketMq.putTopic(SourceTopic.of(second, 1).sealed());
            String command = "migrate rocketmq abandon --from-cluster C --from " + rocketMq.address() + " " + option;

            assertThat(site.run(command, second).err()).contains(second + " is sealed in RocketMQ", "topic undelete");
            assertThat(site.run(command, topic).err()).contains("may still be sealed", "topic undelete");
            assertThat(target.state().copyOf(second)).isPresent();

            rocketMq.putTopic(SourceTopic.of(second, 1));
            site.run(command, second).assertSucceeded();
        }
    }

    @Test
    void abandonDeletesACopyWhoseSourceCannotBeReadAndSaysSo() throws IOException {
        a().create(topic, 1);
        follow();
        try (var rocketMq = new FakeRocketMq()) {
            String command = "migrate rocketmq abandon --yes --from-cluster absent --from " + rocketMq.address();

            assertThat(site.run(command, topic).assertSucceeded().err())
                    .contains("cannot check whether RocketMQ is sealed");
        }
        assertThat(target.describe(List.of(topic))).isEmpty();
    }

    private void fillTheLimitOnPendingMessages(long dueMillis) {
        var timer = new StoredRemotingMessageBuilder(topic, 0, 0).id("large").body("x".repeat(2_500_000));
        for (String key : List.of("first", "second")) {
            var request =
                    ImportMessagesRequest.newBuilder().setCursor(part("g1").record(key));
            request.addMessagesBuilder().setRecord(timer.encode()).setDueMillis(dueMillis);
            target.importMessages(part("g1"), 0, request);
        }
    }

    /** The share of a topic is 4.5 MiB. */
    private void addLargeTimers(long dueMillis) {
        a().addPending(PendingItem.Kind.TIMER, dueMillis, topic, 0, "", "x".repeat(2_500_000));
        a().addPending(PendingItem.Kind.TIMER, dueMillis, topic, 0, "", "x".repeat(2_500_000));
    }

    @Test
    void timersThatExceedTheLimitAfterTheCheckHoldBackNoOtherQueue() {
        a().create(topic, 1).commit(group, topic, 0, 0);
        long dueMillis = site.clock().millis() + Duration.ofDays(1).toMillis();
        beforeTheImport(() -> fillTheLimitOnPendingMessages(dueMillis));
        // These put the dead letter beyond the first window of the import.
        for (int i = 0; i < 2048; i++) {
            a().addPending(PendingItem.Kind.TIMER, dueMillis + 1, topic, 0, "", "later");
        }
        a().addPending(PendingItem.Kind.DEAD_LETTER, dueMillis, topic, -1, group, "dead");
        follow();
        try {
            assertThatThrownBy(this::cutOver).hasMessageContainingAll("pending messages fill", "point of no return");

            assertThat(target.find("g1", SystemTopics.deadLetterTopic(group))).isPresent();
            awaitEndOffset(SystemTopics.deadLetterTopic(group), "g1", 0, 1);
            assertThat(status().state()).isEqualTo("opening");
        } finally {
            site.run("topic delete --permanent --yes", topic).assertSucceeded();
        }
    }

    @Test
    void timerThatIsRecalledInRocketMqAfterItsImportIsReportedAndRecalled() throws IOException {
        long nowMillis = site.clock().millis();
        long laterMillis = nowMillis + Duration.ofDays(30).toMillis();
        a().create(topic, 1);
        b().create(topic, 1).addPending(PendingItem.Kind.TIMER, nowMillis, topic, 0, "", message -> message.id("due"));
        b().addPending(PendingItem.Kind.TIMER, laterMillis, topic, 0, "", message -> message.id("shared"));
        b().addPending(PendingItem.Kind.TIMER, laterMillis + 1, topic, 0, "", message -> message.id("shared"));
        b().addPending(
                        PendingItem.Kind.TIMER,
                        laterMillis + 2,
                        topic,
                        0,
                        "",
                        message -> message.id("keyed").property("KEYS", "one two"));
        follow();
        cutOver();
        awaitEndOffset(topic, "g2", 0, 1);

        List.of(nowMillis, laterMillis + 1, laterMillis + 2).forEach(b()::recall);

        assertThat(verify().problems())
                .satisfiesExactly(
                        problem -> assertThat(problem).contains("message shared", "recalled", "cut-over " + topic),
                        problem -> assertThat(problem).contains("message keyed"));
        assertThat(notes).anyMatch(note -> note.matches("warning: message due .*Argosy has delivered it"));
        cutOver();
        assertThat(verify().problems()).isEmpty();
        assertThat(site.run("timer list -o json", topic).items())
                .singleElement()
                .satisfies(timer -> assertThat(Instant.parse(timer.get("due").asText()))
                        .isEqualTo(Instant.ofEpochMilli(laterMillis)));
    }

    @Test
    void unreadMessagesOfRemovedQueuesStopTheCutOverUntilTheyAreSkipped() throws IOException {
        a().create(topic, 1).send(topic, 0, 1);
        a().send(topic, 1, 2);
        a().commit(group, topic, 1, 2);
        a().send(topic, 3, 3);
        a().commit(group, topic, 3, 1);
        a().send(topic, 4, 1);
        follow();

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("offset 1 of queue 3", group, "mqadmin updateTopic", "--skip");
        assertThat(a().writeCount).hasValue(0);

        Path file = directory.resolve(topic + ".jsonl");
        skips = skippingTo(file);
        cutOver();
        assertThat(Files.readAllLines(file))
                .satisfiesExactly(
                        line -> assertThat(line).contains("\"queueId\":3,\"offset\":1"),
                        line -> assertThat(line).contains("\"queueId\":3,\"offset\":2"),
                        line -> assertThat(line).contains("\"queueId\":4,\"offset\":0"));
        assertThat(notes).anyMatch(note -> note.matches("warning: queue 1 .* 2 messages .*"));
    }

    @Test
    void verifyNamesTheConsumerGroupsWhoseRetriesOrDeadLettersHaveNotMoved() {
        followATopicWithPendingMessages();
        a().commit("ignored", topic, 0, 0);
        a().commit("finished", topic, 0, 0);
        cutOver("ignored", "finished");
        a().create(SystemTopics.deadLetterTopic("deleted"), 1);
        a().addPending(PendingItem.Kind.DEAD_LETTER, 1, "gone", -1, "deleted", "dead");
        a().addPending(PendingItem.Kind.RETRY, 1, topic, -1, "ignored", "retry");

        assertThat(Verification.groupsWithMessagesLeft(migration(), target.state()))
                .containsExactly("deleted", "ignored");
    }

    @Test
    void verifyReportsWhatHasReachedRocketMqAfterTheCutOver() {
        followATopicWithPendingMessages();
        cutOver();
        b().create(topic, 1)
                .unexpectedArrivals
                .add(new PendingMessages.UnexpectedArrival(new SourceQueue(topic, 0), 4, "late"));

        assertThat(verify().problems())
                .satisfiesExactly(
                        problem -> assertThat(problem).contains("message late has reached offset 4"),
                        problem -> assertThat(problem).contains("is not sealed on broker b"));
    }
}
