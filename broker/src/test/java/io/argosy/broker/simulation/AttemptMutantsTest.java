package io.argosy.broker.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.argosy.broker.state.feature.Feature;
import io.argosy.raft.mutants.SourceChange;
import io.argosy.wire.testing.LongRun;
import java.lang.annotation.Annotation;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Breaks each rule about attempts, dead letters, order and restores once, and checks that its test fails. */
class AttemptMutantsTest {

    /** Loads the unchanged classes in the same way as the mutated ones. */
    private static Optional<ClassLoader> baselineLoader = Optional.empty();

    /**
     * One place of the sources with one rule broken.
     *
     * @param file below {@code io/argosy/broker}
     * @param originalCode the text to replace, which must occur exactly once
     * @param detectingTest that must fail, Class.method
     */
    record Mutant(String description, String file, String originalCode, String mutatedCode, String detectingTest) {
        SourceChange sourceChange() {
            return new SourceChange("io.argosy.broker.", file, originalCode, mutatedCode);
        }

        @Override
        public String toString() {
            return description;
        }
    }

    static Stream<Mutant> mutants() {
        return Stream.of(
                new Mutant(
                        "a message is dead-lettered for a stale attempt",
                        "state/group/ConsumerGroupTable.java",
                        ".filter(lease -> lease.receiptNonce() == settled.nonce())",
                        "",
                        "state.release.ConditionalEnqueueApplierTest.deadLetterMoveWithAStaleAttemptHasNoEffect"),
                new Mutant(
                        "a dead-lettered message stays unacknowledged",
                        "state/group/ConsumerGroupTable.java",
                        "queue.get().apply(new ProgressChange.Acked(settled.offset(), 1));",
                        "",
                        "state.release.ConditionalEnqueueApplierTest.deadLetterIsAddedAndItsMessageAcknowledgedOnce"),
                new Mutant(
                        "a message is dead-lettered although its lease has ended",
                        "state/release/ConditionalEnqueueApplier.java",
                        "if (!groupTable.ackLeasedMessage(\n                release.cause().deadLetteredOrRedrivenMessage().orElseThrow())) {",
                        "if (!groupTable.ackLeasedMessage(release.cause().deadLetteredOrRedrivenMessage().orElseThrow()) && topic.isEmpty()) {",
                        "state.release.ConditionalEnqueueApplierTest.deadLetterIsAddedAndItsMessageAcknowledgedOnce"),
                new Mutant(
                        "an atomic send stores its output although another consumer holds the input",
                        "state/release/ConditionalEnqueueApplier.java",
                        "if (!together.ackedMessages().stream().allMatch(groupTable::hasLease)) {",
                        "if (together == null) {",
                        "state.release.ConditionalEnqueueApplierTest.atomicSendStoresAllMessagesOrNone"),
                new Mutant(
                        "the input of a stored atomic send is redelivered",
                        "state/release/ConditionalEnqueueApplier.java",
                        "together.ackedMessages().forEach(groupTable::ackLeasedMessage);",
                        "",
                        "state.release.ConditionalEnqueueApplierTest.atomicSendStoresAllMessagesOrNone"),
                new Mutant(
                        "a dead-lettered message stays leased",
                        "leader/deadletter/DeadLetterMover.java",
                        "if (outcome == ConditionalEnqueueApplier.Outcome.DONE) {",
                        "if (outcome == null) {",
                        "leader.consume.DeadLettersTest.deadLetteredMessageIsNotRedeliveredDespiteAConcurrentLeaseExtension"),
                new Mutant(
                        "expiring dead-letter messages are dead-lettered again",
                        "leader/retention/UnackedTrimLossFinder.java",
                        "&& !ResourceNames.isDlqTopic(state.topics().nameOf(view.topicId()))",
                        "",
                        "leader.consume.FailedMessageExpiryTest.retentionAlsoDeletesDeadLetters"),
                new Mutant(
                        "there is one attempt more than allowed",
                        "leader/leases/DeliverySettingsResolver.java",
                        "OptionalInt.of(groupTable",
                        "OptionalInt.of(1 + groupTable",
                        "leader.consume.DeadLettersTest.timeoutOfTheLastAttemptAlsoDeadLetters"),
                new Mutant(
                        "a consumer keeps the lease of a message that it nacked",
                        "leader/leases/LeaseTable.java",
                        "rejected ? \"\" : clientId",
                        "clientId",
                        "leader.consume.LostResponsesTest.consumerCrashCountsNoAttemptForANackedMessage"),
                new Mutant(
                        "a consumer group skips an in-flight message",
                        "leader/leases/UnmatchedMessageSkipper.java",
                        "delivery.state == UnackedRange.State.AWAITING_RETRY && offset >= minOffset",
                        "offset >= minOffset",
                        "leader.leases.LongBacklogsTest.inFlightMessageIsNotSkippedEvenIfNoFilterMatchesItAnyMore"),
                new Mutant(
                        "messages that came while a group was opened wait for the next one",
                        "leader/leases/LeaderSubscriptions.java",
                        "merge(queueId, maxOffset, Math::max)",
                        "merge(queueId, maxOffset, Math::min)",
                        "leader.consume.ConsumeServiceTest.messagesPublishedDuringGroupInitializationAreDeliveredImmediately"),
                new Mutant(
                        "dead letters become dead letters",
                        "leader/leases/LeaderSubscriptions.java",
                        "return isDeadLetterTopic ? OptionalInt.empty() : deliverySettings",
                        "return deliverySettings",
                        "leader.consume.DeadLettersTest.deadLetterThatFailsStaysInTheDeadLetterQueue"),
                new Mutant(
                        "a receipt handle from before a seek stays valid",
                        "state/group/QueueProgress.java",
                        "minValidReceiptNonce = Math.max(minValidReceiptNonce, newHandlesFrom);",
                        "",
                        "leader.consume.SeekTest.oldReceiptHandleCannotAcknowledgeAMessageThatWillBeRedelivered"),
                new Mutant(
                        "a backward seek does not redeliver acknowledged messages",
                        "state/group/QueueProgress.java",
                        "acked = new AckedOffsets(base);\n        }",
                        "}",
                        "leader.consume.SeekTest.oldReceiptHandleCannotAcknowledgeAMessageThatWillBeRedelivered"),
                new Mutant(
                        "a message is delivered while its predecessor is in flight",
                        "leader/leases/FifoDeliveryScheduler.java",
                        "return group.inFlightCount == 0 && ",
                        "return ",
                        "leader.consume.MessageOrderTest.failingMessageBlocksOnlyItsMessageGroup"),
                new Mutant(
                        "a consumer gets messages in order before the log knows that it has them",
                        "leader/consume/ReceiveResponder.java",
                        "if (active.subscription.isFifo())",
                        "if (false)",
                        "leader.consume.MessageOrderTest.newLeaderDoesNotDeliverTheSuccessorOfAnInFlightMessage"),
                new Mutant(
                        "message groups move to queues that are added",
                        "state/topic/TopicView.java",
                        "&& fifoQueueCount == 0 ? queueCount",
                        "&& fifoQueueCount == 0 ? 0",
                        "leader.consume.MessageOrderTest.messageGroupsStayInTheirQueuesWhenQueuesAreAdded"),
                new Mutant(
                        "a message survives the rollback of its transaction",
                        "leader/timer/TransactionResolver.java",
                        "propose(found.get().cancelCommand(nowMillis), List.of(decision));",
                        "commits.add(pendingReader.loadPayload(found.get()).orElseThrow()); respond(decision, EndResult.DONE);",
                        "leader.timer.DelayedMessagesTest.halfMessageIsVisibleOnlyAfterCommit"),
                new Mutant(
                        "a delayed message is delivered early",
                        "leader/timer/DelayedMessageScheduler.java",
                        "pendingTable.scan(scanStart, nowMillis + 1,",
                        "pendingTable.scan(scanStart, nowMillis + 1000,",
                        "leader.timer.DelayedMessagesTest.delayedMessageIsDeliveredWhenDueAndNotEarlier"),
                new Mutant(
                        "transaction checks that were assigned to a failed replica are delayed for hours",
                        "leader/timer/TransactionCheckScheduler.java",
                        "CONFIRM_TIMEOUT_MILLIS = TimeUnit.SECONDS",
                        "CONFIRM_TIMEOUT_MILLIS = TimeUnit.HOURS",
                        "leader.timer.DelayedMessagesTest.onlyDeliveredTransactionChecksAreCounted"),
                new Mutant(
                        "a commit just after an election is rejected as an unknown transaction",
                        "leader/timer/TransactionResolver.java",
                        "|| find(decision).isPresent();",
                        ";",
                        "leader.timer.DelayedMessagesTest.newLeaderDoesNotReportANotYetAppliedTransactionAsUnknown"),
                new Mutant(
                        "a replica that leads again does not look for what a snapshot brought",
                        "leader/timer/DelayedMessageScheduler.java",
                        "this scheduler.\n            scanStart = INITIAL_SCAN_POSITION;",
                        "this scheduler.",
                        "leader.timer.DelayedMessagesTest.messagesFromASnapshotAreDeliveredWhenTheReplicaLeadsAgain"),
                new Mutant(
                        "receipt handles from before a restore stay valid",
                        "state/restore/RestoreApplier.java",
                        "entry.term() << 32",
                        "0",
                        "state.restore.RestoreApplierTest.receiptHandlesOfAGroupCreatedAfterTheRestorePointAreInvalid"),
                new Mutant(
                        "tickets of the discarded history identify new messages after a restore",
                        "state/restore/RestoreApplier.java",
                        "tickets = tickets.withSkip(new TicketNumbering.Skip(lastRestoredIndex, command.pendingMessageTicketShift()));",
                        "",
                        "state.restore.RestoreApplierTest.pendingMessageIdsIssuedAfterTheRestorePointAreInvalid"),
                new Mutant(
                        "retention deletes restored messages at once",
                        "state/restore/RestoreApplier.java",
                        "entryTimeMillis + EXPIRY_SUSPENSION.toMillis()",
                        "entryTimeMillis",
                        "state.restore.RestoreApplierTest.restoredMessagesExpireOnlyADayAfterTheRestore"),
                new Mutant(
                        "a replay passes the restore time by one entry",
                        "restore/BackupReplayer.java",
                        "? plan.end().index() : Long.MAX_VALUE",
                        "? plan.end().index() + 1 : Long.MAX_VALUE",
                        "restore.PromoterTest.replayEndsAtTheLastEntryThatIsNotAfterTheRestoreTime"));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void mutantAppliesToItsSource(Mutant mutant) {
        assertThatCode(mutant.sourceChange()::mutatedSource).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    @LongRun
    void mutantIsDetected(Mutant mutant, @TempDir Path directory) throws Exception {
        SourceChange change = mutant.sourceChange();
        int dot = mutant.detectingTest.lastIndexOf('.');
        String test = "io.argosy.broker." + mutant.detectingTest.substring(0, dot);
        String method = mutant.detectingTest.substring(dot + 1);

        if (baselineLoader.isEmpty()) {
            baselineLoader = Optional.of(change.loadUnchanged());
        }
        assertThat(testPasses(baselineLoader.get(), test, method, directory.resolve("unchanged")))
                .as("without the mutant")
                .isTrue();
        assertThat(testPasses(change.load(), test, method, directory.resolve("changed")))
                .isFalse();
    }

    /** Passes the directory, or the current feature level, to a test that takes one. */
    private static boolean testPasses(ClassLoader classes, String testClass, String method, Path directory)
            throws Exception {
        Class<?> type = classes.loadClass(testClass);
        Constructor<?> constructor = type.getDeclaredConstructor();
        constructor.setAccessible(true);
        Object test = constructor.newInstance();
        for (Field field : type.getDeclaredFields()) {
            if (field.isAnnotationPresent(TempDir.class)) {
                field.setAccessible(true);
                field.set(test, Files.createDirectories(directory));
            }
        }
        try {
            invokeAnnotatedMethods(test, BeforeEach.class);
            Method run = Stream.of(type.getDeclaredMethods())
                    .filter(each -> each.getName().equals(method))
                    .findFirst()
                    .orElseThrow();
            run.setAccessible(true);
            run.invoke(
                    test,
                    Stream.of(run.getParameterTypes())
                            .map(parameter -> parameter == int.class ? (Object) Feature.LEVEL_SUPPORTED : directory)
                            .toArray());
            return true;
        } catch (InvocationTargetException failed) {
            if (failed.getCause() instanceof AssertionError) {
                return false;
            }
            throw failed;
        } finally {
            invokeAnnotatedMethods(test, AfterEach.class);
        }
    }

    private static void invokeAnnotatedMethods(Object test, Class<? extends Annotation> annotation) throws Exception {
        for (Method method : test.getClass().getDeclaredMethods()) {
            if (method.isAnnotationPresent(annotation)) {
                method.setAccessible(true);
                method.invoke(test);
            }
        }
    }
}
