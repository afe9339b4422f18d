package io.argosy.cli.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.wire.batch.KeyPartitioner;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Sends, shows, imports and redrives the messages of compacted topics. */
final class CompactedTopicMessagesTest extends ClusterPerClass {

    @Test
    void tombstoneIsSentShownAndImportedToTheQueueOfItsKey() throws IOException {
        runOk("topic create prices --queues 1 --cleanup-policy compact");
        runOk("topic create copy --queues 5 --cleanup-policy compact");
        run("produce prices -m 3").assertFailed(CliExitCodes.REJECTED, "needs a key");
        run("produce prices --tombstone").assertFailed(CliExitCodes.USAGE, "requires --key");
        runOk("produce prices -m 3 --key apple");
        runOk("produce prices --tombstone --key pear");

        assertThat(runOk("consume prices --until-end").lines())
                .containsExactly("0/0  3", "0/1  (tombstone of key pear)");
        List<String> exported = runOk("consume prices --until-end -o jsonl").lines();
        assertThat(exported.get(0)).doesNotContain("tombstone");
        assertThat(exported.get(1)).contains("\"tombstone\":true");

        Path file = directory.resolve("prices.jsonl");
        Files.write(
                file,
                Stream.concat(exported.stream(), Stream.of("{\"keys\":\"plum\",\"tombstone\":true}"))
                        .toList());
        Run imported = runOk("produce copy --format json --file", file.toString());
        assertThat(imported.err()).doesNotContain("not imported");
        assertThat(runOk("consume copy --until-end").lines())
                .map(line -> line.replaceFirst("/\\d+", ""))
                .containsExactlyInAnyOrder(
                        KeyPartitioner.queueOf("apple", 5) + "  3",
                        KeyPartitioner.queueOf("pear", 5) + "  (tombstone of key pear)",
                        KeyPartitioner.queueOf("plum", 5) + "  (tombstone of key plum)");
    }

    @Test
    void redriveMovesNothingIfAMessageCameFromACompactedTopic() throws IOException {
        runOk("topic create events --queues 1");
        runOk("topic create table --queues 1 --cleanup-policy compact");
        runOk("group create app");
        for (String topic : List.of("events", "table")) {
            runOk("produce " + topic + " -m body --key k");
            runOk("group seek app " + topic + " --to-earliest");
            runOk("dlq move app " + topic + " 0 0");
        }

        for (String options : List.of("--dry-run", "--rate 1", "--rate 1 --only-this-group")) {
            run("dlq redrive app " + options).assertFailed(CliExitCodes.REJECTED, "topic table is compacted");
        }

        assertThat(runOk("consume events --until-end").lines()).hasSize(1);
    }

    @Test
    @LongRun
    void explainSaysWhichMessageCompactionHasRemoved() throws IOException {
        runOk("topic create stock --queues 1 --cleanup-policy compact --max-compaction-lag 1ms");
        runOk("produce stock --key apple -m 1");
        String replaced = idOfOnlyMessage("stock");
        runOk("produce stock --key apple -m 2");

        await().untilAsserted(() -> runOk("message explain", replaced).assertOutContains("removed by compaction"));

        assertThat(runOk("message explain", idOfOnlyMessage("stock")).out()).doesNotContain("compaction");
    }

    private String idOfOnlyMessage(String topic) throws IOException {
        return runOk("consume " + topic + " --until-end -o jsonl").text("messageId");
    }
}
