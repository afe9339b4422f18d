package io.argosy.chaos.restore;

import static io.argosy.chaos.history.GuaranteeViolation.ABORTED;
import static io.argosy.chaos.history.GuaranteeViolation.AFTER_ACK;
import static io.argosy.chaos.history.GuaranteeViolation.CORRUPT;
import static io.argosy.chaos.history.GuaranteeViolation.GAP;
import static io.argosy.chaos.history.GuaranteeViolation.LOST;
import static io.argosy.chaos.history.GuaranteeViolation.MOVED;
import static io.argosy.chaos.history.GuaranteeViolation.PHANTOM;
import static io.argosy.chaos.history.GuaranteeViolation.TWICE;
import static io.argosy.chaos.history.GuaranteeViolation.UNDELIVERED;
import static io.argosy.chaos.history.GuaranteeViolation.VANISHED;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.history.GuaranteeViolation;
import io.argosy.chaos.restore.RecordedMessage.Kind;
import io.argosy.chaos.restore.RecordedMessage.Request;
import io.argosy.chaos.restore.RestoreChecker.Expectation;
import io.argosy.chaos.restore.RestoredState.QueuedMessage;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RestoreCheckerTest {

    private static final long MESSAGE_ID = 7;
    private static final long RESTORE_TIME = 100;

    private static final RestoredState ABSENT = new RestoredState(List.of(), List.of(), Set.of());
    private static final RestoredState PENDING = new RestoredState(List.of(), List.of(MESSAGE_ID), Set.of());
    private static final RestoredState QUEUED = deliveredState(queuedAt(0, 0));
    private static final RestoredState CONSUMED = new RestoredState(List.of(queuedAt(0, 0)), List.of(), Set.of());

    /** When a request took place, relative to the restored time. */
    enum Timing {
        NEVER,
        BEFORE,
        IN_FLIGHT,
        FAILED,
        AFTER;

        void applyTo(Request request) {
            if (this != NEVER) {
                request.recordStart(this == AFTER ? RESTORE_TIME + 1 : RESTORE_TIME);
            }
            if (this != NEVER && this != FAILED) {
                request.recordSuccess(this == BEFORE ? RESTORE_TIME : RESTORE_TIME + 1);
            }
        }
    }

    /** The last three columns are the violations if the message is absent, waiting or in a queue. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            NORMAL       | BEFORE    | NEVER     | LOST | LOST    |
            NORMAL       | IN_FLIGHT | NEVER     |      | LOST    |
            NORMAL       | FAILED    | NEVER     |      | LOST    |
            NORMAL       | AFTER     | NEVER     |      | PHANTOM | PHANTOM
            DUE_SOON     | BEFORE    | NEVER     | LOST | LOST    |
            DUE_TOMORROW | BEFORE    | NEVER     | LOST |         | EARLY
            DUE_TOMORROW | BEFORE    | AFTER     | LOST |         | EARLY
            DUE_TOMORROW | BEFORE    | IN_FLIGHT |      |         | ABORTED
            DUE_TOMORROW | BEFORE    | BEFORE    |      | LOST    | ABORTED
            DUE_TOMORROW | AFTER     | AFTER     |      | PHANTOM | PHANTOM
            COMMITTED    | IN_FLIGHT | AFTER     |      |         | BEFORE_COMMIT
            COMMITTED    | BEFORE    | AFTER     | LOST |         | BEFORE_COMMIT
            COMMITTED    | BEFORE    | FAILED    | LOST |         |
            COMMITTED    | BEFORE    | BEFORE    | LOST | LOST    |
            ROLLED_BACK  | BEFORE    | AFTER     | LOST |         | BEFORE_COMMIT
            ROLLED_BACK  | BEFORE    | IN_FLIGHT |      |         | ABORTED
            ROLLED_BACK  | BEFORE    | BEFORE    |      | LOST    | ABORTED
            """)
    void restoredMessageStateMustBeConsistentWithTheHistory(
            Kind kind,
            Timing send,
            Timing resolution,
            GuaranteeViolation ifAbsent,
            GuaranteeViolation ifWaiting,
            GuaranteeViolation ifQueued) {
        RecordedMessage message = sentMessage(kind, send);
        resolution.applyTo(message.endTransactionOrRecallRequest);

        assertThat(violations(message, ABSENT)).isEqualTo(listOf(ifAbsent));
        assertThat(violations(message, PENDING)).isEqualTo(listOf(ifWaiting));
        assertThat(violations(message, QUEUED)).isEqualTo(listOf(ifQueued));
    }

    @Test
    void deliveredMessageMustBeRestoredEvenIfItsSendResponseWasLost() {
        RecordedMessage message = sentMessage(Kind.NORMAL, Timing.FAILED);
        message.recordOffset(0, RESTORE_TIME);

        assertThat(violations(message, ABSENT)).containsExactly(LOST);
    }

    @Test
    void rolledBackMessageIsAViolationEvenIfItWasDelivered() {
        RecordedMessage message = sentMessage(Kind.ROLLED_BACK, Timing.BEFORE);
        Timing.BEFORE.applyTo(message.endTransactionOrRecallRequest);
        message.recordOffset(0, RESTORE_TIME);

        assertThat(violations(message, QUEUED)).containsExactly(ABORTED);
    }

    @Test
    void onlyOffsetsObservedBeforeTheRestoreTimeMustBePreserved() {
        RecordedMessage before = sentMessage(Kind.DUE_SOON, Timing.BEFORE);
        before.recordOffset(5, RESTORE_TIME);
        RecordedMessage after = sentMessage(Kind.DUE_SOON, Timing.BEFORE);
        after.recordOffset(5, RESTORE_TIME + 1);

        assertThat(violations(before, QUEUED)).containsExactly(MOVED);
        assertThat(violations(after, QUEUED)).isEmpty();
    }

    @Test
    void consumerProgressMustMatchTheRestoreTime() {
        assertThat(violations(ackedMessage(Timing.BEFORE), QUEUED)).containsExactly(AFTER_ACK);
        assertThat(violations(ackedMessage(Timing.BEFORE), CONSUMED)).isEmpty();
        assertThat(violations(ackedMessage(Timing.AFTER), QUEUED)).isEmpty();
        assertThat(violations(ackedMessage(Timing.AFTER), CONSUMED)).containsExactly(UNDELIVERED);
        assertThat(violations(ackedMessage(Timing.IN_FLIGHT), QUEUED)).isEmpty();
        assertThat(violations(ackedMessage(Timing.IN_FLIGHT), CONSUMED)).isEmpty();
    }

    @Test
    void corruptQueuesAreReported() {
        RecordedMessage message = sentMessage(Kind.NORMAL, Timing.IN_FLIGHT);
        var otherBody = new QueuedMessage(MESSAGE_ID, 0, 0, ByteBuffer.wrap(RecordedMessage.body(MESSAGE_ID + 1)));

        assertThat(violations(message, deliveredState(otherBody))).containsExactly(CORRUPT);
        assertThat(violations(message, deliveredState(queuedAt(0, 1)))).containsExactly(GAP);
        assertThat(violations(message, deliveredState(queuedAt(0, 0), queuedAt(1, 0))))
                .containsExactly(TWICE);
        assertThat(violations(message, deliveredState())).containsExactly(VANISHED);
    }

    @Test
    void phantomMessageIsReported() {
        assertThat(RestoreChecker.check(List.of(), RESTORE_TIME, QUEUED).violations())
                .extracting(RestoreChecker.Violation::kind)
                .containsExactly(PHANTOM);
    }

    @Test
    void sendWithAnUnknownOutcomeIsExcludedFromTheCheckCounts() {
        assertThat(RestoreChecker.check(List.of(ackedMessage(Timing.BEFORE)), RESTORE_TIME, CONSUMED)
                        .checkCounts())
                .isEqualTo(Map.of(Expectation.QUEUED, 1L, Expectation.CONSUMED, 1L));
        assertThat(RestoreChecker.check(List.of(sentMessage(Kind.NORMAL, Timing.FAILED)), RESTORE_TIME, ABSENT)
                        .checkCounts())
                .isEmpty();
    }

    private static RecordedMessage sentMessage(Kind kind, Timing send) {
        RecordedMessage message = new RecordedMessage(MESSAGE_ID, kind);
        send.applyTo(message.sendRequest);
        return message;
    }

    private static RecordedMessage ackedMessage(Timing ack) {
        RecordedMessage message = sentMessage(Kind.NORMAL, Timing.BEFORE);
        ack.applyTo(message.ackRequest);
        return message;
    }

    private static QueuedMessage queuedAt(int queueId, long offset) {
        return new QueuedMessage(MESSAGE_ID, queueId, offset, ByteBuffer.wrap(RecordedMessage.body(MESSAGE_ID)));
    }

    private static RestoredState deliveredState(QueuedMessage... queued) {
        return new RestoredState(List.of(queued), List.of(), Set.of(MESSAGE_ID));
    }

    private static List<GuaranteeViolation> violations(RecordedMessage message, RestoredState restored) {
        return RestoreChecker.check(List.of(message), RESTORE_TIME, restored).violations().stream()
                .map(RestoreChecker.Violation::kind)
                .toList();
    }

    private static List<GuaranteeViolation> listOf(GuaranteeViolation violation) {
        return violation == null ? List.of() : List.of(violation);
    }
}
