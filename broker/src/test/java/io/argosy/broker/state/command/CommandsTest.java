package io.argosy.broker.state.command;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.TestSettings;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The bytes are stored in logs: a change here needs a new layout version. */
class CommandsTest {

    private static PublishBatch batch() {
        ByteBuffer source = ByteBuffer.wrap("--onetwo!".getBytes(StandardCharsets.US_ASCII));
        return new PublishBatch.Builder(7, 3, 0x0102030405060708L, new ClientHash(1, 2), 2, 6)
                .add(source, 2, 3, 0x55)
                .add(source, 5, 3, 0)
                .build();
    }

    private static String hex(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        return HexFormat.of().formatHex(copy);
    }

    @Test
    void publishEncodingIsStable() {
        assertThat(hex(batch().encode()))
                .isEqualTo("0101" + "0102030405060708" + "00000007" + "00000003" + "0000000000000001"
                        + "0000000000000002" + "0002" + "0000000300000055" + "0000000300000000" + "6f6e65" + "74776f");
    }

    @Test
    void publishRoundTrips() {
        PublishBatch read = PublishBatch.of(batch().encode());

        assertThat(read.topicId()).isEqualTo(7);
        assertThat(read.queueId()).isEqualTo(3);
        assertThat(read.timestampMillis()).isEqualTo(0x0102030405060708L);
        assertThat(read.clientHashHighBits()).isEqualTo(1);
        assertThat(read.clientHashLowBits()).isEqualTo(2);
        assertThat(read.count()).isEqualTo(2);
        assertThat(hex(read.message(0))).isEqualTo("6f6e65");
        assertThat(hex(read.message(1))).isEqualTo("74776f");
        assertThat(read.tagHash(0)).isEqualTo(0x55);
        assertThat(read.encode().capacity() - 6).isEqualTo(PublishBatch.overheadBytes(2));
    }

    @Test
    void deleteTopicProgressEncodingIsStable() {
        ExpirePendingOutcomes forget = new ExpirePendingOutcomes(1, List.of(2L, 3L));

        assertThat(hex(forget.encode()))
                .isEqualTo("0f01" + "0000000000000001" + "00000002" + "0000000000000002" + "0000000000000003");
        assertThat(ExpirePendingOutcomes.decode(forget.encode())).isEqualTo(forget);
    }

    @Test
    void groupFilterEncodingIsStable() {
        StoreConsumerFilters keep = new StoreConsumerFilters(
                1, "g", 7, List.of(new RetainedFilter(false, "a", 258), new RetainedFilter(true, "b = 'é'", 0)));

        assertThat(hex(keep.encode()))
                .isEqualTo("1001" + "0000000000000001" + "0001" + "67" + "00000007" + "0002" + "0000000000000102" + "00"
                        + "0001" + "61" + "0000000000000000" + "01" + "0008" + "62203d2027c3a927");
        assertThat(StoreConsumerFilters.decode(keep.encode())).isEqualTo(keep);
    }

    @Test
    void backupCommandEncodingIsStable() {
        ConfigureBackup configure = new ConfigureBackup(1, ConfigureBackup.Action.RESET, Duration.ofMillis(258));
        BeginBackupTimeline begin =
                new BeginBackupTimeline(1, new BackupTimeline(new UUID(2, 3), new UUID(4, 5), 6), 7);
        RecordBackupProgress progress =
                new RecordBackupProgress(1, new UUID(2, 3), true, new BackupProgress(1, 2, 3, 4, 5, 6, 7, 8, "ab"));

        assertThat(hex(configure.encode())).isEqualTo("1c01" + hexOfLongs(1) + "04" + hexOfLongs(258));
        assertThat(hex(begin.encode())).isEqualTo("1e01" + hexOfLongs(1, 2, 3, 4, 5, 6, 7));
        assertThat(hex(progress.encode()))
                .isEqualTo("1d01" + hexOfLongs(1, 2, 3) + "01" + hexOfLongs(1, 2, 3, 4, 5, 6, 7, 8) + "00026162");
        assertThat(ConfigureBackup.decode(configure.encode())).isEqualTo(configure);
        assertThat(BeginBackupTimeline.decode(begin.encode())).isEqualTo(begin);
        assertThat(RecordBackupProgress.decode(progress.encode())).isEqualTo(progress);
    }

    @Test
    void restoredCommandEncodingIsStable() {
        MarkRestored copy = new MarkRestored(1, 2, Optional.empty());
        MarkRestored takeOver = new MarkRestored(1, 2, Optional.of(new UUID(3, 4)));

        assertThat(hex(copy.encode())).isEqualTo("1f01" + hexOfLongs(1, 2));
        assertThat(hex(takeOver.encode())).isEqualTo("1f01" + hexOfLongs(1, 2, 3, 4));
        assertThat(MarkRestored.decode(copy.encode())).isEqualTo(copy);
        assertThat(MarkRestored.decode(takeOver.encode())).isEqualTo(takeOver);
        MarkRestored recovery = new MarkRestored(1, 2, Optional.empty(), /* forcedRecovery= */ true);
        assertThat(MarkRestored.decode(recovery.encode())).isEqualTo(recovery);
    }

    @Test
    void offloadingEncodingIsStable() {
        var set = new SetOffloading(1, new Offloading(true, 2, 3));
        var add = new AddHistoryFile(1, 2, 3, 4, List.of(), true);

        assertThat(hex(set.encode())).isEqualTo("3301" + hexOfLongs(1) + "01" + hexOfLongs(2, 3));
        assertThat(hex(add.encode())).isEqualTo("2901" + hexOfLongs(1) + hexOfInts(2, 3, 4, 0) + "01");
        assertThat(SetOffloading.decode(set.encode())).isEqualTo(set);
        assertThat(AddHistoryFile.decode(add.encode())).isEqualTo(add);
    }

    @Test
    void historyCommandEncodingIsStable() {
        var delete = new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(2, 3, 4)));
        var add = new AddHistoryFile(
                1, 2, 3, 4, List.of(new HistoryExtent(5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19)));
        var commit = new CommitHistoryFiles(1, 2, 3, 4, List.of(5L, 6L), List.of(7L), Optional.empty());
        var drop = new DropHistoryFile(1, 2, true);

        assertThat(hex(delete.encode())).isEqualTo("2801" + hexOfLongs(1) + hexOfInts(1, 2, 3) + hexOfLongs(4));
        assertThat(hex(add.encode()))
                .isEqualTo("2901" + hexOfLongs(1) + hexOfInts(2, 3, 4, 1, 5, 6)
                        + hexOfLongs(7, 8, 9, 10, 11, 12, 13, 14, 15) + hexOfInts(16, 17, 18, 19));
        assertThat(hex(commit.encode()))
                .isEqualTo("2a01" + hexOfLongs(1, 2, 3, 4) + hexOfInts(2) + hexOfLongs(5, 6) + hexOfInts(1)
                        + hexOfLongs(7));
        assertThat(hex(drop.encode())).isEqualTo("2b01" + hexOfLongs(1, 2) + "01");
        assertThat(DeleteBefore.decode(delete.encode())).isEqualTo(delete);
        assertThat(AddHistoryFile.decode(add.encode())).isEqualTo(add);
        assertThat(CommitHistoryFiles.decode(commit.encode())).isEqualTo(commit);
        assertThat(DropHistoryFile.decode(drop.encode())).isEqualTo(drop);
    }

    private static String hexOfInts(int... values) {
        return IntStream.of(values).mapToObj("%08x"::formatted).collect(Collectors.joining());
    }

    private static String hexOfLongs(long... values) {
        return LongStream.of(values).mapToObj("%016x"::formatted).collect(Collectors.joining());
    }

    @Test
    void auditEventEncodingIsStable() {
        RecordAuditEvent note = new RecordAuditEvent(1, 258, ByteBuffer.wrap(new byte[] {7, 8}));

        assertThat(hex(note.encode()))
                .isEqualTo("1201" + "0000000000000001" + "0000000000000102" + "00000002" + "0708");
        assertThat(RecordAuditEvent.decode(note.encode())).isEqualTo(note);

        RecordAuditEvent inRoom =
                new RecordAuditEvent(1, RecordAuditEvent.NEW_EVENT_NUMBER, "ab", 5, ByteBuffer.wrap(new byte[] {7, 8}));
        assertThat(hex(inRoom.encode()))
                .isEqualTo("1202" + "0000000000000001" + "0000000000000000" + "0002" + "6162" + "00000005" + "00000002"
                        + "0708");
        assertThat(RecordAuditEvent.decode(inRoom.encode())).isEqualTo(inRoom);
    }

    @Test
    void topicCommandEncodingIsStable() {
        CreateTopic create = new CreateTopic(1, "ab", 8, Duration.ofMillis(258));
        DeleteTopic delete = new DeleteTopic(1, "ab");
        TrimLog trim = new TrimLog(1, 9);

        assertThat(hex(create.encode()))
                .isEqualTo("0201" + "0000000000000001" + "00000008" + "0000000000000102" + "0002" + "6162");
        assertThat(hex(delete.encode())).isEqualTo("0301" + "0000000000000001" + "0002" + "6162");
        assertThat(hex(trim.encode())).isEqualTo("0501" + "0000000000000001" + "0000000000000009");
        assertThat(CreateTopic.decode(create.encode())).isEqualTo(create);
        assertThat(DeleteTopic.decode(delete.encode())).isEqualTo(delete);
        assertThat(TrimLog.decode(trim.encode())).isEqualTo(trim);
    }

    @Test
    void pendingMessageEncodingIsStableAndHalfMessagesHaveNoDueTime() {
        StorePendingMessages command = new StorePendingMessages(
                1, List.of(new PendingReleaseCondition.Time(258), new PendingReleaseCondition.Commit()), batch(), "");

        assertThat(hex(command.encode()))
                .isEqualTo("0901" + "0000000000000001" + "0002" + "0000000000000102" + "0000000000000000"
                        + hex(batch().encode()));
        assertThat(StorePendingMessages.decode(command.encode()).conditions()).isEqualTo(command.conditions());
        StorePendingMessages ofUser = new StorePendingMessages(
                1, List.of(new PendingReleaseCondition.Commit(), new PendingReleaseCondition.Commit()), batch(), "ab");
        assertThat(hex(ofUser.encode()))
                .isEqualTo("0902" + "0000000000000001" + "0002" + "00".repeat(16) + "0002" + "6162"
                        + hex(batch().encode()));
        assertThat(StorePendingMessages.decode(ofUser.encode()).user()).isEqualTo("ab");
        assertThatThrownBy(() -> new PendingReleaseCondition.Time(0)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void copyPendingToStoreCommandEncodingIsStable() {
        CopyPendingToStore keep = new CopyPendingToStore(
                1, List.of(new CopyPendingToStore.Message(0x30002, 7, ByteBuffer.wrap(new byte[] {9, 8}))), List.of());
        ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of()
                .parseHex("1601" + "0000000000000001" + "00000001" + "0000000000030002" + "00000007" + "000000020908"
                        + "00000000"));

        assertThat(keep.encode()).isEqualTo(bytes);
        assertThat(CopyPendingToStore.decode(bytes)).isEqualTo(keep);
        assertThatThrownBy(() -> CopyPendingToStore.decode(bytes.slice(0, bytes.limit() - 1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static ConditionalEnqueue conditionalEnqueue() {
        return new ConditionalEnqueue(1, new ConditionalEnqueue.LeasedMessage("g", 2, 3, 4, 5), batch());
    }

    private static ConsumerGroupSettings groupSettings() {
        return new ConsumerGroupSettings(
                Optional.of(5),
                Optional.of(List.of(Duration.ofSeconds(1), Duration.ofMinutes(1))),
                Optional.of(ConsumerGroupSettings.StartPosition.LATEST),
                Optional.of(new ConsumerGroupSettings.Pause(258, "é")),
                Optional.of(Duration.ofHours(1)));
    }

    @Test
    void conditionalEnqueueEmbedsMessagesInTheirStandaloneEncoding() {
        ByteBuffer payload = conditionalEnqueue().encode();

        assertThat(hex(payload.duplicate()))
                .startsWith("0a01" + "0000000000000001" + "0001" + "04" + "0000001b" + "0001" + "67" + "00000002"
                        + "00000003" + "0000000000000004" + "0000000000000005");
        assertThat(ConditionalEnqueue.decode(payload).cause())
                .isEqualTo(conditionalEnqueue().cause());
        assertThat(ConditionalEnqueue.targetGroupOf(payload)).isEmpty();
        assertThat(ConditionalEnqueue.publishPayload(payload)).isEqualTo(batch().encode());
        assertThat(ConditionalEnqueue.publishPayload(batch().encode())).isEqualTo(batch().encode());
    }

    @Test
    void multiQueueMessagesRoundTripWithTheirPositions() {
        int count = batch().count();
        ConditionalEnqueue.AtomicSend cause = new ConditionalEnqueue.AtomicSend(
                List.of(new ConditionalEnqueue.QueueTarget(7, 8, count)),
                List.of(
                        new ConditionalEnqueue.LeasedMessage("g", 2, 3, 4, 5),
                        new ConditionalEnqueue.LeasedMessage("é", 6, 7, 8, 9)));
        ByteBuffer payload = new ConditionalEnqueue(1, cause, batch()).encode();

        assertThat(hex(payload.duplicate())).startsWith("0a01" + "0000000000000001" + "0001" + "05");
        assertThat(ConditionalEnqueue.decode(payload).cause()).isEqualTo(cause);
        assertThat(batch().slice(1, count - 1).message(0)).isEqualTo(batch().message(1));
    }

    @Test
    void groupSettingsRoundTripAndUpdateOnlySpecifiedFields() {
        ConfigureConsumerGroup command = new ConfigureConsumerGroup(1, "g", groupSettings());
        ConsumerGroupSettings back = new ConsumerGroupSettings(
                Optional.of(0),
                Optional.of(List.of()),
                Optional.empty(),
                Optional.of(new ConsumerGroupSettings.Pause(0, "")),
                Optional.of(Duration.ZERO));

        assertThat(ConfigureConsumerGroup.decode(command.encode())).isEqualTo(command);
        assertThat(ConsumerGroupSettings.NONE.mergedWith(groupSettings())).isEqualTo(groupSettings());
        assertThat(groupSettings().mergedWith(ConsumerGroupSettings.NONE)).isEqualTo(groupSettings());
        assertThat(groupSettings().mergedWith(back))
                .isEqualTo(TestSettings.groupStartingAt(ConsumerGroupSettings.StartPosition.LATEST));
    }

    @Test
    void truncatedCommandsAreRejected() {
        CreateTopic plain = new CreateTopic(1, "ab", 8, Duration.ofHours(1));
        CreateTopic strict = new CreateTopic(1, "ab", 8, Duration.ofHours(1), FullLogPolicy.REFUSE, TopicType.NORMAL);
        TopicSettings settings = retentionSettings(Optional.of(FullLogPolicy.REFUSE), Optional.of(Duration.ofHours(1)));
        List<Function<ByteBuffer, Command>> decoders = List.of(
                PublishBatch::of,
                CreateTopic::decode,
                CreateTopic::decode,
                ConfigureTopic::decode,
                RaiseFeatureLevel::decode,
                DeleteTopic::decode,
                ConditionalEnqueue::decode,
                ConfigureConsumerGroup::decode,
                TrimLog::decode,
                RecordAuditEvent::decode,
                RecordAuditEvent::decode);
        List<Command> commands = List.of(
                batch(),
                plain,
                strict,
                new ConfigureTopic(1, "ab", settings),
                new RaiseFeatureLevel(1, 2),
                new DeleteTopic(1, "ab"),
                conditionalEnqueue(),
                new ConfigureConsumerGroup(1, "g", groupSettings()),
                new TrimLog(1, 9),
                new RecordAuditEvent(1, RecordAuditEvent.NEW_EVENT_NUMBER, ByteBuffer.wrap(new byte[3])),
                new RecordAuditEvent(1, RecordAuditEvent.NEW_EVENT_NUMBER, "room", 5, ByteBuffer.wrap(new byte[3])));
        for (int i = 0; i < commands.size(); i++) {
            ByteBuffer whole = commands.get(i).encode();
            Function<ByteBuffer, Command> decode = decoders.get(i);
            for (int length = 0; length < whole.remaining(); length++) {
                ByteBuffer cut = whole.duplicate().limit(length);
                assertThatThrownBy(() -> decode.apply(cut)).isInstanceOf(IllegalArgumentException.class);
            }
        }
    }

    @Test
    void batchWithAnInconsistentMessageTableIsRejected() {
        ByteBuffer bytes = ByteBuffer.allocate(batch().encode().remaining());
        bytes.put(batch().encode()).flip();
        for (int length : new int[] {-1, 2, 4, Integer.MAX_VALUE}) {
            bytes.putInt(36, length);
            assertThatThrownBy(() -> PublishBatch.of(bytes)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void commandKindCodesAreStable() {
        assertThat(Command.Kind.values())
                .extracting(kind -> (int) kind.code())
                .containsExactly(
                        1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 24, 25, 26, 27, 28,
                        29, 30, 31, 32, 33, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51);
    }
}
