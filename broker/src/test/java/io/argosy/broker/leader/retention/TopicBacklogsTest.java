package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.Seeds;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConditionalEnqueue.LeasedMessage;
import io.argosy.broker.state.command.ConditionalEnqueue.QueueTarget;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.recursive.comparison.RecursiveComparisonConfiguration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** Stored and unread bytes, compared with the sizes of the log entries that were applied. */
class TopicBacklogsTest {

    private static final int ORDERS_TOPIC_ID = 1;
    private static final int CLICKS_TOPIC_ID = 2;
    private static final int QUEUES = 4;
    private static final Duration LONG_RETENTION = Duration.ofDays(3);

    private final List<LogEntry> log = new ArrayList<>();
    private final Set<String> expiredGroups = new HashSet<>();
    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture leader = new LeaderFixture(store);
    private final ReplicatedState state = leader.state;
    private final TopicBacklogs backlogs =
            new TopicBacklogs(state, expiredGroups::contains, InstantSource.system(), () -> 0);
    private long now = 1_700_000_000_000L;

    @BeforeEach
    void createTopics() {
        leader.machine.onApplied(log::addAll);
        apply(new CreateTopic(now, "orders", QUEUES, LONG_RETENTION));
        apply(new CreateTopic(now, "clicks", QUEUES, Duration.ofHours(1)));
    }

    /** Applies the command, and returns the size of its log entry. */
    private long apply(Command command) {
        return apply(command.encode());
    }

    private long apply(ByteBuffer payload) {
        leader.raft.propose(payload, LogEntry.crcOf(payload), result -> {});
        return log.get(log.size() - 1).frameBytes();
    }

    private TopicBacklog backlog(int topicId) {
        TopicBacklog backlog =
                backlogs.backlogOf(state.topics().topicIncludingDeleted(topicId).orElseThrow());
        assertThat(backlogs.measureAll())
                .usingRecursiveFieldByFieldElementComparator(backlogComparison())
                .contains(backlog);
        return backlog;
    }

    private static RecursiveComparisonConfiguration backlogComparison() {
        return RecursiveComparisonConfiguration.builder()
                .withIgnoreAllOverriddenEquals(false)
                .withIgnoredOverriddenEqualsForTypes(TopicBacklog.class)
                .withEqualsForType((one, two) -> one.name().equals(two.name()), MostLaggingGroup.class)
                .build();
    }

    /** Builds a batch whose messages have the given body sizes, which are also their IDs. */
    private PublishBatch plainBatch(int topicId, int queueId, ClientHash client, int... bodyBytes) {
        List<byte[]> messages = IntStream.of(bodyBytes)
                .mapToObj(bytes -> Message.newBuilder()
                        .setSystemProperties(SystemProperties.newBuilder().setMessageId("id" + bytes))
                        .setBody(ByteString.copyFrom(new byte[bytes]))
                        .build()
                        .toByteArray())
                .toList();
        int bytes = messages.stream().mapToInt(message -> message.length).sum();
        var batch = new PublishBatch.Builder(topicId, queueId, now, client, messages.size(), bytes);
        messages.forEach(message -> batch.add(ByteBuffer.wrap(message), 0, message.length, message.length % 3));
        return batch.build();
    }

    private long send(int topicId, int queueId, int... bodyBytes) {
        return apply(plainBatch(topicId, queueId, ClientHash.NONE, bodyBytes));
    }

    private CompactBatch compactBatch(int topicId, int queueId, int bodyBytes) {
        byte[] batch = CompactBatches.batch(0, queueId, 1, "m".repeat(bodyBytes));
        return CompactBatch.of(CompactBatches.command(batch, now, topicId));
    }

    private void applyConsumerProgress(String group, int topicId, int queueId, ProgressChange... changes) {
        GroupQueueKey queue = new GroupQueueKey(group, topicId, queueId);
        apply(new UpdateConsumerProgress(
                now,
                List.of(group),
                Stream.of(changes).map(change -> new QueueChange(queue, change)).toList()));
    }

    @Test
    void everyMessageOfATopicWithoutConsumerGroupsIsUnread() {
        long firstIndex = log.size() + 1L;
        long bytes = send(ORDERS_TOPIC_ID, 0, 10, 20)
                + send(ORDERS_TOPIC_ID, 2, 70_000)
                + apply(compactBatch(ORDERS_TOPIC_ID, 2, 300).bytes());

        TopicBacklog orders = backlog(ORDERS_TOPIC_ID);

        assertThat(List.of(orders.storedBytes(), orders.unreadBytes(), orders.retainedLogBytes()))
                .containsOnly(bytes);
        assertThat(state.queues().appendedBytes(ORDERS_TOPIC_ID)).isEqualTo(bytes);
        assertThat(orders.sizesAreLowerBounds()).isFalse();
        assertThat(orders.firstUnreadOffsets()).isEqualTo(Map.of(0, 0L, 2, 0L));
        assertThat(orders.oldestUnreadLogIndex()).isEqualTo(firstIndex);
        assertThat(orders.slowestGroup()).isEmpty();
        assertThat(backlog(CLICKS_TOPIC_ID).storedBytes()).isZero();
        assertThat(backlog(CLICKS_TOPIC_ID).hasUnread()).isFalse();
    }

    @Test
    void slowestUnexpiredGroupDeterminesEachQueueBacklog() {
        long first = send(ORDERS_TOPIC_ID, 0, 100);
        long second = send(ORDERS_TOPIC_ID, 0, 200);
        long other = send(ORDERS_TOPIC_ID, 1, 400);
        applyConsumerProgress("fast", ORDERS_TOPIC_ID, 0, new ProgressChange.Opened(2));
        applyConsumerProgress("fast", ORDERS_TOPIC_ID, 1, new ProgressChange.Opened(1));
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isZero();

        applyConsumerProgress("slow", ORDERS_TOPIC_ID, 0, new ProgressChange.PullCommitted(1));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes())
                .as("queue 1 is not started")
                .isEqualTo(second + other);
        assertThat(backlog(ORDERS_TOPIC_ID).slowestGroup()).contains("slow");
        assertThat(backlog(ORDERS_TOPIC_ID).storedBytes()).isEqualTo(first + second + other);
        expiredGroups.add("slow");
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isZero();
        expiredGroups.add("fast");
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes())
                .as("an expiry ends protection, even that of the last consumer group")
                .isZero();
    }

    @Test
    void partlyReadBatchCountsByItsUnreadMessages() {
        long bytes = send(ORDERS_TOPIC_ID, 0, 100, 100, 100, 100);

        applyConsumerProgress(
                "billing", ORDERS_TOPIC_ID, 0, new ProgressChange.Opened(0), new ProgressChange.Acked(0, 3));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isCloseTo(bytes / 4, within(1L));
    }

    @Test
    void multiQueueEntryIsDividedAmongItsQueues() {
        long bytes = 0;
        for (int i = 0; i < 100; i++) {
            bytes += apply(new PublishMultiQueue(
                    now, List.of(compactBatch(ORDERS_TOPIC_ID, 0, 10), compactBatch(ORDERS_TOPIC_ID, 1, 1010))));
        }
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isBetween(bytes - 100, bytes);

        applyConsumerProgress("billing", ORDERS_TOPIC_ID, 0, new ProgressChange.Opened(100));
        applyConsumerProgress("billing", ORDERS_TOPIC_ID, 1, new ProgressChange.Opened(70));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isCloseTo(30 * (bytes / 200 + 500), within(60L));
    }

    @Test
    void duplicatesCountAsStoredBytesButNotAsBacklog() {
        ClientHash client = ClientHash.of("producer");
        long first = apply(plainBatch(ORDERS_TOPIC_ID, 0, client, 5000));

        long retry = apply(plainBatch(ORDERS_TOPIC_ID, 0, client, 100, 5000, 200));

        assertThat(backlog(ORDERS_TOPIC_ID).storedBytes()).isEqualTo(first + retry);
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isBetween(first + 300, first + retry - 5000);
    }

    @Test
    void atomicSendCountsEachMessageForItsOwnTopic() {
        var send = new ConditionalEnqueue.AtomicSend(
                List.of(new QueueTarget(ORDERS_TOPIC_ID, 0, 1), new QueueTarget(CLICKS_TOPIC_ID, 1, 1)), List.of());

        long bytes = apply(new ConditionalEnqueue(
                now, send, plainBatch(ORDERS_TOPIC_ID, 0, ClientHash.of("producer"), 200, 9200)));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isCloseTo(bytes / 2 - 4500, within(2L));
        assertThat(backlog(CLICKS_TOPIC_ID).unreadBytes()).isCloseTo(bytes / 2 + 4500, within(2L));
    }

    @Test
    void pendingMessagesCountAsStoredImmediatelyAndAsBacklogOnceEnqueued() {
        PublishBatch messages = plainBatch(ORDERS_TOPIC_ID, 0, ClientHash.NONE, 500);
        long held = apply(new StorePendingMessages(now, List.of(new PendingReleaseCondition.Commit()), messages, ""));
        long ticket = PendingMessage.ticket(log.size(), 0);
        assertThat(backlog(ORDERS_TOPIC_ID).storedBytes()).isEqualTo(held);
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isZero();

        long released =
                apply(new ConditionalEnqueue(now, new ConditionalEnqueue.PendingDue(List.of(ticket)), messages));

        assertThat(backlog(ORDERS_TOPIC_ID).storedBytes()).isEqualTo(held + released);
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isEqualTo(released);
    }

    @Test
    void canceledMessageOfADelayedBatchDoesNotCountAsBacklog() {
        long[] due = {now + 5, now + 5, now + 5, now + 5};
        CompactBatch batch = CompactBatch.of(
                CompactBatches.command(CompactBatches.pendingBatch(9, 0, 1, due), now, ORDERS_TOPIC_ID));
        long held = apply(new StorePendingBatch(now, "", "orders", batch));
        long ticket = PendingMessage.ticket(log.size(), 0);
        apply(new CancelPendingMessage(now, ticket + 1, ORDERS_TOPIC_ID));

        long released = apply(new ReleasePendingBatch(now, ticket, batch));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isCloseTo(released * 3 / 4, within(2L));
        assertThat(backlog(ORDERS_TOPIC_ID).storedBytes())
                .isEqualTo(held + backlog(ORDERS_TOPIC_ID).unreadBytes());
    }

    @Test
    void deadLettersAreUnreadUntilTheyAreRedriven() {
        apply(new CreateTopic(now, "%DLQ%billing", 1, LONG_RETENTION));
        int dlq = CLICKS_TOPIC_ID + 1;
        ProgressChange[] delivery = {
            new ProgressChange.Opened(0), new ProgressChange.Leased(0, 1, new Lease(1, now + 9, 5, "c", 0, false))
        };
        send(ORDERS_TOPIC_ID, 0, 300);
        applyConsumerProgress("billing", ORDERS_TOPIC_ID, 0, delivery);

        long deadLetterBytes = apply(new ConditionalEnqueue(
                now, new LeasedMessage("billing", ORDERS_TOPIC_ID, 0, 0, 5), plainBatch(dlq, 0, ClientHash.NONE, 300)));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isZero();
        assertThat(backlog(dlq).unreadBytes()).isEqualTo(deadLetterBytes);

        applyConsumerProgress("%REDRIVE%billing", dlq, 0, delivery);
        var redrive =
                new ConditionalEnqueue.RedriveToGroup("billing", new LeasedMessage("%REDRIVE%billing", dlq, 0, 0, 5));
        long redriven =
                apply(new ConditionalEnqueue(now, redrive, plainBatch(ORDERS_TOPIC_ID, 0, ClientHash.NONE, 300)));

        assertThat(backlog(dlq).unreadBytes()).isZero();
        assertThat(backlog(dlq).storedBytes()).isEqualTo(deadLetterBytes);
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isEqualTo(redriven);
    }

    @Test
    void expiredMessagesAreStoredUntilTheLogIsTrimmed() {
        long bytes = send(CLICKS_TOPIC_ID, 0, 1000) + send(CLICKS_TOPIC_ID, 0, 1000);
        now += Duration.ofHours(2).toMillis();

        TrimFixture.deleteExpired(leader, now);

        assertThat(backlog(CLICKS_TOPIC_ID).unreadBytes()).isZero();
        assertThat(backlog(CLICKS_TOPIC_ID).storedBytes()).isEqualTo(bytes);
        TrimFixture.deleteAll(leader);
        assertThat(backlog(CLICKS_TOPIC_ID).storedBytes()).isZero();
    }

    @Test
    void sizesAreLowerBoundsWhileMessagesFromBeforeFeatureLevel16Remain() {
        leader.startAtLevel(Feature.RESERVES.level() - 1);
        apply(new PublishMultiQueue(now, List.of(compactBatch(ORDERS_TOPIC_ID, 3, 500))));
        long oldIndex = log.size();
        assertThat(backlog(ORDERS_TOPIC_ID).storedBytes()).isZero();
        assertThat(backlog(ORDERS_TOPIC_ID).hasUnread()).isTrue();
        apply(new RaiseFeatureLevel(now, Feature.RESERVES.level()));

        long bytes = apply(new PublishMultiQueue(now, List.of(compactBatch(ORDERS_TOPIC_ID, 3, 100))));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isEqualTo(bytes);
        assertThat(backlog(ORDERS_TOPIC_ID).sizesAreLowerBounds()).isTrue();
        assertThat(backlog(CLICKS_TOPIC_ID).sizesAreLowerBounds()).isFalse();
        apply(new TrimLog(now, oldIndex));
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isEqualTo(bytes);
        assertThat(backlog(ORDERS_TOPIC_ID).sizesAreLowerBounds()).isFalse();
    }

    @Test
    void savedMessagesStayStoredAndUnreadAfterATrim() {
        leader.startAtLevel(Feature.RESERVES.level());
        leader.commit(plainBatch(ORDERS_TOPIC_ID, 0, ClientHash.NONE, 1000));
        long bytes = backlog(ORDERS_TOPIC_ID).unreadBytes();

        TrimFixture.saveMessagesAndTrimWholeLog(leader);

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isEqualTo(bytes);
        assertThat(backlog(ORDERS_TOPIC_ID).storedBytes()).isGreaterThanOrEqualTo(bytes);
        leader.commit(plainBatch(ORDERS_TOPIC_ID, 0, ClientHash.NONE, 1000));
        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isEqualTo(2 * bytes);
        assertThat(backlog(ORDERS_TOPIC_ID).retainedBytes()).isEqualTo(2 * bytes);
    }

    @Test
    void deletedTopicIsMeasuredWhileItCanBeRestored() {
        long bytes = send(ORDERS_TOPIC_ID, 0, 100);

        apply(new DeleteTopic(now, "orders", now + 1000));
        apply(new DeleteTopic(now, "clicks"));

        assertThat(backlogs.measureAll()).extracting(TopicBacklog::storedBytes).containsExactly(bytes);
    }

    @Test
    void appendsAndUnchangedBacklogsDoNotReadTheStore() {
        IntStream.range(0, QUEUES).forEach(queueId -> send(ORDERS_TOPIC_ID, queueId, 100));
        long before = backlog(ORDERS_TOPIC_ID).unreadBytes();
        long visited = store.visitedRows();

        long bytes = send(ORDERS_TOPIC_ID, 1, 100)
                + apply(new PublishMultiQueue(now, List.of(compactBatch(ORDERS_TOPIC_ID, 2, 100))));

        assertThat(backlog(ORDERS_TOPIC_ID).unreadBytes()).isEqualTo(before + bytes);
        assertThat(store.visitedRows()).isEqualTo(visited);
    }

    @Test
    void onlySlowBacklogMeasurementsAreCached() {
        long[] nanos = {0, 0};
        LongSupplier clock = () -> nanos[0] += nanos[1];
        TopicBacklogs timed = new TopicBacklogs(state, expiredGroups::contains, InstantSource.system(), clock);
        assertThat(timed.recentBacklogs()).isNotSameAs(timed.recentBacklogs());

        nanos[1] = Duration.ofMillis(100).toNanos();
        List<TopicBacklog> slow = timed.recentBacklogs();

        assertThat(timed.recentBacklogs()).isSameAs(slow);
        nanos[0] += Duration.ofSeconds(2).toNanos();
        assertThat(timed.recentBacklogs()).isNotSameAs(slow);
    }

    /** The second replica applies in other batches, restarts and installs snapshots. The level rises on the way. */
    @ParameterizedTest
    @Seeds(ordinary = 2, longRun = 3)
    void replicasAgreeAndStoredBytesAddUpToTheLog(long seed, @TempDir Path directory) throws IOException {
        leader.startAtLevel(Feature.RESERVES.level() - 1);
        Random random = new Random(seed);
        int topics = seed == 1 ? 2 : 80;
        for (int topicId = 3; topicId <= topics; topicId++) {
            apply(new CreateTopic(now, "topic" + topicId, QUEUES, LONG_RETENTION));
        }
        StateStore otherStore = new InMemoryStateStore(Feature.RESERVES.level() - 1);
        ReplicatedState other = ReplicatedState.of(otherStore);
        TopicBacklogs otherBacklogs =
                new TopicBacklogs(other, expiredGroups::contains, InstantSource.system(), () -> 0);
        for (int round = 0; round < 30; round++) {
            for (int left = random.nextInt(200); left >= 0; left--) {
                applyRandomEntry(random, 1 + random.nextInt(1 + random.nextInt(topics)));
            }
            if (round == 3) {
                apply(new RaiseFeatureLevel(now, Feature.RESERVES.level()));
            } else if (round > 6 && random.nextInt(3) == 0) {
                apply(new TrimLog(now, log.size() - random.nextInt(600)));
            }
            if (random.nextInt(5) == 0) {
                state.machine().snapshot(directory.resolve("snapshot" + round));
                other.machine().restore(directory.resolve("snapshot" + round));
            } else {
                other.machine().apply(log.subList((int) otherStore.appliedIndex(), log.size()));
            }
            if (random.nextInt(3) == 0) {
                other = ReplicatedState.of(otherStore);
                otherBacklogs = new TopicBacklogs(other, expiredGroups::contains, InstantSource.system(), () -> 0);
            }
            assertThat(otherBacklogs.measureAll())
                    .as("round %d", round)
                    .usingRecursiveFieldByFieldElementComparator(backlogComparison())
                    .isEqualTo(backlogs.measureAll());
            assertThat(storedTopicLogBytesRows(otherStore))
                    .as("round %d", round)
                    .isEqualTo(storedTopicLogBytesRows(store));
        }

        // The sum is only accurate to a section of 64 KiB, and the last trim may have left less than that.
        for (int i = 0; i < 2000; i++) {
            applyRandomEntry(random, 1 + random.nextInt(topics));
        }
        apply(new TrimLog(now, log.size() - 1500));
        long logBytes = log.stream()
                .skip(state.queues().trimIndex())
                .mapToLong(LogEntry::frameBytes)
                .sum();
        assertThat(backlogs.measureAll().stream()
                        .mapToLong(TopicBacklog::storedBytes)
                        .sum())
                .isCloseTo(logBytes, within(logBytes / 20));
        apply(new TrimLog(now, log.size()));
        assertThat(backlogs.measureAll()).allMatch(backlog -> backlog.storedBytes() == 0);
        assertThat(storedTopicLogBytesRows(store)).isEmpty();
    }

    private void applyRandomEntry(Random random, int topicId) {
        int queueId = random.nextInt(QUEUES);
        switch (random.nextInt(6)) {
            case 0 -> send(topicId, queueId, random.nextInt(100), random.nextInt(2000));
            case 1 ->
                apply(compactBatch(topicId, queueId, 1 + random.nextInt(2000)).bytes());
            case 2 -> {
                long end = state.queues().maxOffset(topicId, queueId);
                applyConsumerProgress(
                        "group" + random.nextInt(2), topicId, queueId, new ProgressChange.PullCommitted(end / 2));
            }
            default ->
                apply(new PublishMultiQueue(
                        now,
                        Collections.nCopies(1 + random.nextInt(3), topicId).stream()
                                .map(id -> compactBatch(id, random.nextInt(QUEUES), 1 + random.nextInt(500)))
                                .toList()));
        }
    }

    private static List<String> storedTopicLogBytesRows(StateStore store) {
        List<String> rows = new ArrayList<>();
        store.scan(
                StateStore.Family.META,
                "log-bytes:".getBytes(StandardCharsets.US_ASCII),
                "log-bytes;".getBytes(StandardCharsets.US_ASCII),
                (key, value) ->
                        rows.add(HexFormat.of().formatHex(key) + HexFormat.of().formatHex(value)));
        return rows;
    }
}
