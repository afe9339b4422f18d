package io.argosy.chaos;

import io.argosy.chaos.frames.FrameSuite;
import io.argosy.wire.testing.LongRun;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** Checks the record of the {@link FrameSuite} against Apache Kafka. {@code -Dargosy.golden=write} rewrites it. */
@LongRun
class KafkaFramesRecordingIT {

    @Test
    void recordedObservationsMatchRealKafka() throws Exception {
        // Kafka's retention uses the time of the records, which is in the past.
        try (ApacheKafka kafka = ApacheKafka.start(
                        "apache-kafka-frames", "num.partitions=" + FrameSuite.PARTITIONS, "log.retention.ms=-1");
                Admin admin = kafka.newAdmin()) {
            List<String> observed = FrameSuite.run(
                    kafka.port(),
                    topic -> admin.deleteTopics(List.of(topic))
                            .all()
                            .toCompletionStage()
                            .toCompletableFuture()
                            .join());

            KafkaRecording.of("frames").assertKafkaMatches(Observations.parse(observed), FrameSuite::isSelected);
        }
    }
}
