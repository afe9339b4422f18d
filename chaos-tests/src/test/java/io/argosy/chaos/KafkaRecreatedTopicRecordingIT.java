package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/** Apache Kafka gives the results that {@link RecreatedTopicCase} lists. */
@LongRun
final class KafkaRecreatedTopicRecordingIT {

    private record OneNode(ApacheKafka kafka) implements RecreatedTopicScenario.Brokers {
        @Override
        public String bootstrapServers() {
            return kafka.bootstrapServers();
        }

        /** The epoch of a new partition is always 0. */
        @Override
        public void createTopic(Admin admin, String topic, boolean onFirstLeader) throws Exception {
            admin.createTopics(List.of(new NewTopic(topic, 2, (short) 1))).all().get();
        }

        @Override
        public void restartFirstLeader() throws IOException {
            kafka.restart();
        }
    }

    @Test
    void consumerOfARecreatedTopicReadsTheListedOffsets() throws Exception {
        var softly = new SoftAssertions();
        try (ApacheKafka kafka = ApacheKafka.start("kafka-recreated-topic", "auto.create.topics.enable=false")) {
            for (RecreatedTopicCase testCase : RecreatedTopicCase.values()) {
                softly.assertThat(RecreatedTopicScenario.run(new OneNode(kafka), testCase))
                        .as("%s", testCase)
                        .isEqualTo(testCase.offsetsFromKafka);
            }
        }
        softly.assertAll();
    }
}
