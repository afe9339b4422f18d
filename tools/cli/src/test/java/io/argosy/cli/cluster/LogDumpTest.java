package io.argosy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.message.RecordBatchExpander;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchBuilder;
import io.argosy.cli.Run;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.protocol.TopicRetention;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogDumpTest {

    @TempDir
    private Path directory;

    @Test
    void entriesAreDecodedWithoutABroker() throws IOException {
        writeLog();

        List<JsonNode> items = dumpedItems();
        assertThat(items.get(0).get("item").asText()).isEqualTo("segment");
        assertThat(items).anySatisfy(item -> {
            assertThat(item.path("index").asLong()).isEqualTo(3);
            assertThat(item.path("command").asText()).isEqualTo("CREATE_TOPIC");
            assertThat(item.path("topic").asText()).isEqualTo("orders");
            assertThat(item.path("queues").asInt()).isEqualTo(7);
        });
    }

    @Test
    void foreverAndCompactionAreShownByName() throws IOException {
        writeLog(new ConfigureTopic(
                1,
                "prices",
                TopicSettings.PIN
                        .withRetention(TopicRetention.FOREVER)
                        .withCompaction(CompactionPolicy.of(CleanupPolicy.COMPACT, 5, 6, 7, 0.25))));

        dump().assertSucceeded().assertOutContains("forever", "cleanup=COMPACT", "minLagMillis=6");
    }

    @Test
    void eachBatchOfAMultiQueueEntryIsShown() throws IOException {
        List<CompactBatch> batches = new ArrayList<>();
        for (int queueId : List.of(3, 5)) {
            CompactBatchBuilder builder = new CompactBatchBuilder(new byte[8], "");
            builder.add(ByteBuffer.allocate(1));
            batches.add(CompactBatch.of(builder.seal(new CompactBatchBuilder.HeaderFields(queueId, 1, 1, 0, 0, 0))
                    .toByteBuffer()));
        }
        writeLog(new PublishMultiQueue(1, batches));

        assertThat(dumpedItems()).anySatisfy(item -> {
            assertThat(item.path("command").asText()).isEqualTo("PUBLISH_MULTI");
            assertThat(item.path("batches").findValuesAsText("queueId")).containsExactly("3", "5");
        });
    }

    @Test
    void kafkaRecordsAreShownWithTheirMessageIds() throws IOException {
        RecordBatchBuilder builder = new RecordBatchBuilder(0, 1000);
        builder.add(null, ByteBuffer.allocate(3));
        builder.add(null, null);
        var records = new PublishRecords(1_700_000_000_000L, 1, 5, 0, 42, RecordBatch.of(builder.build(1)));
        writeLog(records);

        dump("--messages")
                .assertSucceeded()
                .assertOutContains("topic=1 queue=5 messages=2")
                .assertOutContains(RecordBatchExpander.messageId(records, 0) + " body=3 bytes")
                .assertOutContains(RecordBatchExpander.messageId(records, 1) + " body=0 bytes");
    }

    @Test
    void flippedByteIsShownAndChangesTheExitCode() throws IOException {
        Path segment = writeLog();
        byte[] bytes = Files.readAllBytes(segment);
        int at = new String(bytes, java.nio.charset.StandardCharsets.ISO_8859_1).indexOf("orders");
        bytes[at] ^= 1;
        Files.write(segment, bytes);

        dump().assertExitCode(CliExitCodes.PARTIAL).assertOutContains("CORRUPTION");
    }

    @Test
    void directoryWithoutSegmentsIsAUsageError() {
        dump().assertFailed(CliExitCodes.USAGE, "segment");
    }

    @Test
    void nonSegmentFileIsAUsageError() throws IOException {
        Path file = Files.writeString(directory.resolve("README.md"), "# not a segment");

        Run.of("log dump", file.toString()).assertFailed(CliExitCodes.USAGE, "not a segment file");
    }

    @Test
    void startIndexBeyondTheEndIsReported() throws IOException {
        writeLog();

        dump("--from", "99").assertSucceeded().assertErrContains("the log ends at index 3");
    }

    private Path writeLog() throws IOException {
        return writeLog(new CreateTopic(1_700_000_000_000L, "orders", 7, Duration.ofHours(1)));
    }

    private Path writeLog(Command command) throws IOException {
        RaftConfig.StorageConfig storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 1 << 30);
        try (DiskReplicaStore store =
                DiskReplicaStore.open(new FileSystemDisk(), directory, storage, UUID::randomUUID)) {
            Membership membership =
                    new Membership(UUID.randomUUID(), List.of(new RaftMember(new ReplicaId(1), store.storeUuid())));
            store.joinGroup("g1", membership);
            store.log()
                    .append(List.of(
                            LogEntry.of(2, 1, EntryType.NOOP, ByteBuffer.allocate(0)),
                            LogEntry.of(3, 1, EntryType.COMMAND, command.encode())));
            store.log().sync();
        }
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private Run dump(String... options) {
        return Run.runWithOptions(Run.splitArgs("log dump", directory.toString()), options);
    }

    private List<JsonNode> dumpedItems() throws IOException {
        List<JsonNode> items = new ArrayList<>();
        for (String line : dump("-o", "jsonl").assertSucceeded().lines()) {
            items.add(new ObjectMapper().readTree(line));
        }
        return items;
    }
}
