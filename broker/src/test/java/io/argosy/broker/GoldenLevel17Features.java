package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import java.time.Duration;

/**
 * Stores a deletion count and a salvage's loss, for {@link GoldenWriter}. The examples of earlier levels store the other
 * formats of level 17.
 */
final class GoldenLevel17Features {

    static final String TOPIC = "forecasts";
    static final String GROUP = "sailors";

    private final GoldenWriter writer;
    private final LocalCluster cluster;

    GoldenLevel17Features(GoldenWriter writer, LocalCluster cluster) {
        this.writer = writer;
        this.cluster = cluster;
    }

    /** Leaves two of three messages unread. Call it before the writer's first trim, which deletes them. */
    void leaveMessagesUnread() throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), TOPIC, 1, GoldenWriter.LONG_RETENTION));
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            for (int i = 0; i < 3; i++) {
                producer.send(Message.of(TOPIC, ("forecast " + i).getBytes(UTF_8)));
            }
            commitOffset(client, 1);
        }
    }

    /** Moves the consumer group past the deleted messages, and marks a delayed message as lost. */
    void writeSampleData() throws Exception {
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            commitOffset(client, 3);
            var receipt = producer.send(Message.builder(TOPIC, "lost".getBytes(UTF_8))
                    .deliverAfter(Duration.ofDays(1))
                    .build());
            long index =
                    PendingMessage.logIndexOf(GoldenLevel15Features.storedPendingMessageTicket(receipt.recallHandle()));
            writer.commit(new MarkLost(GoldenWriter.now(), index, index));
        }
    }

    private static void commitOffset(ArgosyClient client, long offset) {
        try (PullConsumer consumer = client.pullConsumer(GROUP).build()) {
            QueueRef queue = client.queues(TOPIC).get(0);
            consumer.assign(queue, offset);
            consumer.commit(queue, offset);
        }
    }
}
