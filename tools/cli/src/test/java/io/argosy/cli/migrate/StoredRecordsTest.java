package io.argosy.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.cli.migrate.BrokerMapping.Part;
import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.cli.migrate.CutOverRecord.Snapshot;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.proto.v1.ImportRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** A later version can resume or abandon a migration. The JSON here is stored in clusters, so it must not change. */
final class StoredRecordsTest {

    @Test
    void layoutIsRead() throws IOException {
        String stored = """
                {"nameServers":"ns:9876","cluster":"old","topic":"orders","beginMillis":7,"abandoned":true,
                 "parts":[{"brokerGroup":"g1","segments":[{"broker":"a","queueCount":4}]}]}
                """;

        assertThat(decode(stored, CopyLayout.class))
                .isEqualTo(new CopyLayout(
                        "ns:9876", "old", "orders", 7, true, List.of(new Part("g1", List.of(new Segment("a", 4))))));
    }

    @Test
    void knownBrokersAreRead() throws IOException {
        assertThat(decode("{\"names\":[\"a\",\"b\"]}", KnownBrokers.class).names())
                .containsExactly("a", "b");
    }

    @Test
    void progressIsRead() throws IOException {
        String stored = """
                {"queues":{"3":{"verifiedOffset":5000000000,"skipped":2}}}
                """;

        assertThat(decode(stored, CopyProgress.class).queues())
                .isEqualTo(Map.of(3, new CopyProgress.Position(5_000_000_000L, 2)));
    }

    @Test
    void cutOverIsReadInEveryPhase() throws IOException {
        String stored = """
                {"id":"c","runId":"r","phase":"OPENING","topics":["t"],"groups":["g"],"savedSettings":{"a":["s"]},
                 "snapshots":{"a":{"checkpoint":"p","endOffsets":{"t":[0,9]}}}}
                """;

        assertThat(decode(stored, CutOverRecord.class))
                .isEqualTo(new CutOverRecord(
                        "c",
                        "r",
                        Phase.OPENING,
                        List.of("t"),
                        List.of("g"),
                        Map.of("a", List.of("s")),
                        Map.of("a", new Snapshot("p", Map.of("t", List.of(0L, 9L))))));
        assertThat(List.of(Phase.values()))
                .map(Phase::name)
                .contains("SEALING", "UNSEALING", "CANCELED", "OPENING", "DONE");
    }

    @Test
    void savedTopicSettingsAreRead() {
        String stored = """
                {"topicName":"t","kind":"USER","readQueueNums":8,"writeQueueNums":4,"perm":6,
                 "topicFilterType":"SINGLE_TAG","topicSysFlag":1,"order":true,"attributes":{"message.type":"FIFO"}}
                """;

        assertThat(SourceTopic.decode(stored))
                .isEqualTo(new SourceTopic(
                        "t", SourceTopic.Kind.USER, 8, 4, 6, "SINGLE_TAG", 1, true, Map.of("message.type", "FIFO")));
    }

    private static <T> T decode(String json, Class<T> type) throws IOException {
        ByteString.Output bytes = ByteString.newOutput();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(json.getBytes(UTF_8));
        }
        return RecordCodec.decode(
                ImportRecord.newBuilder().setValue(bytes.toByteString()).build(), type);
    }
}
