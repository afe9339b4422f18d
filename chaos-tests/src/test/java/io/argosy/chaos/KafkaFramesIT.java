package io.argosy.chaos;

import io.argosy.chaos.frames.FrameSuite;
import io.argosy.wire.testing.LongRun;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs the {@link FrameSuite} against Argosy. {@link KafkaFramesRecordingIT} is the other half. */
@LongRun
class KafkaFramesIT {

    @Test
    void responsesMatchKafkaExceptForTheListedDifferences() throws Exception {
        Map<String, String> settings =
                Map.of("ARGOSY_CLIENT_KAFKA", "true", "ARGOSY_TOPIC_QUEUES", String.valueOf(FrameSuite.PARTITIONS));
        try (TestCluster cluster = TestCluster.start("kafka-frames", 1, settings)) {
            List<String> observed =
                    FrameSuite.run(cluster.replicaPort(1), topic -> cluster.runCli("topic", "delete", topic, "--yes"));

            KafkaRecording.of("frames").assertArgosyMatches(Observations.parse(observed), FrameSuite::isSelected);
        }
    }
}
