package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.FreePort;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Migrate from Kafka" from a real Kafka to {@code argosy dev}, and back. */
@LongRun
@Timeout(900)
final class KafkaMigrationGuideTest {

    static final String PAGE = "docs/guides/migrate-from-kafka.md";
    private static final String MIRROR_MAKER = "connect-mirror-maker.sh";

    private static final String START_KAFKA = """
            cat >server.properties <<EOF
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093
            controller.quorum.voters=1@127.0.0.1:9093
            controller.listener.names=CONTROLLER
            log.dirs=$PWD/kafka
            log.retention.hours=100
            log.cleaner.min.compaction.lag.ms=77000
            log.cleaner.dedupe.buffer.size=4194304
            broker.session.timeout.ms=90000
            offsets.topic.num.partitions=1
            offsets.topic.replication.factor=1
            group.initial.rebalance.delay.ms=0
            EOF
            kafka-storage.sh format --cluster-id MigrationGuideClusterA --config server.properties
            kafka-server-start.sh server.properties
            """;

    @Test
    void applicationsMoveToArgosyAndBackWithTheirRecordsSettingsAndOffsets(@TempDir Path directory) throws Exception {
        KafkaGuideReader.requireTools("kafka kafka-ecosystem", "kafka", "kafka-mirror");
        try (KafkaGuideReader reader = new KafkaGuideReader(directory)) {
            reader.requireKcat();
            for (String address : List.of("127.0.0.1:9092", "127.0.0.1:9093")) {
                reader.useAddress(address, "127.0.0.1:" + FreePort.address().getPort());
            }
            reader.openTerminal("kafka", START_KAFKA);
            List<Page.Block> blocks = new ArrayList<>(Page.read(PAGE).blocks());
            reader.startDevCluster(blocks.remove(0));
            reader.run("until kcat -b 127.0.0.1:9092 -L; do sleep 1; done");

            int rollback = blocks.indexOf(Page.section(PAGE, "Roll back").get(0));
            followWithMirrorMaker(reader, "mirror-maker", blocks.subList(0, rollback));
            assertThat(reader.run("kafka-topics.sh --bootstrap-server 127.0.0.1:10911 --describe --topic prices"))
                    .as("the guide says which values of server.properties are copied")
                    .contains("retention.ms=360000000")
                    .doesNotContain("lag.ms=77000");
            followWithMirrorMaker(reader, "mirror-maker-back", blocks.subList(rollback, blocks.size()));
        }
    }

    /** MirrorMaker runs in its own terminal, from its block until the end of the blocks. */
    private static void followWithMirrorMaker(KafkaGuideReader reader, String name, List<Page.Block> blocks)
            throws Exception {
        Page.Block start = blocks.stream()
                .filter(block -> block.text().contains(MIRROR_MAKER))
                .findFirst()
                .orElseThrow();
        reader.follow(blocks.subList(0, blocks.indexOf(start)));
        Process mirrorMaker = reader.openTerminal(name, start.text());
        reader.follow(blocks.subList(blocks.indexOf(start) + 1, blocks.size()));
        KafkaGuideReader.interrupt(mirrorMaker);
    }
}
