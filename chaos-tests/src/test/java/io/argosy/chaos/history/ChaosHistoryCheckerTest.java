package io.argosy.chaos.history;

import static io.argosy.chaos.history.ChaosConsumerGroup.SIMPLE;
import static io.argosy.chaos.history.ChaosMessageKind.FAILING;
import static io.argosy.chaos.history.ChaosMessageKind.LATER;
import static io.argosy.chaos.history.ChaosMessageKind.ORDERED;
import static io.argosy.chaos.history.ChaosMessageKind.SEQUENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows that the checker detects each kind of violation, and accepts valid histories. */
class ChaosHistoryCheckerTest {

    private static final Set<ChaosConsumerGroup> GROUPS = EnumSet.of(
            SIMPLE,
            ChaosConsumerGroup.ORDERED,
            ChaosConsumerGroup.REFUSING,
            ChaosConsumerGroup.PROCESSING,
            ChaosConsumerGroup.STUCK);
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Builds a history. Times are in milliseconds. */
    static final class HistoryBuilder {
        private final ChaosHistoryChecker history = new ChaosHistoryChecker(0, 0);

        HistoryBuilder sent(long id, ChaosMessageKind kind, long atMillis) {
            return sent(id, kind, 0, atMillis, 0);
        }

        HistoryBuilder sent(long id, ChaosMessageKind kind, long tag, long atMillis, long dueMillis) {
            return add(HistoryEvent.sent(id, kind, tag, atMillis * NANOS_PER_MILLI, dueMillis));
        }

        HistoryBuilder stored(long id, long offset, long atMillis) {
            return add(HistoryEvent.stored(id, 0, offset, atMillis * NANOS_PER_MILLI));
        }

        HistoryBuilder delivered(ChaosConsumerGroup group, long id, long askedMillis, long atMillis) {
            return add(HistoryEvent.delivered(
                    group, id, askedMillis * NANOS_PER_MILLI, atMillis * NANOS_PER_MILLI, atMillis));
        }

        HistoryBuilder acked(ChaosConsumerGroup group, long id, long startMillis, long atMillis) {
            return add(HistoryEvent.acknowledged(group, id, startMillis * NANOS_PER_MILLI, atMillis * NANOS_PER_MILLI));
        }

        /** A push consumer begins to work on it. */
        HistoryBuilder processingStarted(long client, long id, long atMillis) {
            return add(HistoryEvent.delivered(ChaosConsumerGroup.ORDERED, id, 0, atMillis * NANOS_PER_MILLI, atMillis)
                    .withClient(client));
        }

        HistoryBuilder processingEnded(long client, long id, long atMillis) {
            return add(HistoryEvent.ackStarted(ChaosConsumerGroup.ORDERED, id, atMillis * NANOS_PER_MILLI)
                    .withClient(client));
        }

        /** Two messages of one message group. */
        HistoryBuilder twoFifoMessages() {
            return sent(0, SEQUENCE, 3, 1, 0)
                    .sent(1, SEQUENCE, 3, 2, 0)
                    .foundInQueue(0, 0)
                    .foundInQueue(1, 1);
        }

        HistoryBuilder foundInQueue(long offset, long id) {
            return add(HistoryEvent.foundInQueue(0, offset, id));
        }

        HistoryBuilder add(HistoryEvent event) {
            history.add(event);
            return this;
        }

        /** Retention deletes a message from before the consumer group's start, one that it got and one that it missed. */
        void trimThreeMessages(long counted) {
            sent(0, ORDERED, 1).stored(0, 0, 2).normalHistory(1, 1);
            sent(2, ORDERED, 20).stored(2, 2, 21);
            history.onTrimmed(0, 3);
            history.checkDeletions(SIMPLE, counted);
        }

        /** Sent, stored and delivered, all in order. */
        HistoryBuilder normalHistory(long id, long offset) {
            return sent(id, ORDERED, 10 * id)
                    .stored(id, offset, 10 * id + 1)
                    .delivered(SIMPLE, id, 10 * id + 2, 10 * id + 3);
        }

        void assertNoViolation() {
            history.finish(GROUPS, true);
            assertThat(history.anomalies().isEmpty()).isTrue();
        }

        void assertViolations(GuaranteeViolation kind, long count) {
            history.finish(GROUPS, true);
            assertThat(history.anomalies().count(kind)).isEqualTo(count);
        }
    }

    private static Arguments badHistory(GuaranteeViolation anomaly, Consumer<HistoryBuilder> what) {
        return Arguments.of(anomaly, what);
    }

    static Stream<Arguments> badHistories() {
        return Stream.of(
                badHistory(
                        GuaranteeViolation.LOST,
                        events -> events.normalHistory(0, 0).normalHistory(1, 1).foundInQueue(0, 0)),
                badHistory(
                        GuaranteeViolation.UNDELIVERED,
                        events -> events.sent(0, ORDERED, 1).stored(0, 0, 2).foundInQueue(0, 0)),
                badHistory(GuaranteeViolation.UNCOUNTED, events -> events.trimThreeMessages(0)),
                // The message is stored although its send was never acknowledged.
                badHistory(
                        GuaranteeViolation.UNDELIVERED,
                        events -> events.sent(0, ORDERED, 1)
                                .add(HistoryEvent.sendOutcomeUnknown(0, 2))
                                .foundInQueue(0, 0)),
                // A leader delivered a message that its successor never had.
                badHistory(
                        GuaranteeViolation.VANISHED,
                        events -> events.sent(0, ORDERED, 1)
                                .add(HistoryEvent.sendOutcomeUnknown(0, 2))
                                .delivered(SIMPLE, 0, 1, 2)),
                badHistory(GuaranteeViolation.REFUSED, events -> {
                    for (int i = 0; i < 70; i++) {
                        events.sent(i, LATER, 1_000L * i).add(HistoryEvent.sendOutcomeUnknown(i, 1_000L * i + 1));
                    }
                }),
                badHistory(GuaranteeViolation.PHANTOM, events -> events.foundInQueue(0, 5)),
                badHistory(GuaranteeViolation.PHANTOM, events -> events.delivered(SIMPLE, 7L << 32, 1, 2)),
                badHistory(GuaranteeViolation.PHANTOM, events -> events.foundInQueue(0, -7)),
                badHistory(GuaranteeViolation.CORRUPT, events -> events.add(HistoryEvent.corruptMessageReceived(0, 3))),
                badHistory(
                        GuaranteeViolation.ABORTED,
                        events -> events.sent(0, ORDERED, 1)
                                .add(HistoryEvent.notStored(0, 2))
                                .foundInQueue(0, 0)),
                badHistory(
                        GuaranteeViolation.ABORTED,
                        events -> events.sent(0, ORDERED, 1)
                                .delivered(SIMPLE, 0, 1, 2)
                                .add(HistoryEvent.notStored(0, 2))),
                // Recalled after it was acknowledged.
                badHistory(
                        GuaranteeViolation.ABORTED,
                        events -> events.sent(0, LATER, 0, 1, 5)
                                .add(HistoryEvent.notStored(0, 3))
                                .delivered(SIMPLE, 0, 5, 6)),
                // A transaction that was never committed.
                badHistory(
                        GuaranteeViolation.ABORTED,
                        events -> events.sent(0, ChaosMessageKind.HALF, 1).delivered(SIMPLE, 0, 1, 2)),
                badHistory(
                        GuaranteeViolation.BEFORE_COMMIT,
                        events -> events.sent(0, ChaosMessageKind.HALF, 1)
                                .delivered(SIMPLE, 0, 1, 2)
                                .add(HistoryEvent.transactionCommitStarted(0, 3 * NANOS_PER_MILLI))),
                badHistory(
                        GuaranteeViolation.EARLY,
                        events -> events.sent(0, LATER, 0, 1, 100).delivered(SIMPLE, 0, 98, 99)),
                badHistory(
                        GuaranteeViolation.TWICE,
                        events -> events.normalHistory(0, 0).foundInQueue(0, 0).foundInQueue(1, 0)),
                badHistory(
                        GuaranteeViolation.TORN,
                        events -> events.sent(0, ChaosMessageKind.TOGETHER, 9, 1, 0)
                                .sent(1, ChaosMessageKind.TOGETHER, 9, 1, 0)
                                .foundInQueue(0, 0)),
                // At the edge of a block.
                badHistory(GuaranteeViolation.TORN, events -> {
                    events.sent(4095, ChaosMessageKind.TOGETHER, 9, 1, 0)
                            .sent(4096, ChaosMessageKind.TOGETHER, 9, 1, 0);
                    events.foundInQueue(0, 4095);
                }),
                badHistory(
                        GuaranteeViolation.MOVED,
                        events -> events.normalHistory(0, 1).foundInQueue(0, 0)),
                badHistory(
                        GuaranteeViolation.GAP,
                        events -> events.normalHistory(0, 1).foundInQueue(1, 0)),
                badHistory(
                        GuaranteeViolation.DISORDER,
                        events -> events.normalHistory(0, 1)
                                .normalHistory(1, 0)
                                .foundInQueue(0, 1)
                                .foundInQueue(1, 0)),
                // Of two producers: the first was there before the second began.
                badHistory(GuaranteeViolation.DISORDER, events -> {
                    long other = 1L << 32;
                    events.sent(0, ChaosMessageKind.PLAIN, 1)
                            .stored(0, 1, 2)
                            .sent(other, ChaosMessageKind.PLAIN, 5)
                            .stored(other, 0, 6);
                    events.foundInQueue(0, other).foundInQueue(1, 0);
                }),
                badHistory(GuaranteeViolation.OVERTAKEN, events -> {
                    events.sent(0, SEQUENCE, 3, 1, 0).sent(1, SEQUENCE, 3, 2, 0);
                    events.delivered(ChaosConsumerGroup.ORDERED, 0, 3, 4)
                            .delivered(ChaosConsumerGroup.ORDERED, 1, 5, 6)
                            .acked(ChaosConsumerGroup.ORDERED, 0, 7, 8);
                    events.foundInQueue(0, 0).foundInQueue(1, 1);
                }),
                // The next one begins before the first is a dead letter, or done.
                badHistory(
                        GuaranteeViolation.OVERTAKEN,
                        events -> events.twoFifoMessages()
                                .processingStarted(1, 0, 10)
                                .processingStarted(2, 1, 20)
                                .processingEnded(2, 1, 21)),
                // Two copies of one message, at two consumers and at one.
                badHistory(
                        GuaranteeViolation.AT_ONCE,
                        events -> events.twoFifoMessages()
                                .processingStarted(1, 0, 10)
                                .processingStarted(2, 0, 20)),
                badHistory(
                        GuaranteeViolation.AT_ONCE,
                        events -> events.twoFifoMessages()
                                .processingStarted(1, 0, 10)
                                .processingStarted(1, 0, 20)),
                // A change of leader forgot that the first one was done, or that a living consumer has it.
                badHistory(
                        GuaranteeViolation.AT_ONCE,
                        events -> events.twoFifoMessages()
                                .processingStarted(1, 0, 10)
                                .processingEnded(1, 0, 11)
                                .processingStarted(1, 1, 12)
                                .processingStarted(2, 0, 50_000)),
                badHistory(GuaranteeViolation.AT_ONCE, events -> {
                    events.twoFifoMessages().processingStarted(1, 0, 10_000).processingStarted(2, 0, 41_000);
                    events.history.onFaultPeriod(12_000 * NANOS_PER_MILLI, 20_000 * NANOS_PER_MILLI);
                }),
                // A message that was in flight during a fault may be redelivered, but not immediately.
                badHistory(GuaranteeViolation.AT_ONCE, events -> {
                    events.twoFifoMessages().processingStarted(1, 0, 13_000).processingStarted(2, 0, 16_000);
                    events.history.onFaultPeriod(12_000 * NANOS_PER_MILLI, 20_000 * NANOS_PER_MILLI);
                }),
                // A briefly paused client has not disconnected.
                badHistory(GuaranteeViolation.AT_ONCE, events -> {
                    events.twoFifoMessages().processingStarted(1, 0, 10_000).processingStarted(2, 0, 18_000);
                    events.history.onClientPaused(1, 11_000 * NANOS_PER_MILLI, 17_000 * NANOS_PER_MILLI);
                }),
                // One message group in two queues.
                badHistory(GuaranteeViolation.DISORDER, events -> {
                    events.sent(0, SEQUENCE, 3, 1, 0).sent(1, SEQUENCE, 3, 2, 0);
                    events.add(HistoryEvent.foundInQueue(0, 0, 0)).add(HistoryEvent.foundInQueue(1, 0, 1));
                }),
                badHistory(
                        GuaranteeViolation.SKIPPED,
                        events -> events.add(HistoryEvent.readStarted(ChaosConsumerGroup.SEEKING, 1, 0, 4))
                                .add(HistoryEvent.polled(ChaosConsumerGroup.SEEKING, 1, 0, 4))
                                .add(HistoryEvent.polled(ChaosConsumerGroup.SEEKING, 1, 0, 6))),
                badHistory(
                        GuaranteeViolation.SKIPPED,
                        events -> events.add(HistoryEvent.readStarted(ChaosConsumerGroup.SEEKING, 1, 0, 4))
                                .add(HistoryEvent.polled(ChaosConsumerGroup.SEEKING, 1, 0, 3))),
                badHistory(
                        GuaranteeViolation.BACKWARDS,
                        events -> events.add(HistoryEvent.offsetCommitted(ChaosConsumerGroup.SHARED, 0, 10, 5))
                                .add(HistoryEvent.resumedAtOffset(ChaosConsumerGroup.SHARED, 0, 4, 6))),
                badHistory(
                        GuaranteeViolation.AFTER_ACK,
                        events -> events.normalHistory(0, 0)
                                .acked(SIMPLE, 0, 10, 11)
                                .delivered(SIMPLE, 0, 12, 13)),
                // All messages are redelivered to push consumers long after their acknowledgement.
                badHistory(GuaranteeViolation.AFTER_ACK, events -> {
                    for (int i = 0; i < 200; i++) {
                        events.sent(i, SEQUENCE, i, i, 0).delivered(ChaosConsumerGroup.ORDERED, i, i, i);
                        events.add(HistoryEvent.ackStarted(ChaosConsumerGroup.ORDERED, i, i * NANOS_PER_MILLI))
                                .delivered(ChaosConsumerGroup.ORDERED, i, i, i + 60_000);
                    }
                }),
                badHistory(
                        GuaranteeViolation.PROCESSED_TWICE,
                        events -> events.sent(0, FAILING, 1)
                                .stored(0, 0, 2)
                                .delivered(ChaosConsumerGroup.PROCESSING, 0, 3, 4)
                                .delivered(ChaosConsumerGroup.PROCESSING, 0, 5, 6)),
                badHistory(
                        GuaranteeViolation.LETTER_LOST,
                        events -> events.sent(0, FAILING, 1).stored(0, 0, 2)),
                badHistory(
                        GuaranteeViolation.LETTER_TWICE,
                        events -> events.sent(0, FAILING, 1)
                                .stored(0, 0, 2)
                                .add(HistoryEvent.deadLettered(ChaosConsumerGroup.REFUSING, 0))
                                .add(HistoryEvent.deadLettered(ChaosConsumerGroup.REFUSING, 0))),
                // An operator moved the first one, and it is nowhere.
                badHistory(
                        GuaranteeViolation.LETTER_LOST,
                        events -> events.sent(0, ChaosMessageKind.STUCK, 1)
                                .stored(0, 0, 2)
                                .delivered(ChaosConsumerGroup.STUCK, 0, 3, 4)),
                // The first message crashed its consumers, and the next was dead-lettered without a delivery.
                badHistory(
                        GuaranteeViolation.LETTER_EARLY,
                        events -> events.sent(0, ChaosMessageKind.STUCK, 1)
                                .sent(1, ChaosMessageKind.WAITING, 2)
                                .delivered(ChaosConsumerGroup.STUCK, 0, 3, 4)
                                .delivered(ChaosConsumerGroup.STUCK, 0, 5, 6)
                                .add(HistoryEvent.deadLettered(ChaosConsumerGroup.STUCK, 0))
                                .add(HistoryEvent.deadLettered(ChaosConsumerGroup.STUCK, 1))),
                // The first message was dead-lettered, but the next is still not delivered.
                badHistory(
                        GuaranteeViolation.UNDELIVERED,
                        events -> events.sent(0, ChaosMessageKind.STUCK, 1)
                                .sent(1, ChaosMessageKind.WAITING, 2)
                                .stored(1, 1, 3)
                                .delivered(ChaosConsumerGroup.STUCK, 0, 3, 4)
                                .add(HistoryEvent.deadLettered(ChaosConsumerGroup.STUCK, 0))
                                .foundInQueue(0, 0)
                                .foundInQueue(1, 1)));
    }

    @ParameterizedTest
    @MethodSource("badHistories")
    void eachAnomalyIsFound(GuaranteeViolation anomaly, Consumer<HistoryBuilder> bad) {
        HistoryBuilder events = new HistoryBuilder();

        bad.accept(events);
        events.history.finish(GROUPS, true);

        assertThat(events.history.anomalies().count(anomaly))
                .as(anomaly.description())
                .isPositive();
        assertThat(events.history.anomalies().examples())
                .anySatisfy(example -> assertThat(example.kind()).isEqualTo(anomaly));
    }

    @Test
    void everyAnomalyHasAnExampleHistory() {
        // Only the checkers of floods and of key order report these, and their tests have the histories.
        var ofOthers =
                EnumSet.of(GuaranteeViolation.BLOCKED, GuaranteeViolation.OVER_RESERVE, GuaranteeViolation.KEY_MOVED);

        assertThat(badHistories().map(history -> history.get()[0]))
                .contains(EnumSet.complementOf(ofOthers).toArray());
    }

    @Test
    void sendWithUnknownOutcomeMayOrMayNotBeStored() {
        HistoryBuilder events = new HistoryBuilder().sent(0, ORDERED, 1).sent(1, ORDERED, 2);
        events.add(HistoryEvent.sendOutcomeUnknown(0, 3))
                .add(HistoryEvent.sendOutcomeUnknown(1, 3))
                .foundInQueue(0, 0)
                .delivered(SIMPLE, 0, 4, 5);

        ChaosHistoryChecker.Totals totals = events.history.finish(GROUPS, true);

        assertThat(events.history.anomalies().isEmpty()).isTrue();
        assertThat(totals.unknownOutcomes()).isEqualTo(2);
        assertThat(totals.storedWithUnknownOutcome()).isEqualTo(1);
    }

    @Test
    void reportedDeletionCountNeedsToCoverOnlyUnconsumedMessages() {
        HistoryBuilder events = new HistoryBuilder();

        events.trimThreeMessages(1);

        assertThat(events.history.anomalies().isEmpty()).isTrue();
    }

    /** Stores two messages, of which retention deletes the first. */
    private static HistoryBuilder historyWithFirstMessageTrimmed() {
        HistoryBuilder events = new HistoryBuilder();
        events.sent(0, ORDERED, 1).stored(0, 0, 2).normalHistory(1, 1);
        events.history.onTrimmed(0, 1);
        return events.foundInQueue(1, 1);
    }

    @Test
    void messageDeletedByRetentionIsNotLost() {
        historyWithFirstMessageTrimmed().assertNoViolation();
    }

    /** A group had the first one when its part of the log was deleted. The second one is still there. */
    @Test
    void earlyDeadLetteringIsAllowedOnlyForMessagesDeletedByRetention() {
        HistoryBuilder events = historyWithFirstMessageTrimmed()
                .add(HistoryEvent.deadLettered(SIMPLE, 0))
                .add(HistoryEvent.deadLettered(SIMPLE, 1));

        assertThat(events.history.outstandingMessageCount(GROUPS)).isZero();
        events.assertViolations(GuaranteeViolation.LETTER_EARLY, 1);
    }

    /** It was recalled, delivered all the same, and then the log lost it. */
    @Test
    void deliveryOfARecalledMessageIsAViolationEvenAfterALogTrim() {
        HistoryBuilder events = new HistoryBuilder().sent(0, LATER, 0, 1, 5).add(HistoryEvent.notStored(0, 3));
        events.delivered(SIMPLE, 0, 5, 6).normalHistory(1, 1);
        events.history.onTrimmed(0, 1);
        events.foundInQueue(1, 1);

        events.assertViolations(GuaranteeViolation.ABORTED, 1);
    }

    /** The send was acknowledged without an offset, long after the messages that retention deleted. */
    @Test
    void missingMessageNewerThanTheTrimIsLost() {
        HistoryBuilder events = new HistoryBuilder()
                .sent(0, ChaosMessageKind.PLAIN, 1)
                .stored(0, 0, 2)
                .normalHistory(1, 1);
        events.sent(2, ChaosMessageKind.PLAIN, 5_000).add(HistoryEvent.stored(2, 5_001 * NANOS_PER_MILLI));
        events.history.onTrimmed(0, 1);
        events.foundInQueue(1, 1);

        events.assertViolations(GuaranteeViolation.LOST, 1);
    }

    @Test
    void emptiedQueueExplainsAMissingMessageWithoutAnOffsetOnlyInItsOwnTopic() {
        historyWithEmptiedQueue(ChaosTopic.MAIN).assertNoViolation();
        historyWithEmptiedQueue(ChaosTopic.FAILING).assertViolations(GuaranteeViolation.LOST, 1);
    }

    @Test
    void emptiedQueueExplainsNoMoreMissingMessagesThanItHadOffsets() {
        HistoryBuilder events = historyWithEmptiedQueue(ChaosTopic.MAIN)
                .sent(1, ChaosMessageKind.PLAIN, 5)
                .add(HistoryEvent.stored(1, 6 * NANOS_PER_MILLI))
                .delivered(SIMPLE, 1, 7, 8);

        events.assertViolations(GuaranteeViolation.LOST, 2);
    }

    @Test
    void offsetOfAKnownMessageInAnEmptiedQueueExplainsNoOtherMessage() {
        historyWithEmptiedQueue(ChaosTopic.MAIN).normalHistory(1, 0).assertViolations(GuaranteeViolation.LOST, 1);
    }

    private static HistoryBuilder historyWithEmptiedQueue(ChaosTopic topic) {
        HistoryBuilder events = new HistoryBuilder()
                .sent(0, ChaosMessageKind.PLAIN, 1)
                .add(HistoryEvent.stored(0, 2 * NANOS_PER_MILLI))
                .delivered(SIMPLE, 0, 3, 4);
        events.history.onTrimmed(topic.queueKey(0), 1);
        return events;
    }

    @Test
    void pullConsumerMaySkipMessagesDeletedByRetention() {
        HistoryBuilder events = new HistoryBuilder()
                .add(HistoryEvent.readStarted(ChaosConsumerGroup.SHARED, 1, 0, 0))
                .add(HistoryEvent.polled(ChaosConsumerGroup.SHARED, 1, 0, 7));
        events.history.onTrimmed(0, 7);

        events.assertNoViolation();
    }

    @Test
    void messageGroupContinuesAfterAMessageIsProcessed() {
        HistoryBuilder events = new HistoryBuilder().sent(0, SEQUENCE, 3, 1, 0).sent(1, SEQUENCE, 3, 2, 0);
        // The first acknowledgement was lost, and the message came again.
        events.delivered(ChaosConsumerGroup.ORDERED, 0, 3, 4)
                .add(HistoryEvent.ackStarted(ChaosConsumerGroup.ORDERED, 0, 5 * NANOS_PER_MILLI));
        events.delivered(ChaosConsumerGroup.ORDERED, 1, 6, 7)
                .add(HistoryEvent.ackStarted(ChaosConsumerGroup.ORDERED, 1, 8 * NANOS_PER_MILLI))
                .delivered(ChaosConsumerGroup.ORDERED, 0, 8, 9)
                .foundInQueue(0, 0)
                .foundInQueue(1, 1);

        events.assertNoViolation();
    }

    private static HistoryBuilder duplicateDelivery() {
        return new HistoryBuilder()
                .twoFifoMessages()
                .processingStarted(1, 0, 13_000)
                .processingStarted(2, 0, 44_000)
                .processingEnded(2, 0, 44_001)
                .processingStarted(2, 1, 44_002);
    }

    /** What the documents say of clients that seem gone, and of messages that may not have arrived. */
    static Stream<Consumer<ChaosHistoryChecker>> redeliveryCauses() {
        return Stream.of(
                history -> history.onFaultPeriod(12_000 * NANOS_PER_MILLI, 20_000 * NANOS_PER_MILLI),
                history -> history.onClientExit(1, 30_000 * NANOS_PER_MILLI),
                history -> history.onClientPaused(1, 14_000 * NANOS_PER_MILLI, 60_000 * NANOS_PER_MILLI),
                history -> history.onConsumersStopping(43_000 * NANOS_PER_MILLI));
    }

    @ParameterizedTest
    @MethodSource("redeliveryCauses")
    void redeliveryIsAllowedIfTheFirstDeliveryAppearsLost(Consumer<ChaosHistoryChecker> excuse) {
        HistoryBuilder good = duplicateDelivery();
        excuse.accept(good.history);
        HistoryBuilder bad = duplicateDelivery();
        bad.history.finish(GROUPS, true);

        good.assertNoViolation();
        assertThat(bad.history.anomalies().count(GuaranteeViolation.AT_ONCE)).isPositive();
    }

    @ParameterizedTest
    @CsvSource({
        "OFFICIAL_ORDERED, 17, 48, 0",
        "NODE_ORDERED, 99, 130, 0",
        "ORDERED, 17, 48, 1",
        "OFFICIAL_ORDERED, 5, 48, 1",
        "OFFICIAL_ORDERED, 40, 48, 1",
        "OFFICIAL_ORDERED, 101, 132, 1"
    })
    void failoverOrLostConnectionShortensOnlyRecentLeasesThatCannotBeRenewed(
            ChaosConsumerGroup group, long causeSecond, long redeliverySecond, long violations) {
        for (ObjLongConsumer<ChaosHistoryChecker> cause : List.<ObjLongConsumer<ChaosHistoryChecker>>of(
                ChaosHistoryChecker::onLeaderChanged, ChaosHistoryChecker::onConnectionsLost)) {
            HistoryBuilder events = new HistoryBuilder().twoFifoMessages();
            for (long millis : new long[] {10_000, redeliverySecond * 1000}) {
                events.add(HistoryEvent.delivered(group, 0, 0, millis * NANOS_PER_MILLI, millis)
                        .withClient(1));
            }
            cause.accept(events.history, causeSecond * 1000 * NANOS_PER_MILLI);

            events.assertViolations(GuaranteeViolation.AT_ONCE, violations);
        }
    }

    /** The consumer works on the first copy still when it is done with the second one. */
    @Test
    void messageGroupContinuesAfterARedeliveryToTheSameConsumer() {
        HistoryBuilder events = new HistoryBuilder()
                .twoFifoMessages()
                .processingStarted(1, 0, 13_000)
                .processingStarted(1, 0, 44_000);
        events.processingEnded(1, 0, 44_010)
                .processingStarted(1, 1, 44_300)
                .processingEnded(1, 1, 44_310)
                .processingEnded(1, 0, 53_000);
        events.history.onFaultPeriod(12_000 * NANOS_PER_MILLI, 20_000 * NANOS_PER_MILLI);

        events.assertNoViolation();
    }

    @Test
    void duplicateMayBeRetriedWhileTheSameConsumerProcessesTheOriginal() {
        HistoryBuilder events = new HistoryBuilder()
                .twoFifoMessages()
                .processingStarted(1, 0, 13_000)
                .processingStarted(1, 0, 44_000);
        events.add(HistoryEvent.processingFailed(ChaosConsumerGroup.ORDERED, 0, 44_010 * NANOS_PER_MILLI)
                .withClient(1));
        events.processingStarted(1, 0, 45_000).processingEnded(1, 0, 45_010);
        events.processingStarted(1, 1, 45_300).processingEnded(1, 1, 45_310).processingEnded(1, 0, 53_000);
        events.history.onFaultPeriod(12_000 * NANOS_PER_MILLI, 20_000 * NANOS_PER_MILLI);

        events.assertNoViolation();
    }

    /** The first message crashed both of its consumers, or an operator moved it. */
    @Test
    void messageGroupContinuesAfterADeadLetter() {
        HistoryBuilder events =
                new HistoryBuilder().sent(0, ChaosMessageKind.STUCK, 1).sent(1, ChaosMessageKind.WAITING, 2);
        events.add(HistoryEvent.delivered(ChaosConsumerGroup.STUCK, 0, 0, 3 * NANOS_PER_MILLI, 3)
                .withClient(1));
        events.history.onClientExit(1, 4 * NANOS_PER_MILLI);
        events.add(HistoryEvent.delivered(ChaosConsumerGroup.STUCK, 0, 0, 5 * NANOS_PER_MILLI, 5)
                        .withClient(2))
                .add(HistoryEvent.processingFailed(ChaosConsumerGroup.STUCK, 0, 6 * NANOS_PER_MILLI)
                        .withClient(2))
                .add(HistoryEvent.delivered(ChaosConsumerGroup.STUCK, 1, 0, 7 * NANOS_PER_MILLI, 7)
                        .withClient(2))
                .add(HistoryEvent.deadLettered(ChaosConsumerGroup.STUCK, 0))
                .foundInQueue(0, 0)
                .foundInQueue(1, 1);

        events.assertNoViolation();
    }

    /** Good histories pass, and any single change to what is stored is found. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void anyMutationOfAValidHistoryIsDetected(int change) {
        for (int seed = 1; seed <= 100; seed++) {
            Random random = new Random(seed);
            HistoryBuilder events = new HistoryBuilder();
            List<Long> log = new ArrayList<>();
            int[] numbers = new int[3];
            for (int i = 0; i < 60; i++) {
                int producer = random.nextInt(3);
                long id = (long) producer << 32 | numbers[producer]++;
                events.sent(id, ORDERED, 10L * i);
                if (random.nextInt(5) == 0) {
                    events.add(HistoryEvent.notStored(id, (10L * i + 1) * NANOS_PER_MILLI));
                    continue;
                }
                events.stored(id, log.size(), 10 * i + 1).delivered(SIMPLE, id, 10 * i + 2, 10 * i + 3);
                log.add(id);
            }
            int at = random.nextInt(log.size() - 1);
            switch (change) {
                case 1 -> log.remove(at);
                case 2 -> log.add(at, log.get(at));
                case 3 -> Collections.swap(log, at, at + 1);
                default -> {}
            }

            for (int offset = 0; offset < log.size(); offset++) {
                events.foundInQueue(offset, log.get(offset));
            }
            events.history.finish(GROUPS, true);

            assertThat(events.history.anomalies().isEmpty()).as("seed %d", seed).isEqualTo(change == 0);
        }
    }

    @Test
    void bodyWithAFlippedBitIsDetected() {
        for (int seed = 1; seed <= 100; seed++) {
            Random random = new Random(seed);
            byte[] body = TestMessageBody.of(random.nextLong(), 50);
            byte[] flipped = Arrays.copyOf(body, 50);
            flipped[random.nextInt(50)] ^= (byte) (1 << random.nextInt(8));

            assertThat(TestMessageBody.parseId(body)).isPresent();
            assertThat(TestMessageBody.parseId(flipped)).isEmpty();
        }
    }

    /** A chaos run has a heap of 1 GiB for up to four million messages. */
    @Test
    void longRunsFitIntoMemory() {
        int messages = LongRun.ENABLED ? 2_500_000 : 200_000;
        long bytesBefore = usedHeapBytesAfterGc();
        HistoryBuilder events = new HistoryBuilder();
        for (int i = 0; i < messages; i++) {
            events.sent(i, ORDERED, i / 100).stored(i, i, i / 100).delivered(SIMPLE, i, i / 100, i / 100 + 1);
            events.foundInQueue(i, i);
        }

        ChaosHistoryChecker.Totals totals = events.history.finish(GROUPS, true);

        assertThat((usedHeapBytesAfterGc() - bytesBefore) / messages)
                .as("bytes per message")
                .isLessThan(200);
        assertThat(totals.stored()).isEqualTo(messages);
        assertThat(events.history.anomalies().isEmpty()).isTrue();
    }

    private static long usedHeapBytesAfterGc() {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        return memory.getHeapMemoryUsage().getUsed();
    }
}
