package io.argosy.cli.migrate.source;

import static io.argosy.cli.migrate.source.RealRocketMqSourceTest.describe;
import static io.argosy.cli.migrate.source.SystemTopics.HALF_MESSAGES;
import static io.argosy.cli.migrate.source.SystemTopics.TIMERS;
import static io.argosy.cli.migrate.source.SystemTopics.TRANSACTION_OUTCOMES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.cli.migrate.source.PendingMessages.Scan;
import io.argosy.server.remoting.StoredRemotingMessageBuilder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PendingMessagesTest {

    private static final SourceQueue JOBS = new SourceQueue("jobs", 0);
    private static final SourceQueue TEN_SECONDS = new SourceQueue(SystemTopics.DELAY_LEVELS, 1);
    private static final SourceQueue RETRIES = new SourceQueue("%RETRY%workers", 0);
    private static final SourceQueue POP_RETRIES = new SourceQueue("%RETRY%workers_jobs", 0);
    private static final SourceQueue REVIVE = new SourceQueue("rmq_sys_REVIVE_LOG_C", 0);

    private final FakeRocketMq rocketMq = new FakeRocketMq();
    private final SourceCluster source = RocketMqCluster.open(rocketMq.access());
    private final SourceBroker broker = source.brokers().firstEntry().getValue();
    private final PendingMessages pending = broker.pending(Set.of("jobs"), Set.of("workers"));
    private String checkpoint = "";
    private Map<SourceQueue, Long> ends = Map.of();

    PendingMessagesTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        source.close();
        rocketMq.close();
    }

    private Scan cutOver() {
        checkpoint = pending.checkpoint();
        ends = Map.of(JOBS, broker.bounds(JOBS).end());
        return scanAgain();
    }

    private Scan scanAgain() {
        return pending.scan(checkpoint, ends);
    }

    /** Appends a record whose ID is its body. */
    private void store(SourceQueue queue, String body, long storeMillis, String... properties) {
        rocketMq.append(queue, message -> with(message.id(body).body(body).storeMillis(storeMillis), properties));
    }

    private static StoredRemotingMessageBuilder with(StoredRemotingMessageBuilder message, String... properties) {
        for (String property : properties) {
            String[] pair = property.split("=", 2);
            message.property(pair[0], pair[1]);
        }
        return message;
    }

    private void delay(String body, long storeMillis) {
        store(TEN_SECONDS, body, storeMillis, "REAL_TOPIC=jobs", "REAL_QID=0");
    }

    private void timer(String body, long slot, String property) {
        store(TIMERS, body, 1, "REAL_TOPIC=jobs", "REAL_QID=0", "TIMER_OUT_MS=" + slot, property);
    }

    /** RocketMQ's issue 1934: a new DLedger leader starts from older delay offsets, and delivers messages again. */
    @Test
    void delayedMessageThatAnOldMasterDeliveredIsNotPending() {
        delay("before-offset", 100_000);
        delay("delivered", 101_000);
        delay("waiting", 102_000);
        store(JOBS, "before-offset", 110_000);
        store(JOBS, "delivered", 111_000);
        for (int i = 0; i < 500; i++) {
            store(JOBS, "ordinary", 111_500);
        }
        rocketMq.setDelayOffset(2, 1);

        assertThat(describe(cutOver())).containsExactly("DELAYED jobs 0  waiting");
        assertThat(scanAgain().items().get(0).dueMillis()).isEqualTo(112_000);

        List.of("before-offset", "delivered", "waiting", "intruder").forEach(body -> store(JOBS, body, 120_000));
        rocketMq.setDelayOffset(2, 3);
        assertThat(describe(scanAgain())).containsExactly("DELAYED jobs 0  waiting");
        assertThat(scanAgain().unexpectedArrivals())
                .containsExactly(new PendingMessages.UnexpectedArrival(JOBS, 505, "intruder"));
    }

    @Test
    void repeatedIdHidesOnlyAsManyMessagesAsWereDelivered() {
        delay("twin", 100_000);
        delay("twin", 100_000);
        store(TEN_SECONDS, "other-body", 100_000, "REAL_TOPIC=jobs", "REAL_QID=0", "UNIQ_KEY=twin");
        timer("timer-twin", 500_000, "TAGS=a");
        timer("timer-twin", 500_000, "TAGS=a");
        store(JOBS, "twin", 110_000);

        Scan scan = cutOver();

        assertThat(describe(scan))
                .containsExactly(
                        "DELAYED jobs 0  twin",
                        "DELAYED jobs 0  other-body",
                        "TIMER jobs 0  timer-twin",
                        "TIMER jobs 0  timer-twin");
        assertThat(scan.items()).extracting(PendingItem::sortKey).doesNotHaveDuplicates();
    }

    @Test
    void earlierDeliveryOfAnIdenticalMessageHidesNoWaitingOne() {
        for (long storeMillis : List.of(100_000L, 101_000L)) {
            store(TEN_SECONDS, "retry", storeMillis, "REAL_TOPIC=%RETRY%workers", "REAL_QID=0", "RETRY_TOPIC=jobs");
            delay("delayed", storeMillis);
        }
        store(RETRIES, "retry", 110_001, "RETRY_TOPIC=jobs");
        store(JOBS, "delayed", 110_001);
        rocketMq.setDelayOffset(2, 2);
        rocketMq.commitOffset("workers", RETRIES, 1);
        store(JOBS, "timer", 110_001);
        timer("timer", 500_000, "TAGS=a");

        assertThat(describe(cutOver()))
                .containsExactly("DELAYED jobs 0  delayed", "RETRY jobs -1 workers retry", "TIMER jobs 0  timer");
    }

    /** RocketMQ's issues 7991 and 9945: a recall can precede a rolled copy, and its key has two formats. */
    @Test
    void recallCancelsItsTimerInAnyOrderAndWithBothKeys() {
        timer("a", 500_000, "TAGS=a");
        timer("recall", 500_000, "TIMER_DEL_UNIQKEY=a");
        timer("a", 500_000, "TIMER_ROLL_TIMES=1");
        timer("recall", 500_000, "TIMER_DEL_UNIQKEY=jobs+b");
        timer("b", 500_000, "TIMER_ROLL_TIMES=2");
        timer("b", 600_000, "TAGS=same ID in another slot");
        timer("c", 700_000, "TAGS=c");
        timer("recall", 700_000, "TIMER_DEL_UNIQKEY=others+c");
        rocketMq.setTimerCheckpoint(200_000, 8);

        assertThat(describe(cutOver())).containsExactly("TIMER jobs 0  b", "TIMER jobs 0  c");

        timer("recall", 700_000, "TIMER_DEL_UNIQKEY=c");
        store(JOBS, "a", 501_000);
        assertThat(describe(scanAgain())).containsExactly("TIMER jobs 0  b");
        assertThat(scanAgain().unexpectedArrivals()).isEmpty();
        Scan later = scanAgain();
        assertThat(later.load(later.lateRecalls())).map(record -> record.id()).containsExactly("c");
    }

    @Test
    void timerKeepsItsSortKeyWhenItIsRolledAndItsOriginalIsDeleted() {
        timer("delivered", 100_000, "TAGS=a");
        timer("absolute", 500_000, "TIMER_DELIVER_MS=500250");
        timer("relative", 500_000, "TIMER_DELAY_SEC=400");
        timer("overdue-outside-wheel", 150_000, "TAGS=a");
        rocketMq.setTimerCheckpoint(200_000, 3);
        Scan first = cutOver();
        assertThat(first.items()).extracting(PendingItem::dueMillis).containsExactly(151_000L, 500_250L, 501_000L);

        store(TIMERS, "relative", 2, "REAL_TOPIC=jobs", "REAL_QID=0", "TIMER_OUT_MS=500000", "TIMER_ROLL_TIMES=1");
        for (int repeats = 0; repeats < 2; repeats++) {
            store(
                    TIMERS,
                    "absolute",
                    2,
                    "REAL_TOPIC=jobs",
                    "REAL_QID=0",
                    "TIMER_OUT_MS=500000",
                    "TIMER_DELIVER_MS=500250",
                    "TIMER_ROLL_TIMES=1");
        }
        List<String> keys = first.items().stream().map(PendingItem::sortKey).toList();
        assertThat(scanAgain().items()).extracting(PendingItem::sortKey).isEqualTo(keys);
        rocketMq.deleteBefore(TIMERS, 3);
        assertThat(scanAgain().items()).extracting(PendingItem::sortKey).isEqualTo(keys);
        assertThat(describe(scanAgain()))
                .isEqualTo(List.of(
                        "TIMER jobs 0  overdue-outside-wheel", "TIMER jobs 0  absolute", "TIMER jobs 0  relative"));
    }

    @Test
    void onlyNewSendsCountAsSentSinceACheckpoint() {
        delay("old", 100_000);
        timer("old-timer", 500_000, "TAGS=a");
        cutOver();
        timer("old-timer", 500_000, "TIMER_ROLL_TIMES=1");
        delay("new", 101_000);
        timer("new-timer", 600_000, "TAGS=a");
        timer("recalled", 700_000, "TAGS=a");
        timer("recall", 700_000, "TIMER_DEL_UNIQKEY=recalled");
        store(TEN_SECONDS, "foreign", 101_000, "REAL_TOPIC=others", "REAL_QID=0");
        store(TEN_SECONDS, "retry", 101_000, "REAL_TOPIC=%RETRY%workers", "REAL_QID=0");

        Scan scan = pending.scanSentSince(checkpoint, (_, gap) -> {
            throw new AssertionError(gap);
        });

        assertThat(describe(scan)).containsExactly("DELAYED jobs 0  new", "TIMER jobs 0  new-timer");
    }

    @Test
    void retryThatIsBothWaitingAndUnreadCountsOnce() {
        store(new SourceQueue("%DLQ%workers", 0), "dead", 1, "RETRY_TOPIC=%RETRY%workers_jobs");
        for (String body : List.of("read", "unread", "waiting")) {
            store(TEN_SECONDS, body, 100_000, "REAL_TOPIC=%RETRY%workers", "REAL_QID=0", "RETRY_TOPIC=jobs");
        }
        store(TEN_SECONDS, "foreign", 100_000, "REAL_TOPIC=%RETRY%others", "REAL_QID=0", "RETRY_TOPIC=jobs");
        store(RETRIES, "read", 110_001, "RETRY_TOPIC=jobs");
        store(RETRIES, "unread", 110_001, "RETRY_TOPIC=jobs");
        rocketMq.commitOffset("workers", RETRIES, 1);
        rocketMq.putTopic(SourceTopic.of(RETRIES.topic(), 1).sealed());

        assertThat(describe(cutOver()))
                .containsExactly(
                        "RETRY jobs -1 workers waiting",
                        "RETRY jobs -1 workers unread",
                        "DEAD_LETTER jobs -1 workers dead");
    }

    @Test
    void popMessageIsPendingUntilItIsAcknowledgedOrRevived() {
        List.of("in-bitmap", "acknowledged", "filtered", "in-batch", "revived", "held")
                .forEach(body -> store(JOBS, body, 1));
        String delivery = "\"c\":\"workers\",\"t\":\"jobs\",\"q\":0,\"so\":0,\"pt\":300000";
        String received = "{" + delivery + ",\"it\":5000,\"n\":5,\"bm\":1,\"d\":[0,1,3,4,5]}";
        store(TIMERS, received, 1, "REAL_TOPIC=" + REVIVE.topic(), "TAGS=ck", "TIMER_OUT_MS=303000");
        store(REVIVE, received, 1, "TAGS=ck");
        store(REVIVE, "{" + delivery + ",\"ao\":1}", 1, "TAGS=ack");
        store(
                TIMERS,
                "{" + delivery + ",\"aol\":[3]}",
                1,
                "REAL_TOPIC=" + REVIVE.topic(),
                "TAGS=bAck",
                "TIMER_OUT_MS=304000");
        rocketMq.append(
                POP_RETRIES,
                message -> message.id("revived")
                        .body("revived")
                        .storeMillis(307_000)
                        .reconsumeTimes(1));

        assertThat(describe(cutOver()))
                .containsExactly("POP_UNACKNOWLEDGED jobs 0 workers held", "POP_RETRY jobs -1 workers revived");

        rocketMq.append(POP_RETRIES, message -> message.id("held").body("held").reconsumeTimes(1));
        assertThat(scanAgain().unexpectedArrivals()).isEmpty();
    }

    @Test
    void deadLetterIsPendingOnceUntilItsPopReadersHaveAcknowledgedIt() {
        var deadLetters = new SourceQueue("%DLQ%workers", 0);
        var readerRetries = new SourceQueue("%RETRY%repair_%DLQ%workers", 0);
        List.of("acknowledged", "revived", "held", "unread")
                .forEach(body -> store(deadLetters, body, 1, "RETRY_TOPIC=jobs"));
        rocketMq.commitOffset("repair", deadLetters, 4);
        rocketMq.commitOffset("audit", deadLetters, 3);
        String delivery = "{\"t\":\"%DLQ%workers\",\"q\":0,\"pt\":300000,\"it\":5000,";
        store(REVIVE, delivery + "\"c\":\"repair\",\"so\":0,\"n\":4,\"bm\":1}", 1, "TAGS=ck");
        store(REVIVE, delivery + "\"c\":\"audit\",\"so\":2,\"n\":1}", 1, "TAGS=ck");
        store(readerRetries, "revived", 307_000, "RETRY_TOPIC=jobs");
        PendingMessages withReaders = broker.pending(Set.of("jobs"), Set.of("workers", "repair", "audit"));
        String position = withReaders.checkpoint();

        assertThat(describe(withReaders.scan(position, Map.of())))
                .containsExactly(
                        "DEAD_LETTER jobs -1 workers held",
                        "DEAD_LETTER jobs -1 workers unread",
                        "DEAD_LETTER jobs -1 workers revived");

        List.of("held", "held", "unread").forEach(body -> store(readerRetries, body, 308_000, "RETRY_TOPIC=jobs"));
        assertThat(withReaders.scan(position, Map.of()).unexpectedArrivals()).isEmpty();
    }

    @Test
    void deadLetterThatWaitsForTheRetriesOfItsReadersIsPendingOnce() {
        var deadLetters = new SourceQueue("%DLQ%workers", 0);
        List.of("retried-by-both", "unread", "twin", "twin").forEach(body -> store(deadLetters, body, 1));
        rocketMq.commitOffset("repair", deadLetters, 4);
        rocketMq.commitOffset("audit", deadLetters, 1);
        var retries = new SourceQueue("%RETRY%repair_%DLQ%workers", 0);
        List.of("retried-by-both", "unread", "twin").forEach(body -> store(retries, body, 2));
        store(retries, "same-id", 2, "UNIQ_KEY=unread");
        store(new SourceQueue("%RETRY%audit_%DLQ%workers", 0), "retried-by-both", 3);
        PendingMessages withReaders = broker.pending(Set.of("jobs"), Set.of("workers", "repair", "audit"));

        assertThat(describe(withReaders.scan(withReaders.checkpoint(), Map.of())))
                .map(text -> text.substring(text.lastIndexOf(' ') + 1))
                .containsExactlyInAnyOrder("retried-by-both", "unread", "twin", "twin", "same-id");
    }

    @Test
    void readerWithoutAnOffsetHasReadNoDeadLetter() {
        var deadLetters = new SourceQueue("%DLQ%workers", 0);
        store(deadLetters, "dead", 1, "RETRY_TOPIC=jobs");
        rocketMq.commitOffset("audit", deadLetters, 1);

        String read = pending.checkpoint(Map.of(deadLetters.topic(), Set.of("audit")));
        String unread = pending.checkpoint(Map.of(deadLetters.topic(), Set.of("audit", "repair")));

        assertThat(describe(pending.scan(read, Map.of()))).isEmpty();
        assertThat(describe(pending.scan(unread, Map.of()))).containsExactly("DEAD_LETTER jobs -1 workers dead");
    }

    /** A POP retry topic is not sealed, and RocketMQ can create and fill it between any two requests of a cut-over. */
    @Test
    void popMessageIsPendingOnceWheneverItIsRevived() throws IOException {
        int requestCount = cutOverWithRevivalBefore(0);
        for (int request = 1; request <= requestCount; request++) {
            cutOverWithRevivalBefore(request);
        }
    }

    /** Returns the number of requests up to the end of the first scan. */
    private static int cutOverWithRevivalBefore(int request) throws IOException {
        try (var fake = new FakeRocketMq();
                var cluster = RocketMqCluster.open(fake.access())) {
            String received = "{\"c\":\"workers\",\"t\":\"jobs\",\"q\":0,\"so\":0,\"pt\":300000,\"it\":5000,\"n\":1}";
            fake.append(JOBS, message -> message.id("held").body("held"));
            fake.putTopic(SourceTopic.of(REVIVE.topic(), 1));
            fake.append(
                    TIMERS,
                    message -> with(
                            message.body(received), "REAL_TOPIC=" + REVIVE.topic(), "TAGS=ck", "TIMER_OUT_MS=303000"));
            fake.setTimerCheckpoint(302_000, 1);
            var count = new AtomicInteger();
            fake.beforeRequest = () -> {
                if (count.getAndIncrement() == request) {
                    fake.append(REVIVE, message -> with(message.body(received), "TAGS=ck"));
                    fake.setTimerCheckpoint(307_000, 1);
                    fake.append(
                            POP_RETRIES,
                            message -> message.id("held")
                                    .body("held")
                                    .storeMillis(307_000)
                                    .reconsumeTimes(1));
                    fake.commitOffset(SystemTopics.REVIVE_GROUP, REVIVE, 0);
                }
            };
            PendingMessages messages =
                    cluster.brokers().firstEntry().getValue().pending(Set.of("jobs"), Set.of("workers"));

            String positions = messages.checkpoint();
            Scan first = messages.scan(positions, Map.of(JOBS, 1L));
            int requestCount = count.get();

            assertThat(describe(first))
                    .as("revived before request %d", request)
                    .singleElement()
                    .asString()
                    .endsWith("workers held");
            Scan second = messages.scan(positions, Map.of(JOBS, 1L));
            assertThat(second.items()).isEqualTo(first.items());
            assertThat(second.unexpectedArrivals()).isEmpty();
            return requestCount;
        }
    }

    @Test
    void corruptPendingRecordStopsTheScanUnlessItIsSkipped() {
        delay("corrupt", 100_000);
        delay("intact", 100_000);
        rocketMq.corrupt(TEN_SECONDS, 0);

        assertThatThrownBy(this::cutOver)
                .hasMessageContainingAll("offset 0 of queue 1 of topic 'SCHEDULE_TOPIC_XXXX'", "'broker-a'", "--skip");
        List<Long> skipped = new ArrayList<>();
        assertThat(describe(pending.scan(checkpoint, ends, (queue, gap) -> skipped.add(gap.offset()))))
                .containsExactly("DELAYED jobs 0  intact");
        assertThat(skipped).containsExactly(0L);
    }

    @Test
    void transactionsAreReadFromTheCheckersOffsetsAndThenIncrementally() {
        for (int i = 0; i < 1000; i++) {
            half("history-" + i);
        }
        half("committed");
        half("open");
        rocketMq.commitOffset(SystemTopics.TRANSACTION_GROUP, HALF_MESSAGES, 1000);
        assertThat(openIds()).containsExactly("committed", "open");

        store(TRANSACTION_OUTCOMES, "999,1000,", 1);
        assertThat(openIds()).containsExactly("open");

        // The checker has given up.
        rocketMq.commitOffset(SystemTopics.TRANSACTION_GROUP, HALF_MESSAGES, 1002);
        assertThat(openIds()).isEmpty();
        assertThat(rocketMq.requests())
                .filteredOn(request -> request.code() == 11)
                .hasSize(2);
    }

    @Test
    void outcomeOfAHalfMessageEndsItsCopy() {
        half("copied");
        copyOfHalf("copied", 1);
        rocketMq.commitOffset(SystemTopics.TRANSACTION_GROUP, HALF_MESSAGES, 1);
        assertThat(openIds()).containsExactly("copied");

        store(TRANSACTION_OUTCOMES, "0,", 1);

        assertThat(openIds()).isEmpty();
    }

    /** The checker passes an outcome that names an offset below its own, and keeps copying the half message. */
    @Test
    void outcomeThatTheCheckerHasPassedEndsTheLaterCopies() {
        List<String> ids = List.of("by-original", "by-copy", "open");
        ids.forEach(this::half);
        ids.forEach(id -> copyOfHalf(id, 30_000));
        store(TRANSACTION_OUTCOMES, "0,4,", 40_000);
        for (int i = 0; i < 200; i++) {
            store(HALF_MESSAGES, "history-" + i, 59_000, "REAL_TOPIC=jobs", "REAL_QID=0");
            store(TRANSACTION_OUTCOMES, (6 + i) + ",", 59_000);
        }
        ids.forEach(id -> copyOfHalf(id, 60_000));
        rocketMq.commitOffset(SystemTopics.TRANSACTION_GROUP, HALF_MESSAGES, 206);
        rocketMq.commitOffset(SystemTopics.TRANSACTION_GROUP, TRANSACTION_OUTCOMES, 201);

        assertThat(openIds()).containsExactly("open");
    }

    private void half(String body) {
        store(HALF_MESSAGES, body, 1, "REAL_TOPIC=jobs", "REAL_QID=0");
    }

    private void copyOfHalf(String body, long storeMillis) {
        store(HALF_MESSAGES, body, storeMillis, "REAL_TOPIC=jobs", "REAL_QID=0", "TRANSACTION_CHECK_TIMES=1");
    }

    private List<String> openIds() {
        return pending.openTransactions().stream()
                .map(PendingMessages.OpenTransaction::messageId)
                .toList();
    }

    @Test
    void popBufferIsUnsupported() {
        rocketMq.set("enablePopBufferMerge", "true");

        assertThat(pending.unsupported()).singleElement().asString().contains("enablePopBufferMerge=false");
    }

    @Test
    void stateInRocksDbAndASharedRetryTopicAreUnsupported() {
        assertThat(pending.unsupported()).isEmpty();
        rocketMq.set("timerRocksDBEnable", "true");
        rocketMq.putGroup("workers_jobs", "");
        rocketMq.commitOffset("workers", POP_RETRIES, 0);

        assertThat(pending.unsupported())
                .satisfiesExactly(
                        first -> assertThat(first).contains("timerRocksDBEnable=false"),
                        second -> assertThat(second).contains("'workers' and 'workers_jobs'"));
    }
}
