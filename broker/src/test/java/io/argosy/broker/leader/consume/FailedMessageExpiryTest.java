package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.deadletter.RetentionDeadLetterJob;
import io.argosy.broker.leader.retention.AtEachRetentionLevel;
import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.leader.retention.LogRetention;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Failed messages that retention is about to delete, by size or by age. */
class FailedMessageExpiryTest extends ConsumerGroupFixture {

    private static final int FILLER_BYTES = 1000;
    private static final int LOG_BYTES_MAX = 100 * FILLER_BYTES;

    private LogRetention retention = retention();

    private LogRetention retention() {
        return leader.retention(
                LogCapacity.fixed(LOG_BYTES_MAX),
                10 * FILLER_BYTES,
                group -> false,
                consumeService.deadLetters()::deadLetterExpiringMessages,
                loop);
    }

    /** Until the log is to be trimmed. */
    private void fillLog() {
        if (leader.topics.topic("filler").isEmpty()) {
            leader.commit(new CreateTopic(loop.millis(), "filler", 1, Duration.ofDays(3)));
        }
        int topicId = leader.topics.topic("filler").orElseThrow().topicId();
        while (leader.raft.status().logBytes() < LOG_BYTES_MAX * 3 / 4) {
            leader.commit(new PublishBatch.Builder(topicId, 0, loop.millis(), ClientHash.NONE, 1, FILLER_BYTES)
                    .add(ByteBuffer.allocate(FILLER_BYTES), 0, FILLER_BYTES, 0)
                    .build());
        }
    }

    /** From level 16 on, a full log spares a small backlog, so only its age deletes it. */
    private void endProtectionOf(String topic) {
        if (leader.features.isOn(Feature.RESERVES)) {
            var settings = BrokerFixtures.retentionSettings(Optional.empty(), Optional.of(Duration.ofMillis(500)));
            leader.commit(new ConfigureTopic(loop.millis(), topic, settings));
        }
    }

    private void runRetention() {
        retention.check();
        loop.runUntilIdle();
    }

    private List<String> deadLetterIds() {
        return deadLetters().stream()
                .map(deadLetter -> deadLetter.getSystemProperties().getMessageId())
                .toList();
    }

    private long minOffset() {
        return leader.queues.minOffset(1, 1);
    }

    @AtEachRetentionLevel
    void failedMessageIsDeadLetteredOnceBeforeRetentionDeletesIt(int level) {
        leader.startAtLevel(level);
        publish(10);
        List<Message> messages = receive(false).messages();
        assertThat(messages).hasSize(10);
        acknowledge(messages.get(3));
        publish(5);
        advanceTime(11);
        endProtectionOf("orders");
        fillLog();

        for (int i = 0; i < 5; i++) {
            runRetention();
        }

        assertThat(minOffset()).isEqualTo(15);
        assertThat(deadLetterIds())
                .as("neither what was acknowledged nor what was never delivered")
                .containsExactlyInAnyOrder("M0", "M1", "M2", "M4", "M5", "M6", "M7", "M8", "M9");
        assertThat(deadLetters())
                .allSatisfy(deadLetter -> assertThat(deadLetter.getUserPropertiesMap())
                        .containsEntry("DLQ_REASON", "expired")
                        .containsEntry("DLQ_ATTEMPTS", "1"));
        assertThat(leader.groupTable.group("g").orElseThrow().queues())
                .singleElement()
                .satisfies(queue -> assertThat(queue.deletedUnreadCount()).isEqualTo(5));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedMessageIsDeadLetteredBeforeItsStartOffsetPassesIt(boolean moved) {
        publish(3);
        acknowledge(receive(false).messages().get(1));
        advanceTime(11);
        if (moved) {
            TrimFixture.moveAndTrimWholeLog(leader);
        }
        var settings = BrokerFixtures.retentionSettings(Optional.empty(), Optional.of(Duration.ofSeconds(1)));
        leader.commit(new ConfigureTopic(loop.millis(), "orders", settings));

        runRetention();

        assertThat(minOffset()).isEqualTo(3);
        assertThat(deadLetterIds()).containsExactlyInAnyOrder("M0", "M2");
    }

    @ParameterizedTest
    @ValueSource(ints = {20, Feature.LEVEL_SUPPORTED})
    void unackedMessagesOfAProtectedTopicSurviveRetentionAndAreRedelivered(int level) {
        leader.startAtLevel(level);
        publish(10);
        assertThat(receive(false).messages()).hasSize(10);
        advanceTime(11);
        fillLog();

        for (int i = 0; i < 5; i++) {
            runRetention();
        }

        assertThat(leader.queues.firstOffsetInLog(1, 1)).isEqualTo(10);
        assertThat(minOffset()).isZero();
        assertThat(deadLetterIds()).isEmpty();
        assertThat(receive(false).messages()).hasSize(10);
    }

    /** Consumers that have left send no receives, so their last attempts end only when the leader checks them. */
    @AtEachRetentionLevel
    void newLeaderDeadLettersExpiringMessagesWithoutAReceive(int level) {
        leader.startAtLevel(level);
        publish(10);
        setRetryPolicy(1);
        receive(false);
        advanceTime(1);
        failOver();
        retention = retention();
        advanceTime(11);
        endProtectionOf("orders");
        fillLog();

        runRetention();

        assertThat(minOffset()).isEqualTo(10);
        assertThat(deadLetterIds()).hasSize(10).doesNotHaveDuplicates();
        assertThat(consumeService.progress().subscriptions().subscriptions())
                .as("forgotten again")
                .isEmpty();
    }

    @AtEachRetentionLevel
    void newLeaderResumesAnInterruptedMoveToTheDlq(int level) {
        leader.startAtLevel(level);
        publish(10);
        receive(false);
        advanceTime(11);
        endProtectionOf("orders");
        fillLog();
        leader.raft.pauseCommits();
        retention.check();
        loop.runUntilIdle();
        failOver();
        retention = retention();

        for (int i = 0; i < 5; i++) {
            runRetention();
        }

        assertThat(minOffset()).isEqualTo(10);
        assertThat(deadLetterIds()).hasSize(10).doesNotHaveDuplicates();
        assertThat(consumeService.progress().subscriptions().subscriptions())
                .as("forgotten again")
                .isEmpty();
    }

    @AtEachRetentionLevel
    void consumerCanStillAckAMessageThatExpiredInFlight(int level) {
        leader.startAtLevel(level);
        publish(1);
        Message message = receive(false).messages().get(0);
        advanceTime(1);
        endProtectionOf("orders");
        fillLog();
        runRetention();

        assertThat(deadLetterIds()).containsExactly("M0");
        assertThat(acknowledge(message)).isEqualTo(Code.OK);
        assertThat(deadLetterIds()).containsExactly("M0");
    }

    @AtEachRetentionLevel
    void messageIsDeadLetteredDespiteAConcurrentLeaseExtension(int level) {
        leader.startAtLevel(level);
        publish(1);
        Message message = receive(false).messages().get(0);
        advanceTime(1);
        endProtectionOf("orders");
        fillLog();
        leader.raft.pauseCommits();
        retention.check();
        loop.runUntilIdle();
        changeInvisibility(message, 20, "grpc-java");
        leader.raft.resumeCommits();
        loop.runUntilIdle();
        advanceTime(60);

        assertThat(deadLetterIds()).containsExactly("M0");
        assertThat(receive(false).hasResponse()).isFalse();
    }

    @AtEachRetentionLevel
    void trimDoesNotWaitForever(int level) {
        leader.startAtLevel(level);
        publish(3);
        receive(false);
        advanceTime(11);
        endProtectionOf("orders");
        fillLog();
        leader.raft.pauseCommits();
        runRetention();
        advanceTime(9);
        int entries = leader.raft.entries().size();
        advanceTime(2);
        leader.raft.resumeCommits();
        loop.runUntilIdle();

        assertThat(leader.raft.entries()).hasSizeGreaterThan(entries);
        assertThat(minOffset()).isEqualTo(3);
    }

    @AtEachRetentionLevel
    void shortTopicRetentionAlsoDeadLettersFailedMessages(int level) {
        leader.startAtLevel(level);
        leader.commit(new CreateTopic(loop.millis(), "orders", 2, Duration.ofHours(1)));
        leader.commit(new CreateTopic(loop.millis(), "archive", 1, Duration.ofDays(3)));
        publish(4);
        receive(false);
        advanceTime(4000);

        runRetention();

        assertThat(leader.queues.trimIndex()).isZero();
        assertThat(minOffset()).isEqualTo(4);
        assertThat(deadLetterIds()).containsExactlyInAnyOrder("M0", "M1", "M2", "M3");
    }

    @AtEachRetentionLevel
    void retentionAlsoDeletesDeadLetters(int level) {
        leader.startAtLevel(level);
        setRetryPolicy(1);
        publish(1);
        receive(false);
        advanceTime(11);
        assertThat(deadLetters()).hasSize(1);
        var request = ConsumingFixture.receiveRequest("readers");
        Sink sink = receiveFrom(DLQ_TOPIC, client("grpc-java"), request);
        assertThat(sink.messages()).hasSize(1);
        advanceTime(1);
        endProtectionOf(DLQ_TOPIC);
        fillLog();

        for (int i = 0; i < 5; i++) {
            runRetention();
        }

        assertThat(deadLetters()).isEmpty();
        assertThat(leader.topics.topic("%DLQ%readers")).isEmpty();
    }

    @AtEachRetentionLevel
    void pausingAGroupDoesNotPreventRetentionDeletion(int level) {
        leader.startAtLevel(level);
        publish(2);
        receive(false);
        advanceTime(11);
        leader.commit(new ConfigureConsumerGroup(
                1, "g", TestSettings.pausedUntil(loop.millis() + 3_600_000, "a bad release")));
        endProtectionOf("orders");
        fillLog();

        runRetention();

        assertThat(deadLetterIds()).containsExactlyInAnyOrder("M0", "M1");
    }

    private void fillLogToPercent(int percent) {
        fillLog();
        int topicId = leader.topics.topic("filler").orElseThrow().topicId();
        int bytes = (int) (LOG_BYTES_MAX / 100L * percent - leader.raft.status().logBytes());
        leader.commit(new PublishBatch.Builder(topicId, 0, loop.millis(), ClientHash.NONE, 1, bytes)
                .add(ByteBuffer.allocate(bytes), 0, bytes, 0)
                .build());
    }

    @AtEachRetentionLevel
    void messagesAreDeadLetteredEvenWhileAFullLogRejectsSends(int level) {
        leader.startAtLevel(level);
        publish(2);
        receive(false);
        advanceTime(11);
        endProtectionOf("orders");
        fillLogToPercent(91);

        runRetention();

        assertThat(retention.gate().rejectionReason()).isPresent();
        assertThat(minOffset()).isEqualTo(2);
        assertThat(deadLetterIds()).containsExactlyInAnyOrder("M0", "M1");
    }

    @AtEachRetentionLevel
    void messagesAreReportedAsLostIfTheLogIsTooFullForDeadLettering(int level) {
        leader.startAtLevel(level);
        publish(2);
        receive(false);
        advanceTime(11);
        endProtectionOf("orders");
        fillLogToPercent(96);
        Logger logger = (Logger) LoggerFactory.getLogger(RetentionDeadLetterJob.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        logger.addAppender(logged);
        logger.setLevel(Level.INFO);
        try {
            runRetention();
            assertThat(minOffset()).isEqualTo(2);
            runRetention();
            runRetention();
            fillLog();
            runRetention(); // This trim finds the leases of the deleted messages.
            advanceTime(1);
        } finally {
            logger.setLevel(null);
            logger.detachAppender(logged);
        }

        assertThat(deadLetters()).isEmpty();
        assertThat(logged.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .as("one warning per deletion; an expiry and a cut are separate ones")
                .hasSize(leader.features.isOn(Feature.HISTORY_FILES) ? 2 : 1)
                .allMatch(message -> message.contains("the log is full"));
        assertThat(leader.groupTable.group("g").orElseThrow().queues())
                .singleElement()
                .satisfies(queue -> assertThat(queue.inFlight()).isZero())
                .satisfies(queue -> assertThat(queue.deletedUnreadCount()).isEqualTo(2));
    }

    @Test
    void messageExpiringDuringTrimPreparationIsKeptUntilTheNextTrim() {
        leader.commit(new CreateTopic(loop.millis(), "orders", 2, Duration.ofHours(1)));
        publish(1);
        receive(false);
        advanceTime(3595);
        leader.commit(new CreateTopic(loop.millis() + 10_000, "archive", 1, Duration.ofDays(3)));

        runRetention();
        assertThat(minOffset()).isZero();

        advanceTime(600);
        runRetention();
        assertThat(minOffset()).isOne();
        assertThat(deadLetterIds()).containsExactly("M0");
    }

    @Test
    void nothingIsDeadLetteredBelowTheFeatureLevel() {
        leader.startAtLevel(Feature.DELIVERY_ATTEMPTS.level() - 1);
        publish(2);
        receive(false);
        advanceTime(11);
        fillLog();

        runRetention();

        assertThat(minOffset()).isEqualTo(2);
        assertThat(deadLetters()).isEmpty();
    }

    @AtEachRetentionLevel
    void failedMessagesOfTheTopicThatFillsTheLogAreDeadLettered(int level) {
        leader.startAtLevel(level);
        publish(2);
        receive(false);
        advanceTime(11);
        while (leader.raft.status().logBytes() < LOG_BYTES_MAX * 4 / 5) {
            publish(10);
        }

        runRetention();

        assertThat(minOffset()).isGreaterThan(2);
        assertThat(deadLetterIds()).containsExactlyInAnyOrder("M0", "M1");
    }
}
