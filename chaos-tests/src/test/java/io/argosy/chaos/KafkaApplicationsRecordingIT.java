package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the record that {@link KafkaApplicationsIT} relies on. {@code -Dargosy.golden=write} rewrites it. */
@LongRun
class KafkaApplicationsRecordingIT {
    @AutoClose
    private static ApacheKafka kafka;

    @BeforeAll
    static void start() throws Exception {
        kafka = ApacheKafka.start("kafka-applications-recording");
        for (String value : List.of("first", "second")) {
            KafkaTopics.send(kafka.bootstrapServers(), KafkaApplications.FOREIGN_TOPIC, value);
        }
    }

    @ParameterizedTest
    @MethodSource({"io.argosy.chaos.KafkaApplications#names", "io.argosy.chaos.KafkaApplications#namesWithShareGroups"})
    void recordedObservationsMatchRealKafka(String application, @TempDir Path directory) throws Exception {
        KafkaApplications.RECORDING.assertKafkaMatches(
                KafkaApplications.run(application, "kafka", kafka.bootstrapServers(), directory), application::equals);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("io.argosy.chaos.KafkaApplications#namesWithBothProtocols")
    void behaviorIsTheSameWithTheConsumerProtocol(String application, @TempDir Path directory) throws Exception {
        KafkaApplications.assertSameWithConsumerProtocol(
                KafkaApplications.RECORDING.kafka(), application, "kafka", kafka.bootstrapServers(), directory);
    }
}
