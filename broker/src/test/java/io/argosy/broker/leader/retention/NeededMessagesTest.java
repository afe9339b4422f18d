package io.argosy.broker.leader.retention;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static io.argosy.broker.state.command.FullLogPolicy.DELETE_OLDEST;
import static io.argosy.broker.state.command.FullLogPolicy.REFUSE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.DeleteTopicProgress;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v1.ClassicProperty;
import io.argosy.proto.v2.Message;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.wire.name.DeadLetterProperties;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Dead letters, retries, absent consumer groups and long retention periods in a full storage. The limit holds 500 messages. */
class NeededMessagesTest extends GatedHistoryFixture {

    private static final String DEAD_LETTERS = "%DLQ%payers";
    private static final String RETRIES = "%RETRY%payers";

    /** Sends messages to the origin. The consumer group moves each to its dead-letter or retry topic, which must accept it. */
    private int fail(int origin, int holder, int messagesMax) {
        int moved = 0;
        for (; moved < messagesMax && offer(origin, 1) == 1; moved++) {
            assertThat(rejection(holder)).isEmpty();
            storeCopy(holder, topic(origin).name());
            acknowledge("payers", origin, leader.queues.maxOffset(origin, 0) - 1, 1);
        }
        return moved;
    }

    private void storeCopy(int holder, String origin) {
        storeCopy(holder, origin, MESSAGE_BYTES - 100);
    }

    private void storeCopy(int holder, String origin, int bodyBytes) {
        Message.Builder copy = Message.newBuilder().setBody(ByteString.copyFrom(new byte[bodyBytes]));
        if (topic(holder).name().equals(DEAD_LETTERS)) {
            copy.putUserProperties(DeadLetterProperties.ORIGIN_TOPIC, origin);
        } else {
            var property = ClassicProperty.newBuilder()
                    .setName(RemotingProperties.RETRY_TOPIC)
                    .setValue(origin);
            RemotingMessageProperties.set(
                    copy, ClassicPart.newBuilder().addProperties(property).build());
        }
        ByteBuffer bytes = ByteBuffer.wrap(copy.build().toByteArray());
        leader.commit(new PublishBatch.Builder(holder, 0, now(), PublishBatch.ClientHash.NONE, 1, bytes.remaining())
                .add(bytes, 0, bytes.remaining(), 0)
                .build());
    }

    @ParameterizedTest
    @ValueSource(strings = {DEAD_LETTERS, RETRIES})
    void failedMessagesOfARefuseTopicStayAndCountAgainstItsShare(String name) {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(name, DELETE_OLDEST);
        assertThat(fail(ledger, holder, 100)).isEqualTo(100);
        restart();

        assertThat(offer(ledger, 500)).isBetween(190, 210);
        send(createTopic("clicks", DELETE_OLDEST), 60);

        assertThat(messages(holder)).hasSize(100);
        assertThat(rejection(holder)).isEmpty();
    }

    @Test
    void originIsRejectedUntilItsRetriesAreSkipped() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(RETRIES, DELETE_OLDEST);
        int moved = fail(ledger, holder, 500);

        assertThat(rejection(ledger).orElseThrow())
                .contains("start more consumers of payers")
                .doesNotContain("seek");

        change("payers", holder, new ProgressChange.PullCommitted(moved));
        assertThat(rejection(ledger)).isEmpty();
    }

    @Test
    void originIsRejectedUntilItsDeadLettersAreRedrivenOrDeleted() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);

        int moved = fail(ledger, holder, 500);

        assertThat(moved).isBetween(290, 315);
        assertThat(messages(holder)).hasSize(moved);
        assertThat(rejection(ledger).orElseThrow())
                .contains("topic ledger", "dead letters", "argosy dlq redrive payers")
                .doesNotContain("truncate", "delete");
        SpacePolicy policy = leader.spaceMonitor(LogCapacity.fixed(LIMIT_BYTES), group -> false)
                .refresh();
        assertThat(TopicAtRisk.find(policy, 0.7))
                .extracting(risk -> risk.topic().name() + " " + risk.consequence())
                .contains("ledger REJECTS_SENDS")
                .doesNotContain(DEAD_LETTERS + " DELETES_UNREAD");
        truncate(holder, 0, 100);
        assertThat(rejection(ledger)).isEmpty();
    }

    @Test
    void deadLettersOfADeleteOldestTopicBlockNoTopicOfTheSameConsumerGroup() {
        int ledger = createTopic("ledger", REFUSE);
        int clicks = createTopic("clicks", DELETE_OLDEST);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        change("payers", ledger, new ProgressChange.Opened(0));

        assertThat(fail(clicks, holder, 600)).isEqualTo(600);

        assertThat(startOffset(holder)).isPositive();
        assertThat(offer(ledger, 250)).isEqualTo(250);
    }

    @Test
    void deadLettersBehindAProtectedOneCountAgainstTheirOwnOrigin() {
        int ledger = createTopic("ledger", REFUSE);
        int clicks = createTopic("clicks", DELETE_OLDEST);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        assertThat(fail(ledger, holder, 1)).isOne();

        assertThat(fail(clicks, holder, 600)).isBetween(280, 315);

        assertThat(startOffset(holder)).isZero();
        assertThat(offer(ledger, 50)).isEqualTo(50);
        acknowledge("%REDRIVE%payers", holder, 0, 1);
        assertThat(rejection(clicks)).isEmpty();
    }

    @Test
    void deadLetterQueueWithItsOwnProtectionStillRejectsOnlyItsOrigin() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, 1, TopicLimits.RETENTION_FOREVER, DELETE_OLDEST);

        assertThat(fail(ledger, holder, 500)).isBetween(290, 315);

        assertThat(rejection(ledger).orElseThrow()).contains("dead letters");
        assertThat(rejection(holder)).isEmpty();
    }

    @Test
    void originPaysForAConnectedConsumerThatHasNotCommittedYet() {
        createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        leader.groupTable.setReadByOffset((group, topicId) -> group.equals("payers"));
        for (int i = 0; i < 50; i++) {
            storeCopy(holder, "ledger");
        }

        assertThat(rejection(holder)).isEmpty();
        assertThat(deadLetterRejection(holder, "ledger")).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"LOSS_COUNT", "MESSAGES"})
    void deletionIsCountedForTheTopicWhileAConsumerGroupReadsOnlyInAnotherBrokerGroup(PeerReaders.Need need) {
        TopicBacklogs backlogs = newBacklogs();
        retention = leader.retention(
                LogCapacity.fixed(LIMIT_BYTES), LIMIT_BYTES / 32, backlogs, beforeDeletion, leader.clock);
        int clicks = createTopic("clicks", DELETE_OLDEST);
        store(clicks, 420);
        acknowledge("local", clicks, 0, 420);
        settle();
        long deletedEarlier = startOffset(clicks);

        backlogs.setPeerReaders(topic -> new PeerReaders.Readers(need, List.of()));
        store(clicks, 200);
        acknowledge("local", clicks, 420, 200);
        settle();
        restart();

        assertThat(leader.groupTable.messagesDeletedWithoutConsumerGroup(clicks))
                .isEqualTo(startOffset(clicks) - deletedEarlier)
                .isPositive();
        assertThat(leader.groupTable.lastLossMillis("", clicks)).isPositive();
        assertThat(leader.groupTable.groups()).containsExactly("local");
    }

    @Test
    void retentionExaminesAllDeadLettersBeforeItCuts() {
        createTopic("ledger", REFUSE);
        int holder = createLargeDeadLetterQueue();
        storeCopy(holder, "ledger");

        retention.check();

        assertThat(startOffset(holder)).isZero();
    }

    @Test
    void unexaminedDeadLettersAreChargedLikeTheExaminedOnes() {
        change("payers", createTopic("ledger", REFUSE), new ProgressChange.Opened(0));

        TopicBacklog measured = backlog(createLargeDeadLetterQueue());

        assertThat(measured.undeletableBytes()).isEqualTo(measured.unreadBytes());
        assertThat(measured.charges()).allMatch(charge -> charge.bytes() == 0);
    }

    /** One measurement examines only a part of it. */
    private int createLargeDeadLetterQueue() {
        createTopic("clicks", DELETE_OLDEST);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        for (int i = 0; i < 90; i++) {
            storeCopy(holder, "clicks", 1 << 20);
        }
        return holder;
    }

    @Test
    void originThatBecomesProtectedBeforeAPlannedCutSavesItsDeadLetters() {
        createTopic("ledger", DELETE_OLDEST);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        for (int i = 0; i < 400; i++) {
            storeCopy(holder, "ledger");
        }
        beforeDeletion = (losses, full, then) -> {
            leader.commit(new ConfigureTopic(
                    now(), "ledger", TopicSettings.NONE.withRetention(TopicLimits.RETENTION_FOREVER)));
            then.run();
        };
        retention = leader.retention(
                LogCapacity.fixed(LIMIT_BYTES), LIMIT_BYTES / 32, group -> false, beforeDeletion, leader.clock);

        settle();

        assertThat(messages(holder)).hasSize(400);
    }

    @Test
    void deadLettersStayProtectedAfterTheirConsumerGroupIsDeleted() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        assertThat(fail(ledger, holder, 250)).isEqualTo(250);
        leader.commit(new DeleteConsumerGroup(now(), "payers", 1, 0));
        truncate(ledger, 0, 250);

        send(createTopic("clicks", DELETE_OLDEST), 80);

        assertThat(messages(holder)).hasSize(250);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deadLettersOfATopicThatAnotherBrokerGroupMayHostAreProtected(boolean hasPeer) {
        listBrokerGroups(hasPeer);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);

        storeCopy(holder, "elsewhere");

        assertThat(backlog(holder).undeletableBytes() > 0).isEqualTo(hasPeer);
    }

    @Test
    void deadLettersOfAnotherBrokerGroupBlockNeitherLocalDeadLettersNorLocalTopics() {
        listBrokerGroups(true);
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        change("payers", ledger, new ProgressChange.Opened(0));

        for (int i = 0;
                i < 400
                        && rejection(holder)
                                .or(() -> deadLetterRejection(holder, "elsewhere"))
                                .isEmpty();
                i++) {
            storeCopy(holder, "elsewhere");
        }

        assertThat(messages(holder)).hasSizeBetween(25, 35);
        assertThat(deadLetterRejection(holder, "elsewhere").orElseThrow()).contains("redrive its dead letters");
        assertThat(deadLetterRejection(createTopic("%DLQ%others", DELETE_OLDEST), "elsewhere"))
                .isPresent();
        assertThat(deadLetterRejection(holder, "ledger")).isEmpty();
        assertThat(offer(ledger, 250)).isEqualTo(250);
    }

    @Test
    void deadLettersOfSeveralConsumerGroupsLeaveSpaceForTheOtherTopics() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        change("payers", ledger, new ProgressChange.Opened(0));
        change("absent", ledger, new ProgressChange.Opened(0));
        assertThat(offer(ledger, 280)).isEqualTo(280);

        for (int i = 0;
                i < 280
                        && rejection(holder)
                                .or(() -> deadLetterRejection(holder, "ledger"))
                                .isEmpty();
                i++) {
            storeCopy(holder, "ledger");
            acknowledge("payers", ledger, i, 1);
        }

        assertThat(messages(holder)).hasSizeBetween(100, 130);
        assertThat(offer(createTopic("clicks", DELETE_OLDEST), 100)).isEqualTo(100);
        assertThat(messages(ledger)).hasSize(280);
    }

    @Test
    void deadLettersOfADeletedTopicAreProtectedOnlyIfAnotherBrokerGroupProtectsThatTopic() {
        listBrokerGroups(true);
        createTopic("clicks", DELETE_OLDEST);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        storeCopy(holder, "clicks");

        leader.commit(new DeleteTopic(now(), "clicks", now() + 1000));

        TopicBacklogs backlogs = newBacklogs();
        backlogs.setPeerTopics((peer, topic) -> false);
        assertThat(backlogs.backlogOf(topic(holder)).undeletableBytes()).isZero();
        backlogs.setPeerTopics((peer, topic) -> topic.equals("clicks"));
        assertThat(backlogs.backlogOf(topic(holder)).undeletableBytes()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(strings = {DEAD_LETTERS, RETRIES})
    void copiesOfAPermanentlyDeletedTopicAreProtectedOnlyWhileAPeerMayHostIt(String name) {
        listBrokerGroups(true);
        createTopic("clicks", DELETE_OLDEST);
        int holder = createTopic(name, DELETE_OLDEST);
        storeCopy(holder, "clicks");

        leader.commit(new DeleteTopic(now(), "clicks", 0));
        restart();

        TopicBacklogs backlogs = newBacklogs();
        assertThat(backlogs.backlogOf(topic(holder)).undeletableBytes()).isPositive();
        backlogs.setPeerTopics((peer, topic) -> topic.equals("other"));
        assertThat(backlogs.backlogOf(topic(holder)).undeletableBytes()).isZero();
    }

    @Test
    void deadLettersFollowTheirOriginWhenItIsAddedToThisBrokerGroup() {
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        for (int i = 0; i < 20; i++) {
            storeCopy(holder, "ledger");
        }
        TopicBacklogs backlogs = newBacklogs();
        assertThat(backlogs.backlogOf(topic(holder)).undeletableBytes()).isZero();

        createTopic("ledger", REFUSE);

        assertThat(backlogs.backlogOf(topic(holder)).undeletableBytes()).isPositive();
    }

    @Test
    void redriveThatFreesNoDeadLetterStopsAtTheBudget() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        change("alerts", holder, new ProgressChange.Opened(0));
        int moved = fail(ledger, holder, 500);

        int redriven = 0;
        for (;
                redriven < moved
                        && rejection(ledger).isPresent()
                        && redriveRejection(holder, ledger).isEmpty();
                redriven++) {
            store(ledger, 1);
            acknowledge("%REDRIVE%payers", holder, redriven, 1);
        }

        assertThat(redriven).isBetween(80, 120);
        acknowledge("alerts", holder, 0, moved);
        assertThat(redriveRejection(holder, ledger)).isEmpty();
    }

    @Test
    void deadLettersAreKnownThatAChangeToRefuseWouldProtect() {
        int clicks = createTopic("clicks", DELETE_OLDEST);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        assertThat(fail(clicks, holder, 50)).isEqualTo(50);
        TopicBacklogs backlogs = newBacklogs();
        List<TopicBacklog> all = backlogs.measureAll();

        assertThat(backlogs.unprotectedCopyBytes(topic(clicks), all))
                .isEqualTo(backlog(holder).unreadBytes());
        assertThat(backlogs.unprotectedCopyBytes(topic(createTopic("other", DELETE_OLDEST)), all))
                .isZero();
    }

    @Test
    void errorNamesAnotherReaderThatHoldsRedrivenDeadLetters() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        change("alerts", holder, new ProgressChange.Opened(0));
        int moved = fail(ledger, holder, 500);

        acknowledge("%REDRIVE%payers", holder, 0, moved);

        assertThat(rejection(ledger).orElseThrow())
                .contains("argosy group forget alerts")
                .doesNotContain("dlq redrive");
        leader.commit(new DeleteTopicProgress(now(), "alerts", holder));
        assertThat(rejection(ledger)).isEmpty();
    }

    @Test
    void pendingRetriesOfAConsumerGroupThatReadsAProtectedTopicReduceAllShares() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(RETRIES, DELETE_OLDEST);
        change("payers", ledger, new ProgressChange.Opened(0));

        for (int i = 0; i < 90; i++) {
            storeDelayed(holder);
        }

        assertThat(offer(ledger, 500)).isBetween(225, 240);
        assertThat(rejection(ledger).orElseThrow()).doesNotContain("retries");
    }

    @Test
    void lowerLimitWaitsIfDelayedMessagesWouldNotFitIt() {
        int reminders = createTopic("reminders", DELETE_OLDEST);
        for (int i = 0; i < 90; i++) {
            storeDelayed(reminders);
        }
        SpaceMonitor space = leader.spaceMonitor(LogCapacity.fixed(LIMIT_BYTES), group -> false);

        assertThat(space.warningForLimit(LIMIT_BYTES / 5).orElseThrow()).contains("delayed");
        assertThat(space.warningForLimit(LIMIT_BYTES / 2)).isEmpty();
    }

    private void listBrokerGroups(boolean hasPeer) {
        var own = new Listing(new UUID(1, 1), "g1", 1, false, 0, List.of());
        var peer = new Listing(new UUID(2, 2), "g2", 2, false, 0, List.of());
        BrokerGroupDirectory directory = BrokerGroupDirectory.EMPTY.with(own);
        leader.commit(new MergeDirectory(now(), own.uuid(), hasPeer ? directory.with(peer) : directory));
    }

    @Test
    void retriesThatNameATopicWhichTheConsumerGroupDoesNotReadCannotFillItsShare() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(RETRIES, DELETE_OLDEST);

        for (int i = 0; i < 400 && rejection(holder).isEmpty(); i++) {
            storeCopy(holder, "ledger");
        }

        assertThat(rejection(holder)).isPresent();
        assertThat(offer(ledger, 50)).isEqualTo(50);
    }

    @Test
    void pendingMessagesCountAgainstTheShareThatTheyWillFill() {
        int ledger = createTopic("ledger", REFUSE);
        assertThat(offer(ledger, 260)).isEqualTo(260);

        int delayed = 0;
        for (; delayed < 90 && rejectionWithoutPeriodicWork(ledger).isEmpty(); delayed++) {
            storeDelayed(ledger);
        }

        assertThat(delayed).isBetween(35, 45);
        assertThat(rejection(ledger).orElseThrow()).contains("topic ledger", "share");
    }

    @Test
    void errorNamesPendingMessagesThatFillAShare() {
        assertThat(offer(createTopic("orders", REFUSE), 500)).isLessThan(500);
        int ledger = createTopic("ledger", REFUSE);

        for (int i = 0; i < 90; i++) {
            storeDelayed(ledger);
        }

        assertThat(rejection(ledger).orElseThrow()).contains("argosy timer list");
    }

    @Test
    void pendingMessagesOfADeleteOldestTopicReduceNoShare() {
        int clicks = createTopic("clicks", DELETE_OLDEST);
        for (int i = 0; i < 90; i++) {
            storeDelayed(clicks);
        }

        assertThat(offer(createTopic("ledger", REFUSE), 500)).isBetween(290, 310);
        assertThat(rejection(clicks)).isEmpty();
    }

    private void storeDelayed(int topicId) {
        PublishBatch batch = new PublishBatch.Builder(topicId, 0, now(), PublishBatch.ClientHash.NONE, 1, MESSAGE_BYTES)
                .add(ByteBuffer.allocate(MESSAGE_BYTES), 0, MESSAGE_BYTES, 0)
                .build();
        var due = new PendingReleaseCondition.Time(now() + Duration.ofDays(1).toMillis());
        leader.commit(new StorePendingMessages(now(), List.of(due), batch, ""));
    }

    @Test
    void deadLettersOfATopicInItsGracePeriodWaitForSpaceLikeOtherProtectedOnes() {
        int ledger = createTopic("ledger", REFUSE);
        int holder = createTopic(DEAD_LETTERS, DELETE_OLDEST);
        int others = createTopic("%DLQ%others", DELETE_OLDEST);
        createTopic("clicks", DELETE_OLDEST);
        createTopic("audit", 1, TopicLimits.RETENTION_FOREVER, DELETE_OLDEST);
        TopicSettings oneDay = retentionSettings(Optional.empty(), Optional.of(Duration.ofDays(1)));
        leader.commit(new ConfigureTopic(
                now(), "audit", oneDay.withRetentionGracePeriod(RetentionGracePeriod.forAnHour(now()))));
        change("payers", ledger, new ProgressChange.Opened(0));
        assertThat(offer(ledger, 280)).isEqualTo(280);
        for (int i = 0; i < 280 && rejection(holder).isEmpty(); i++) {
            storeCopy(holder, "ledger");
        }

        assertThat(deadLetterRejection(others, "audit")).isPresent();
        assertThat(deadLetterRejection(others, "clicks")).isEmpty();
        assertThat(deadLetterRejection(others, "unknown")).as("without peers").isEmpty();
    }

    @Test
    void absenceNeverEndsTheProtectionOfARefuseTopic() {
        int shared = createTopic("shared", REFUSE);
        change("audit", shared, new ProgressChange.PullCommitted(0));
        expiredGroups.add("audit");
        sendAcknowledged("search", shared, 250);

        send(createTopic("clicks", DELETE_OLDEST), 80);

        assertThat(startOffset(shared)).isZero();
        assertThat(offer(shared, 500)).isLessThan(60);
        assertThat(rejection(shared).orElseThrow()).contains("group audit", "argosy group forget audit shared");
        leader.commit(new DeleteTopicProgress(now(), "audit", shared));
        assertThat(rejection(shared)).isEmpty();
    }

    @Test
    void expiryEndsTheProtectionOfOtherTopicsAndTheLossesAreCounted() {
        int shared = createTopic("shared", DELETE_OLDEST);
        change("audit", shared, new ProgressChange.PullCommitted(0));
        expiredGroups.add("audit");
        sendAcknowledged("search", shared, 100);

        send(createTopic("clicks", DELETE_OLDEST), 80);

        assertThat(startOffset(shared)).isEqualTo(100);
        assertThat(lostCount("audit")).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 11, 3650})
    void floodLeavesASmallReadLedgerIfItsRetentionExceedsTenDays(int days) {
        int ledger = createTopic("ledger", 1, Duration.ofDays(days));
        sendAcknowledged("books", ledger, 80);

        send(createTopic("clicks", DELETE_OLDEST), 200);

        assertThat(messages(ledger)).hasSize(days > 10 ? 80 : 0);
    }

    @Test
    void largestTopicWithALongRetentionLosesItsReadMessagesFirstAndAcceptsAllSends() {
        int clicks = createTopic("clicks", DELETE_OLDEST);
        send(clicks, 20);
        int ledger = createTopic("ledger", 1, Duration.ofDays(3650), REFUSE);

        sendAcknowledged("books", ledger, 600);
        assertThat(offer(ledger, 200)).isEqualTo(200);

        assertThat(startOffset(clicks)).isZero();
        assertThat(startOffset(ledger)).isBetween(500L, 600L);
        assertThat(lostCount("books")).isZero();
    }
}
