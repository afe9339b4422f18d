package io.argosy.broker.state.pending;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CopyPendingToStore;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.ExpirePendingOutcomes;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.pending.PendingMessage.State;
import io.argosy.broker.state.pending.PendingMessageTable.CancelResult;
import io.argosy.broker.state.pending.PendingMessageTable.DueTicket;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows for entries, and rows for messages: callers see the same of both. */
class PendingMessageTableTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final long HALF_MESSAGE_DUE_MILLIS = 0;
    private static final int PENDING_IN_LOG_FEATURE_LEVEL = Feature.PENDING_IN_LOG.level();

    private final LeaderFixture leader = leader(Feature.LEVEL_SUPPORTED);

    private static LeaderFixture leader(int level) {
        LeaderFixture made = new LeaderFixture(new InMemoryStateStore());
        made.startAtLevel(level);
        made.commit(new CreateTopic(NOW, "bills", 1, Duration.ofDays(3)));
        return made;
    }

    /** Each message is its name and its number. */
    private static StorePendingMessages storePending(long nowMillis, String name, long... untils) {
        PublishBatch.Builder batch = new PublishBatch.Builder(
                1, 0, nowMillis, ClientHash.NONE, untils.length, untils.length * (name.length() + 1));
        for (int i = 0; i < untils.length; i++) {
            batch.add(UTF_8.encode(name + i % 10), 0, name.length() + 1, 100 + i);
        }
        return new StorePendingMessages(
                nowMillis,
                LongStream.of(untils).mapToObj(PendingReleaseCondition::ofCode).toList(),
                batch.build(),
                "ann");
    }

    /** @return the first ticket */
    private long storePending(String name, long... untils) {
        return PendingMessage.ticket(leader.commit(storePending(NOW, name, untils)), 0);
    }

    private static PendingMessage loadPending(LeaderFixture at, long ticket) {
        return at.pendingTable
                .find(ticket)
                .flatMap(at.pendingReader::loadPayload)
                .orElseThrow();
    }

    private static void releasePending(LeaderFixture at, long nowMillis, PendingMessage message) {
        PendingEnqueueBatcher releases =
                new PendingEnqueueBatcher(nowMillis, (release, messages) -> at.commit(release));
        releases.add(message);
        releases.flush();
    }

    private static CopyPendingToStore copyToStoreCommand(long nowMillis, PendingMessage message) {
        return new CopyPendingToStore(
                nowMillis,
                List.of(new CopyPendingToStore.Message(message.ticket(), message.tagHash(), message.bytes())),
                List.of());
    }

    private static List<String> deliveredBodies(LeaderFixture at) {
        return at.messages(1, 0).stream()
                .map(stored -> UTF_8.decode(stored.bytes().duplicate()).toString())
                .toList();
    }

    /** Of what waits, without the totals. */
    private static List<String> rows(StateStore store) {
        List<String> rows = new ArrayList<>();
        store.scan(
                Family.META,
                new byte[] {1},
                new byte[] {7},
                (key, value) -> key[0] == 3
                        || rows.add(HexFormat.of().formatHex(key) + " "
                                + HexFormat.of().formatHex(value)));
        return rows;
    }

    @Test
    void rowOfAnEntryHasTheDocumentedBytes() {
        long halves = storePending("a", HALF_MESSAGE_DUE_MILLIS, HALF_MESSAGE_DUE_MILLIS, HALF_MESSAGE_DUE_MILLIS);
        storePending("b", 0x1005, 0x1002);
        releasePending(leader, NOW, loadPending(leader, halves + 1));

        String ofHalves = "01010000000100000000" + "0000018bcfe56800" + "0000018bcfee8fc0" + "00000006" + "00030002"
                + "0003" + "000200" + "616e6e";
        String ofDelayed = "01000000000100000000" + "0000000000001002" + "0000000000000000" + "00000004" + "00020002"
                + "0000" + "0000" + "00030000";
        assertThat(rows(leader.store))
                .containsExactly(
                        "02" + "0000000000001002" + "0000000000030000" + "00 " + ofDelayed,
                        "04" + "0000018bcfe56800" + "0000000000020000" + "00 " + ofHalves,
                        "05" + "0000000000000002 " + ofHalves,
                        "05" + "0000000000000003 " + ofDelayed,
                        "06" + "0000000000000002 ",
                        "06" + "0000000000000003 ");
    }

    @Test
    void entryWithTheMaximumMessageCountUsesOneRow() {
        long last = storePending("a", new long[PublishBatch.MESSAGES_MAX]) + PublishBatch.MESSAGES_MAX - 1;

        releasePending(leader, NOW, loadPending(leader, last));

        assertThat(rows(leader.store)).hasSize(3);
        assertThat(deliveredBodies(leader)).containsExactly("a4");
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(PublishBatch.MESSAGES_MAX - 1);
        assertThat(leader.pendingTable.find(last + 1)).isEmpty();
    }

    @Test
    void messagesWithDistantDueTimesUseSeparateRows() {
        long near = storePending("a", NOW + 1, NOW + PendingEntryRow.DUE_TIME_SPREAD_LIMIT_MILLIS);
        long far = storePending("b", NOW + 1, NOW + 1 + PendingEntryRow.DUE_TIME_SPREAD_LIMIT_MILLIS);
        long mixed = storePending("c", NOW + 1, HALF_MESSAGE_DUE_MILLIS);

        assertThat(List.of(near, far, mixed))
                .map(ticket -> leader.pendingTable.find(ticket).orElseThrow().isPayloadInLog())
                .containsExactly(true, false, false);
    }

    @Test
    void pendingMessageCannotBeEnqueuedWithoutItsPayload() {
        PendingMessage inLog = leader.pendingTable
                .find(storePending("a", HALF_MESSAGE_DUE_MILLIS))
                .orElseThrow();

        assertThatThrownBy(() -> releasePending(leader, NOW, inLog)).hasMessageContaining("were not fetched");
    }

    @Test
    void trimStopsBeforePendingMessagesUntilTheyAreCopiedToTheStateStore() {
        long ticket = storePending("a", HALF_MESSAGE_DUE_MILLIS, HALF_MESSAGE_DUE_MILLIS);
        long index = PendingMessage.logIndexOf(ticket);
        PendingMessage second = loadPending(leader, ticket + 1);
        leader.commit(copyToStoreCommand(NOW, loadPending(leader, ticket)));

        TrimFixture.deleteUpTo(leader, index + 1);
        assertThat(leader.queues.trimIndex()).isEqualTo(index - 1);

        leader.commit(copyToStoreCommand(NOW, second));
        TrimFixture.deleteUpTo(leader, index + 1);
        assertThat(leader.queues.trimIndex()).isEqualTo(index + 1);
        assertThat(leader.pendingTable.find(ticket + 1)).contains(second);
    }

    @Test
    void trimSkipsRowsOfEntriesWithNoPendingMessages() {
        for (int i = 0; i < 50; i++) {
            releasePending(leader, NOW, loadPending(leader, storePending("a", HALF_MESSAGE_DUE_MILLIS)));
        }
        long index = PendingMessage.logIndexOf(storePending("b", HALF_MESSAGE_DUE_MILLIS));
        long before = ((InMemoryStateStore) leader.store).visitedRows();

        assertThat(leader.pendingTable.maxTrimIndex(0, index)).isEqualTo(index - 1);
        assertThat(((InMemoryStateStore) leader.store).visitedRows() - before).isEqualTo(1);
    }

    @Test
    void payloadIsReadFromTheStateStoreWhileItsEntryIsTrimmed() {
        long ticket = storePending("a", HALF_MESSAGE_DUE_MILLIS);
        PendingMessage inLog = leader.pendingTable.find(ticket).orElseThrow();
        PendingMessage whole = loadPending(leader, ticket);
        leader.raft.trim(inLog.logIndex());
        assertThatThrownBy(() -> leader.pendingReader.loadPayload(inLog))
                .isInstanceOf(PendingMessageReader.UnreadableException.class);

        leader.commit(copyToStoreCommand(NOW, whole));

        assertThat(leader.pendingReader.loadPayload(inLog)).contains(whole);
    }

    @Test
    void lateCopyToTheStateStoreDoesNotReviveFinishedMessages() {
        long half = storePending("a", HALF_MESSAGE_DUE_MILLIS, HALF_MESSAGE_DUE_MILLIS);
        long delayed = storePending("b", NOW + 1);
        List<PendingMessage> read =
                List.of(loadPending(leader, half), loadPending(leader, half + 1), loadPending(leader, delayed));
        releasePending(leader, NOW, read.get(0));
        leader.commit(read.get(1).cancelCommand(NOW));
        releasePending(leader, NOW, read.get(2));

        read.forEach(message -> leader.commit(copyToStoreCommand(NOW, message)));
        read.forEach(message -> releasePending(leader, NOW, message));

        assertThat(deliveredBodies(leader)).containsExactly("a0", "b0");
        assertThat(leader.pendingTable.totals()).isEqualTo(new Totals(0, 0));
    }

    @Test
    void transactionOutcomesOfABatchAreKeptUntilTheNewestOutcomeExpires() {
        long ticket = storePending("a", HALF_MESSAGE_DUE_MILLIS, HALF_MESSAGE_DUE_MILLIS);
        long dayLater = NOW + PendingMessage.CANCELLED_OUTCOME_RETENTION_MILLIS;
        releasePending(leader, NOW, loadPending(leader, ticket));
        leader.commit(new CancelPendingMessage(NOW, ticket + 1, 1));

        leader.commit(new ExpirePendingOutcomes(dayLater - 1, List.of(ticket)));
        assertThat(leader.pendingTable.find(ticket + 1).map(PendingMessage::state))
                .contains(State.WITHDRAWN);
        assertThat(leader.pendingTable.nextDueTime(0)).hasValue(dayLater);

        leader.commit(new ExpirePendingOutcomes(dayLater, List.of(ticket)));
        assertThat(rows(leader.store)).isEmpty();
    }

    @Test
    void fullyCommittedBatchIsEnqueuedInASoftDeletedTopic() {
        CompactBatch batch =
                CompactBatch.of(CompactBatches.command(CompactBatches.pendingBatch(9, 0, 1, 0, 0, 0), NOW, 1));
        long first = PendingMessage.ticket(leader.commit(new StorePendingBatch(NOW, "", "bills", batch)), 0);
        leader.commit(new DeleteTopic(NOW, "bills", NOW + UndoWindow.UNDELETE_PERIOD.toMillis()));

        leader.commit(new ReleasePendingBatch(NOW, first, batch));

        assertThat(leader.queues.maxOffset(1, 0)).isEqualTo(3);
    }

    /** The rows of level 8 are the model. Both logs have their entries at the same indexes, so tickets are equal. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void bothStorageLayoutsBehaveAlikeRegardlessOfBatching(int seed) {
        leader.startAtLevel(PENDING_IN_LOG_FEATURE_LEVEL);
        Random random = new Random(seed);
        LeaderFixture model = leader(PENDING_IN_LOG_FEATURE_LEVEL - 1);
        List<PendingMessage> all = new ArrayList<>();
        for (int step = 0; step < 300; step++) {
            long now = NOW + step;
            int roll = random.nextInt(10);
            if (roll < 2 || all.isEmpty()) {
                long first = random.nextBoolean() ? HALF_MESSAGE_DUE_MILLIS : now + random.nextInt(50);
                long[] untils = random.longs(1 + random.nextInt(6), 0, random.nextInt(8) == 0 ? 2000 : 20)
                        .map(later -> first == HALF_MESSAGE_DUE_MILLIS ? HALF_MESSAGE_DUE_MILLIS : first + later)
                        .toArray();
                leader.commit(storePending(now, "m" + step, untils));
                long ticket = PendingMessage.ticket(model.commit(storePending(now, "m" + step, untils)), 0);
                LongStream.range(0, untils.length).forEach(i -> all.add(loadPending(model, ticket + i)));
                continue;
            }
            PendingMessage message = all.get(random.nextInt(all.size()));
            if (roll < 6) {
                releasePending(leader, now, message);
                releasePending(model, now, message);
            } else if (roll < 7) {
                assertThat(leader.commit(message.cancelCommand(now), CancelResult.class))
                        .isEqualTo(model.commit(message.cancelCommand(now), CancelResult.class));
            } else {
                Command command = roll < 9 ? copyToStoreCommand(now, message) : new TrimLog(now, message.logIndex());
                leader.commit(command);
                model.commit(new ExpirePendingOutcomes(now, List.of()));
            }
            DueTicket from = message.state() == State.HALF
                    ? new DueTicket(message.dueMillis(), message.ticket())
                    : new DueTicket(0, 0);
            assertThat(scanPendingMessages(leader, from, now + 20))
                    .isEqualTo(scanPendingMessages(model, from, now + 20));
            assertThat(leader.pendingTable.totals()).isEqualTo(model.pendingTable.totals());
            leader.pendingTable.scanMessagesInLog(0, leader.queues.trimIndex() + 1, trimmed -> {
                throw new AssertionError("trimmed while it waits: " + trimmed.ticket());
            });
        }
        assertThat(leader.queues.maxOffset(1, 0)).isPositive().isEqualTo(model.queues.maxOffset(1, 0));

        InMemoryStateStore store = new InMemoryStateStore(PENDING_IN_LOG_FEATURE_LEVEL);
        ReplicatedState follower = ReplicatedState.of(store);
        List<LogEntry> log = leader.raft.entries();
        for (int from = 0, to; from < log.size(); from = to) {
            to = Math.min(log.size(), from + 1 + random.nextInt(60));
            follower = random.nextInt(3) == 0 ? ReplicatedState.of(store) : follower;
            follower.machine().apply(log.subList(from, to));
        }
        assertThat(rows(store)).isEqualTo(rows(leader.store));
        assertThat(follower.pending().totals()).isEqualTo(leader.pendingTable.totals());
        assertThat(follower.queues().trimIndex()).isEqualTo(leader.queues.trimIndex());
    }

    private static List<Optional<PendingMessage>> scanPendingMessages(
            LeaderFixture at, DueTicket halvesFrom, long dueBeforeMillis) {
        List<DueTicket> dues = new ArrayList<>();
        at.pendingTable.scanHalfMessages(halvesFrom, Long.MAX_VALUE, dues::add);
        at.pendingTable.scan(0, dueBeforeMillis, dues::add);
        return dues.stream()
                .map(due -> at.pendingTable.find(due.ticket()).flatMap(at.pendingReader::loadPayload))
                .toList();
    }
}
