package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** Stores an example of each feature of level 14, for {@link GoldenWriter}. */
final class GoldenLevel14Features {

    static final int QUEUES = 40;
    static final int SEND_ROUNDS = 3;
    static final UpdateConsumerMetadata.Change CONSUMER_METADATA_CHANGE =
            new UpdateConsumerMetadata.Change("purser", new UUID(14, 27), 7);

    private final GoldenWriter writer;
    private final LocalCluster cluster;

    GoldenLevel14Features(GoldenWriter writer, LocalCluster cluster) {
        this.writer = writer;
        this.cluster = cluster;
    }

    /** Leaves multi-queue entries, open index rows in all queues but the last one, and a consumer record. */
    void writeSampleData() throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), "sensors", QUEUES, GoldenWriter.LONG_RETENTION));
        try (ArgosyClient client = cluster.client();
                Producer producer =
                        client.producer().linger(Duration.ofMinutes(1)).build()) {
            for (int round = 0; round < SEND_ROUNDS; round++) {
                for (int queueId = 0; queueId < QUEUES; queueId++) {
                    producer.sendOneWay(sensorMessage(queueId, round));
                }
                producer.flush();
            }
            producer.sendOneWay(sensorMessage(QUEUES - 1, SEND_ROUNDS));
        }
        writer.commit(new UpdateConsumerMetadata(GoldenWriter.now(), List.of(CONSUMER_METADATA_CHANGE)));
    }

    private static Message sensorMessage(int queueId, int round) {
        return Message.builder("sensors", ("reading " + round + " of sensor " + queueId).getBytes(UTF_8))
                .queueIndex(queueId)
                .build();
    }
}
