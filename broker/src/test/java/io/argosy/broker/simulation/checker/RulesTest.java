package io.argosy.broker.simulation.checker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.argosy.broker.simulation.checker.CompactionChecker.Copy;
import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.CompactionChecker.Write;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker.Transaction;
import io.argosy.broker.simulation.checker.NeedModel.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each rule cites the documentation, and the checker detects a history that violates it. */
class RulesTest {

    private static final Queue ORDERS = new Queue("orders", 0);

    private static final Settings REFUSING = new Settings(Duration.ofDays(3), true);

    private static final Map<Rule, Consumer<HistoryChecker>> BAD_HISTORIES = new EnumMap<>(Map.ofEntries(
            Map.entry(Rule.BACKUP_PREFIX, checker -> checker.backup().onEntryFoundInJournal(1, false)),
            Map.entry(Rule.BACKUP_RETAINED, checker -> checker.backup().onGapReported(1, 2, 1_000)),
            Map.entry(Rule.BACKUP_NO_WAIT, checker -> checker.backup().onSendsRejected(20_000)),
            Map.entry(Rule.BACKUP_GAP, checker -> checker.backup().onEntriesDeleted(1, 1)),
            Map.entry(Rule.BACKUP_RESUMES, checker -> checker.backup().checkRestorable(1, false)),
            Map.entry(Rule.BACKUP_WINDOW, checker -> checker.backup().checkStillRestorable(1, false)),
            Map.entry(Rule.BACKUP_HAND_OVER, checker -> {
                checker.backup().onWriteAcked(2);
                checker.backup().onHandOver(1);
            }),
            Map.entry(Rule.BACKUP_FENCED, checker -> checker.backup().checkFenced(false)),
            Map.entry(Rule.RECLAIM_ORDER, checker -> {
                Queue read = new Queue("read", 0);
                fill(checker, ORDERS, 50);
                fill(checker, read, 30);
                acknowledge(checker, read, 30);
                checker.setCurrentTime(10_000).space().onCut(Map.of(ORDERS, 10L), 10_000);
            }),
            Map.entry(Rule.LARGEST_FIRST, checker -> {
                Queue ledger = new Queue("ledger", 0);
                fill(checker, ORDERS, 66);
                fill(checker, ledger, 10, new Settings(Duration.ofDays(3650), false));
                acknowledge(checker, ledger, 10);
                checker.setCurrentTime(10_000).space().onCut(Map.of(ledger, 10L), 10_000);
            }),
            Map.entry(Rule.UNDELETABLE, checker -> {
                Queue deadLetters = new Queue("%DLQ%orders", 0);
                fill(checker, ORDERS, 1, REFUSING);
                fill(checker, deadLetters, 0);
                acknowledge(checker, ORDERS, 0);
                checker.space().onDeadLettered("orders", ORDERS, 0, deadLetters, 10_000, 0);
                checker.space().onCut(Map.of(deadLetters, 1L), 1_000);
            }),
            Map.entry(Rule.SHARE_ENFORCED, checker -> fill(checker, ORDERS, 75, REFUSING)),
            Map.entry(Rule.POSITION_KEPT, checker -> {
                fill(checker, ORDERS, 2);
                acknowledge(checker, ORDERS, 1);
                checker.setCurrentTime(Duration.ofDays(8).toMillis()).losses().onPositionLost("orders", "");
            }),
            Map.entry(Rule.NO_SILENT_SKIP, checker -> {
                fill(checker, ORDERS, 76);
                acknowledge(checker, ORDERS, 20);
                checker.setCurrentTime(10_000).space().onCut(Map.of(ORDERS, 16L), 10_000);
                checker.losses().onSkipped(ORDERS, 3, 16);
            }),
            Map.entry(Rule.TXN_NOT_CUT, checker -> {
                fill(checker, ORDERS, 0);
                checker.needs().onTransactionBegun("t1");
                checker.space().onStored(ORDERS, 10_000, 0, Optional.of("t1"));
                fill(checker, ORDERS, 75);
                checker.space().onCut(Map.of(ORDERS, 6L), 1_000);
                checker.needs().onCommitRequested("t1");
                checker.losses().onCommitted("t1");
            }),
            Map.entry(Rule.MAJORITY_LIMIT, checker -> {
                fill(checker, ORDERS, 50);
                checker.space().capacities().set(1, 2_000, 600_000);
                checker.space().capacities().set(2, 55_000, 600_000);
                checker.setCurrentTime(60_000).space().onCut(Map.of(ORDERS, 10L), 60_000);
            }),
            Map.entry(Rule.JOB_SPACE, checker -> {
                fill(checker, ORDERS, 65);
                checker.space().onFileWritten();
                checker.space().onCut(Map.of(ORDERS, 1L), 1_000);
            }),
            Map.entry(Rule.DEPOSED, checker -> checker.onSentByDeposedLeader("C1", "m1")),
            Map.entry(Rule.CURRENT_OFFSETS, checker -> checker.kafka().onOffsetReported("the end offset", 1, 2)),
            Map.entry(Rule.RESTORED, checker -> {
                checker.kafka().expectConsumed("K1/0", 1);
                checker.kafka().checkNothingSkipped("g");
            }),
            Map.entry(Rule.PRIORITY, checker -> {
                checker.setPriorityLevels("t", 2);
                startConsumer(checker, "C1");
                for (int level = 0; level < 2; level++) {
                    checker.sends(new SentMessage("m" + level, "P", "t", "", "", 0, false, level, 0));
                    checker.onEnqueued("m" + level, "t", level, 0);
                }
                checker.setCurrentTime(10_000).onReceiveAnswered("C1", 10_000, List.of("m0"), false);
                checker.setCurrentTime(60_000).onDelivered("C1", 10_000, Map.of("m0", "h0"), 90_000);
            }),
            Map.entry(Rule.EXPIRED, checker -> {
                checker.expiry().setDefaultTtl("t", 10_000);
                sendAndStore(checker, "m1", "", 0);
                checker.setCurrentTime(20_000).onReceiveAnswered("C1", 20_000, List.of("m1"), false);
            }),
            Map.entry(Rule.NOT_EXPIRED, checker -> {
                checker.expiry().setDefaultTtl("t", 10_000);
                startConsumer(checker, "C1");
                sendAndStore(checker, "m1", "", 0);
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
                checker.setCurrentTime(20_000).onDeadLetteredByTtl("g", "m1");
            }),
            Map.entry(Rule.CHOSEN_ID, checker -> {
                checker.onChosenIdStored(new ChosenIdChecker.Send("N1", "order-1", 1_000), 0);
                checker.setCurrentTime(100_000)
                        .onChosenIdAcknowledged(new ChosenIdChecker.Send("N1", "order-1", 100_000), 0);
            }),
            Map.entry(Rule.DURABLE, checker -> {
                send(checker, "m1", "");
                checker.onStored("m1", 0);
            }),
            Map.entry(Rule.FULL_SPEED, checker -> {
                checker.enableBackoff("g");
                startConsumer(checker, "C1");
                sendAndStore(checker, "m1", "", 0);
                sendAndStore(checker, "m2", "", 1);
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
                checker.onAckSent("C1", "m1", "h1");
                checker.onAcked("C1", "m1", "h1", true);
                checker.setCurrentTime(11_000).onPolled("C1", "t", 1_000, 11_000);
            }),
            Map.entry(Rule.ATOMIC, checker -> {
                sendAndStore(checker, "m1", "", 0);
                checker.onAtomicSendOutputStored("g", "m1");
                checker.onAtomicSendOutputStored("g", "m1");
            }),
            Map.entry(Rule.LOST_RESPONSE, checker -> {
                startConsumer(checker, "C1");
                sendAndStore(checker, "m1", "", 0);
                checker.onResponseSent("C1", Map.of("m1", "h1"), 30_000);
                checker.setCurrentTime(41_000).onPolled("C1", "t", 31_000, 41_000);
            }),
            Map.entry(Rule.LATE_ACK, checker -> {
                startConsumer(checker, "C1");
                checker.allowLateAcks("C1");
                sendAndStore(checker, "m1", "", 0);
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 31_000);
                checker.setCurrentTime(60_000).onAckSent("C1", "m1", "h1");
                checker.onAcked("C1", "m1", "h1", false);
            }),
            Map.entry(Rule.COUNTED, checker -> {
                var nothing = List.of(new DeletionChecker.Counts(0, Map.of("g", Map.of(0, 0L))));
                startConsumer(checker, "C1");
                sendAndStore(checker, "m1", "", 0);
                checker.setCurrentTime(2_000).onDeletionCountsReported("t", nothing);
                checker.onTrimmed("t", 0, 1, Long.MAX_VALUE);
                checker.onDeletionCountsReported("t", nothing);
            }),
            Map.entry(Rule.UNDELETED, checker -> {
                sendAndStore(checker, "m1", "", 0);
                checker.onTopicDeleted("t");
                checker.onTopicUndeleted("t", Map.of(0, 0L));
            }),
            Map.entry(Rule.SHORTENED, checker -> {
                sendAndStore(checker, "m1", "", 0);
                checker.onRetentionShortened("t");
                checker.onTrimmed("t", 0, 1, 0);
            }),
            Map.entry(Rule.REJECTED, checker -> {
                send(checker, "m1", "");
                checker.onEnqueued("m1", "t", 0, 0);
                checker.onSendRejected("m1");
            }),
            Map.entry(Rule.ONCE, checker -> {
                sendAndStore(checker, "m1", "", 0);
                checker.onEnqueued("m1", "t", 0, 1);
            }),
            Map.entry(Rule.SENT_IN_ORDER, checker -> {
                sendAndStore(checker, "m1", "", 5);
                send(checker, "m2", "");
                checker.onEnqueued("m2", "t", 0, 4);
            }),
            Map.entry(Rule.NOT_EARLY, checker -> {
                checker.sends(new SentMessage("m1", "P", "t", "", "", 9_000, false));
                checker.setCurrentTime(3_000).onEnqueued("m1", "t", 0, 0);
            }),
            Map.entry(Rule.DELIVERED_LATER, checker -> {
                checker.sends(new SentMessage("m1", "P", "t", "", "", 9_000, false));
                checker.onRecallRequested("m1");
                checker.onRecalled("m1", true);
                checker.setCurrentTime(9_000).onEnqueued("m1", "t", 0, 0);
            }),
            Map.entry(Rule.COMMITTED, checker -> {
                checker.sends(new SentMessage("m1", "P", "t", "", "", 0, true));
                checker.onEnqueued("m1", "t", 0, 0);
            }),
            Map.entry(Rule.ENDED, checker -> {
                checker.sends(new SentMessage("m1", "P", "t", "", "", 0, true));
                checker.onTransactionEndRequested("m1", false);
                checker.onTransactionEnded("m1", false, false);
            }),
            Map.entry(Rule.STATUS_CHECK, checker -> {
                checker.sends(new SentMessage("m1", "P", "t", "", "", 0, true));
                checker.onStored("m1", 0);
                checker.livenessViolation().ifPresent(RulesTest::throwViolation);
            }),
            Map.entry(Rule.BACKOFF, checker -> {
                checker.enableBackoff("g");
                startConsumer(checker, "C1");
                for (int i = 0; i < 5; i++) {
                    sendAndStore(checker, "m" + i, "", i);
                    checker.checkDeliveryAttempt("C1", "m" + i, 1);
                    checker.checkDeliveryAttempt("C1", "m" + i, 2);
                }
                checker.setCurrentTime(40_000).checkDeliveryAttempt("C1", "m1", 2);
                checker.onDeadLettered("g", "m1", false);
            }),
            Map.entry(Rule.NO_REDELIVERY, checker -> {
                sendAndStore(checker, "m1", "", 0);
                startConsumer(checker, "C1");
                startConsumer(checker, "C2");
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
                checker.setCurrentTime(20_000).onDelivered("C2", 20_000, Map.of("m1", "h2"), 60_000);
            }),
            Map.entry(Rule.AT_LEAST_ONCE, checker -> {
                startConsumer(checker, "C1");
                sendAndStore(checker, "m1", "", 0);
                checker.setCurrentTime(90_000).livenessViolation().ifPresent(RulesTest::throwViolation);
            }),
            Map.entry(Rule.ACKNOWLEDGED, checker -> {
                sendAndStore(checker, "m1", "", 0);
                startConsumer(checker, "C1");
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
                checker.onAckSent("C1", "m1", "h1");
                checker.onAcked("C1", "m1", "h1", false);
            }),
            Map.entry(Rule.FIFO_ORDER, checker -> {
                checker.addTopic("t", true);
                sendAndStore(checker, "m1", "k", 0);
                sendAndStore(checker, "m2", "k", 1);
                startConsumer(checker, "C1");
                checker.onDelivered("C1", 1_000, Map.of("m2", "h1"), 60_000);
                checker.setCurrentTime(3_000).livenessViolation();
            }),
            Map.entry(Rule.FIFO_PROGRESS, checker -> {
                checker.addTopic("t", true);
                startConsumer(checker, "C1");
                sendAndStore(checker, "m1", "k", 0);
                sendAndStore(checker, "m2", "l", 1);
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 600_000);
                checker.setCurrentTime(90_000).livenessViolation().ifPresent(RulesTest::throwViolation);
            }),
            Map.entry(Rule.MAX_ATTEMPTS, checker -> {
                sendAndStore(checker, "m1", "", 0);
                startConsumer(checker, "C1");
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
                checker.onNack("C1", "m1", "h1");
                checker.onDeadLettered("g", "m1", false);
            }),
            Map.entry(Rule.DLQ_ONCE, checker -> {
                sendAndStore(checker, "m1", "", 0);
                startConsumer(checker, "C1");
                checker.onConsumeFailed("C1", "m1");
                checker.onConsumeFailed("C1", "m1");
                checker.onDeadLettered("g", "m1", false);
                checker.setCurrentTime(2_000);
                checker.onDelivered("C1", 2_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.FILTERED, checker -> {
                sendAndStore(checker, "m1", "", 0);
                checker.onConsumerStarted("C1", "g", Map.of("t", Set.of("a")), "");
                checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.START_POSITION, checker -> {
                checker.addGroup("g", 2, true);
                sendAndStore(checker, "m1", "", 0);
                checker.setCurrentTime(5_000);
                startConsumer(checker, "C1");
                checker.onDelivered("C1", 5_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.OFFSET_RESET, checker -> {
                sendAndStore(checker, "m1", "", 0);
                startConsumer(checker, "C1");
                checker.onSeekStarted("g", "t");
                checker.onSeekApplied("g", "t", Map.of(0, 1L));
                checker.setCurrentTime(9_000);
                checker.onDelivered("C1", 9_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.PAUSED, checker -> {
                sendAndStore(checker, "m1", "", 0);
                startConsumer(checker, "C1");
                checker.onGroupPauseChanged("g", true);
                checker.setCurrentTime(9_000).onDelivered("C1", 9_000, Map.of("m1", "h1"), 60_000);
            }),
            Map.entry(Rule.KEPT, checker -> {
                sendAndStore(checker, "m1", "", 0);
                checker.onTrimmed("t", 0, 1, 0);
            }),
            Map.entry(Rule.PROTECTED, checker -> {
                storeDuringFlood(checker, 500);
                checker.onTrimmed("t", 0, 1, Long.MAX_VALUE);
            }),
            Map.entry(Rule.READABLE, checker -> {
                storeDuringFlood(checker, 500);
                checker.retention().checkRead("2", "t", 0, 0, 1, Map.of());
            }),
            Map.entry(Rule.RETAINED, checker -> {
                storeDuringFlood(checker, 7_000 - RetentionChecker.FILE_OVERHEAD_BYTES);
                checker.retention().enableHistoryRules();
                checker.onTrimmed("t", 0, 1, Long.MAX_VALUE);
            }),
            Map.entry(Rule.START_OFFSET, checker -> {
                storeDuringFlood(checker, 7_001 - RetentionChecker.FILE_OVERHEAD_BYTES);
                checker.retention().enableHistoryRules();
                checker.onTrimmed("t", 0, 1, Long.MAX_VALUE);
                checker.onTrimmed("t", 0, 0, Long.MAX_VALUE);
            }),
            Map.entry(Rule.COMPACTED, checker -> readCompactedQueue(checker, "v2", 0)),
            Map.entry(Rule.REVIVED, checker -> readCompactedQueue(checker, null, 0, 2)),
            Map.entry(Rule.TOMBSTONE_KEPT, checker -> readCompactedQueue(checker, null, 2)),
            Map.entry(Rule.COMPACTION_ENDS, checker -> {
                readCompactedQueue(checker, null, 1, 2);
                checker.livenessViolation().ifPresent(RulesTest::throwViolation);
            }),
            Map.entry(Rule.GAP_PASSED, checker -> {
                readCompactedQueue(checker, "v2", 1, 2);
                checker.compaction().onReaderStarted("R", new Queue("table", 0));
                checker.livenessViolation().ifPresent(RulesTest::throwViolation);
            }),
            Map.entry(Rule.TXN_ISOLATED, checker -> {
                sendInTransaction(checker);
                readTransactionalRecord(checker);
            }),
            Map.entry(Rule.TXN_COMPLETE, checker -> {
                commit(checker, sendInTransaction(checker));
                checker.transactions().onRead("R", ORDERS, List.of(), 1);
            }),
            Map.entry(Rule.TXN_OFFSETS, checker -> {
                Transaction transaction = sendInTransaction(checker);
                checker.transactions().onOffsetStaged(transaction);
                commit(checker, transaction);
                checker.transactions().onOffsetLookedUp("app", 1, "");
            }),
            Map.entry(Rule.TXN_OUTCOME, checker -> {
                Transaction transaction = sendInTransaction(checker);
                checker.transactions().onCommitRequested(transaction);
                checker.transactions().onOutcomeReported(transaction, false);
                readTransactionalRecord(checker);
            }),
            Map.entry(Rule.TXN_STABLE_OFFSET, checker -> {
                Transaction transaction = sendInTransaction(checker);
                checker.transactions().onStableOffset(ORDERS, 1);
                commit(checker, transaction);
            }),
            Map.entry(Rule.TXN_PROGRESS, checker -> {
                sendInTransaction(checker);
                checker.transactions().onReaderStarted("R", ORDERS);
                checker.livenessViolation().ifPresent(RulesTest::throwViolation);
            }),
            Map.entry(Rule.FILE_MAJORITY, checker -> checker.onHistoryFileCommitted("7", 1, 3)),
            Map.entry(Rule.FILE_STORED, checker -> checker.checkStored("7", false)),
            Map.entry(
                    Rule.FILES_CONVERGE,
                    checker -> HistoryChecker.compareHistoryFiles("2", List.of("7", "1.tmp"), List.of("7"))
                            .ifPresent(RulesTest::throwViolation)),
            Map.entry(Rule.NOT_BLOCKED, checker -> {
                storeDuringFlood(checker, 500);
                checker.setCurrentTime(60_000).onThrottled("flood", "the log is full");
            }),
            Map.entry(Rule.PULLED, checker -> {
                sendAndStore(checker, "m1", "", 0);
                sendAndStore(checker, "m2", "", 1);
                checker.onPulled("L1", "t", 0, 0, List.of("m2"), 2);
            })));

    private static void send(HistoryChecker checker, String id, String messageGroup) {
        checker.sends(new SentMessage(id, "P", "t", messageGroup, "", 0, false));
    }

    private static void sendAndStore(HistoryChecker checker, String id, String messageGroup, long offset) {
        send(checker, id, messageGroup);
        checker.onEnqueued(id, "t", 0, offset);
        checker.onStored(id, offset);
    }

    /** Stores one message beside a flood. The pool has 1,000 bytes, so the topic's share is at least 500. */
    private static void storeDuringFlood(HistoryChecker checker, long entryBytes) {
        checker.retention().configure(10_000, Long.MAX_VALUE, true);
        checker.retention().markAsFloodTopic("flood");
        sendAndStore(checker, "m1", "", 0);
        checker.retention().onStored("m1", "t", 0, 0, entryBytes, 1_000);
    }

    private static void startConsumer(HistoryChecker checker, String name) {
        checker.onConsumerStarted(name, "g", Map.of("t", Set.of()), "");
        checker.onPollStarted(name, "t");
        checker.onFirstPollResponse(name, "t");
    }

    /** Stores two values of one key and then another key, of which a replica reads the given offsets. */
    private static void readCompactedQueue(HistoryChecker checker, @Nullable String secondValue, long... offsets) {
        CompactionChecker compaction = checker.compaction();
        var queue = new Queue("table", 0);
        compaction.addTopic(queue.topic(), 0, 10_000);
        List<Write> writes =
                List.of(new Write("w1", "k", "v1"), new Write("w2", "k", secondValue), new Write("w3", "other", "v3"));
        for (Write write : writes) {
            compaction.onSent(write, "");
            compaction.onStored(queue, writes.indexOf(write), write, List.of(write));
        }
        List<Copy> copies = Arrays.stream(offsets)
                .mapToObj(offset -> new Copy(offset, writes.get((int) offset)))
                .toList();
        compaction.onReplicaRead("1", 9, true, queue, 0, 3, copies);
    }

    private static Transaction sendInTransaction(HistoryChecker checker) {
        Transaction transaction = checker.transactions().begin("app", "t1");
        checker.transactions().onSent(transaction, "r1", "k", ORDERS);
        checker.transactions().onAcknowledged("r1", 0);
        return transaction;
    }

    private static void commit(HistoryChecker checker, Transaction transaction) {
        checker.transactions().onCommitRequested(transaction);
        checker.transactions().onOutcomeReported(transaction, true);
    }

    private static void readTransactionalRecord(HistoryChecker checker) {
        checker.transactions().onDelivered("R", ORDERS, new KafkaTransactionChecker.Copy(0, "r1"));
    }

    private static void throwViolation(RuleViolation violation) {
        throw violation;
    }

    private static HistoryChecker checker() {
        HistoryChecker checker = new HistoryChecker().setCurrentTime(1_000);
        checker.addTopic("t", false);
        checker.addGroup("g", 2, false);
        return checker;
    }

    @ParameterizedTest
    @EnumSource
    void everyRuleCitesAnExistingDocumentationSection(Rule rule) throws IOException {
        String[] pageAndAnchor = rule.documentationSection().split("#", -1);

        List<String> anchors = Files.readAllLines(Path.of("../docs").resolve(pageAndAnchor[0])).stream()
                .filter(line -> line.matches("#+ .*"))
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("^#+ |[^\\w -]", "")
                        .replace(' ', '-'))
                .toList();

        assertThat(anchors).contains(pageAndAnchor[1]);
    }

    @ParameterizedTest
    @EnumSource
    void everyRuleIsViolatedByItsBadHistory(Rule rule) {
        Consumer<HistoryChecker> history =
                Optional.ofNullable(BAD_HISTORIES.get(rule)).orElseThrow();

        RuleViolation broken = catchThrowableOfType(RuleViolation.class, () -> history.accept(checker()));

        assertThat(broken).isNotNull();
        assertThat(broken.rule()).isEqualTo(rule);
    }

    @Test
    void slowClockExcusesALateExpiryOnlyByItsLagAndWhileItIsUsed() {
        HistoryChecker checker = checker();
        checker.expiry().setDefaultTtl("t", 10_000);
        sendAndStore(checker, "m1", "", 0);
        checker.expiry().permitClockLag(1, 30_000);

        assertThat(receiveAt(checker, 39_000)).isNull();
        assertThat(receiveAt(checker, 42_000).rule()).isEqualTo(Rule.EXPIRED);

        checker.expiry().permitClockLag(1, 60_000);
        assertThat(receiveAt(checker, 43_000)).isNull();
        checker.expiry().permitClockLag(1, 0);
        assertThat(receiveAt(checker, 50_000).rule()).isEqualTo(Rule.EXPIRED);
    }

    /** Stores messages that each take 1% of the capacity of three replicas. */
    private static void fill(HistoryChecker checker, Queue queue, int count) {
        fill(checker, queue, count, new Settings(Duration.ofDays(3), false));
    }

    private static void fill(HistoryChecker checker, Queue queue, int count, Settings settings) {
        IntStream.rangeClosed(1, 3)
                .forEach(replica -> checker.space().capacities().set(replica, 0, 1_000_000));
        checker.needs().addTopic(queue.topic(), settings);
        IntStream.range(0, count).forEach(any -> checker.space().onStored(queue, 10_000, 0, Optional.empty()));
    }

    /** A consumer group with the topic's name acknowledges the first messages. */
    private static void acknowledge(HistoryChecker checker, Queue queue, int count) {
        checker.needs().onJoinRequested(queue.topic(), queue.topic());
        checker.needs().onJoined(queue.topic());
        for (int offset = 0; offset < count; offset++) {
            checker.needs().onAckRequested(queue.topic(), queue, offset);
            checker.needs().onAcknowledged(queue.topic(), queue, offset);
        }
    }

    private static RuleViolation receiveAt(HistoryChecker checker, long millis) {
        return catchThrowableOfType(
                RuleViolation.class,
                () -> checker.setCurrentTime(millis).onReceiveAnswered("C1", millis, List.of("m1"), false));
    }

    @Test
    void slowClockExcusesAnEarlyExpiryOnlyByItsLagAndForTheMessagesThatItDated() {
        HistoryChecker checker = checker();
        checker.expiry().setDefaultTtl("t", 60_000);
        sendAndStore(checker, "before", "", 0);
        checker.expiry().permitClockLag(1, 30_000);
        sendAndStore(checker, "during", "", 1);
        checker.expiry().permitClockLag(1, 0);
        sendAndStore(checker.setCurrentTime(2_000), "after", "", 2);

        assertThat(expireAt(checker, "during", 20_000).rule()).isEqualTo(Rule.NOT_EXPIRED);
        assertThat(expireAt(checker, "during", 40_000)).isNull();
        assertThat(expireAt(checker, "before", 40_000).rule()).isEqualTo(Rule.NOT_EXPIRED);
        assertThat(expireAt(checker, "after", 40_000).rule()).isEqualTo(Rule.NOT_EXPIRED);
    }

    private static RuleViolation expireAt(HistoryChecker checker, String id, long millis) {
        return catchThrowableOfType(
                RuleViolation.class, () -> checker.setCurrentTime(millis).onDeadLetteredByTtl("g", id));
    }

    @Test
    void deliveriesMayNotExceedTheGroupsAttemptLimit() {
        HistoryChecker checker = checker();
        sendAndStore(checker, "m1", "", 0);
        startConsumer(checker, "C1");
        checker.checkDeliveryAttempt("C1", "m1", 2);

        RuleViolation broken =
                catchThrowableOfType(RuleViolation.class, () -> checker.checkDeliveryAttempt("C1", "m1", 3));

        assertThat(broken.rule()).isEqualTo(Rule.MAX_ATTEMPTS);
    }

    @Test
    void lostDeliveryMayCountOnlyIfItsConsumerCrashesAndHasNoOtherMessage() {
        assertThat(deadLetterAfterLostResponse(Map.of("m1", "h1"), false)).isNull();
        assertThat(deadLetterAfterLostResponse(Map.of("m1", "h1"), true).rule()).isEqualTo(Rule.MAX_ATTEMPTS);
        assertThat(deadLetterAfterLostResponse(Map.of("m1", "h1", "m2", "h2"), false)
                        .rule())
                .isEqualTo(Rule.MAX_ATTEMPTS);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void crashWithSeveralMessagesMayCountOnlyAfterTwoLostDeliveries(int lostDeliveries) {
        HistoryChecker checker = checker();
        sendAndStore(checker, "m1", "", 0);
        sendAndStore(checker, "m2", "", 1);
        startConsumer(checker, "C1");
        checker.onConsumeFailed("C1", "m1");
        for (int i = 0; i < lostDeliveries; i++) {
            checker.onResponseSent("C1", Map.of("m1", "lost" + i), 60_000);
        }
        Map<String, String> handles = Map.of("m1", "h1", "m2", "h2");
        checker.onResponseSent("C1", handles, 60_000);
        handles.keySet().forEach(id -> checker.onMessageArrived("C1", id));
        checker.onDelivered("C1", 1_000, handles, 60_000);
        checker.onConsumerEnded("C1", false);

        RuleViolation broken =
                catchThrowableOfType(RuleViolation.class, () -> checker.onDeadLettered("g", "m1", false));

        assertThat(broken == null).isEqualTo(lostDeliveries == 2);
    }

    /** The consumer ends before the response arrives, and m1 is dead-lettered after one of its two attempts. */
    private static RuleViolation deadLetterAfterLostResponse(Map<String, String> handles, boolean graceful) {
        HistoryChecker checker = checker();
        sendAndStore(checker, "m1", "", 0);
        sendAndStore(checker, "m2", "", 1);
        startConsumer(checker, "C1");
        checker.onConsumeFailed("C1", "m1");
        checker.onResponseSent("C1", handles, 60_000);
        checker.onConsumerEnded("C1", graceful);
        return catchThrowableOfType(RuleViolation.class, () -> checker.onDeadLettered("g", "m1", false));
    }

    @Test
    void fifoDeliveryMaySkipAMessageThatRetentionIsDeleting() {
        assertThatCode(() -> {
                    HistoryChecker checker = checker();
                    checker.addTopic("t", true);
                    sendAndStore(checker, "m1", "k", 0);
                    sendAndStore(checker, "m2", "k", 1);
                    startConsumer(checker, "C1");
                    checker.onDelivered("C1", 1_000, Map.of("m2", "h1"), 60_000);
                    checker.setCurrentTime(1_100).onTrimmed("t", 0, 1, Long.MAX_VALUE);
                    checker.setCurrentTime(3_000).livenessViolation();
                })
                .doesNotThrowAnyException();
    }

    @Test
    void topicThatMayExceedItsReservePoolShareMayLoseUnreadMessages() {
        HistoryChecker checker = checker();
        storeDuringFlood(checker, 501);

        assertThatCode(() -> checker.onTrimmed("t", 0, 1, Long.MAX_VALUE)).doesNotThrowAnyException();
    }

    @Test
    void trimmingAMessageUnreadByTheSlowestConsumerGroupIsAViolation() {
        for (boolean hasSlowGroup : List.of(false, true)) {
            HistoryChecker checker = checker();
            storeDuringFlood(checker, 500);
            startConsumer(checker, "C1");
            checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
            checker.onAckSent("C1", "m1", "h1");
            if (hasSlowGroup) {
                checker.addGroup("slow", 2, false);
                checker.onConsumerStarted("C2", "slow", Map.of("t", Set.of()), "");
                checker.onFirstPollResponse("C2", "t");
            }

            RuleViolation broken = catchThrowableOfType(
                    RuleViolation.class, () -> checker.setCurrentTime(60_000).onTrimmed("t", 0, 1, Long.MAX_VALUE));

            assertThat(broken != null).isEqualTo(hasSlowGroup);
        }
    }

    @Test
    void validHistoryViolatesNoRule() {
        HistoryChecker checker = checker();
        checker.addTopic("t", true);
        startConsumer(checker, "C1");
        sendAndStore(checker, "m1", "k", 0);
        sendAndStore(checker, "m2", "k", 1);
        checker.onDelivered("C1", 1_000, Map.of("m1", "h1"), 60_000);
        checker.onNack("C1", "m1", "h1");
        checker.setCurrentTime(3_000).onDelivered("C1", 3_000, Map.of("m1", "h2"), 60_000);
        checker.onAckSent("C1", "m1", "h2");
        checker.onDelivered("C1", 1_000, Map.of("m2", "h3"), 60_000);
        checker.onAckSent("C1", "m2", "h3");
        checker.onAcked("C1", "m1", "h2", true);
        checker.onAcked("C1", "m2", "h3", true);
        assertThat(checker.livenessViolation()).isEmpty();
    }
}
