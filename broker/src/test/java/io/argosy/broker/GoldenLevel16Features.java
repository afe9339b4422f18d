package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode;
import io.argosy.wire.batch.CompactBatch;
import java.util.ArrayList;
import java.util.List;

/** Stores an example of each feature of level 16, for {@link GoldenWriter}. */
final class GoldenLevel16Features {

    static final String TOPIC = "bookings";
    static final long RESERVE_BYTES = 1 << 20;

    private static final int MESSAGES = 3;

    private final GoldenWriter writer;
    private final LocalCluster cluster;

    GoldenLevel16Features(GoldenWriter writer, LocalCluster cluster) {
        this.writer = writer;
        this.cluster = cluster;
    }

    /**
     * Saves three messages of a topic with a reserve. Call it before the writer's first trim.
     *
     * @return the command that releases the first of them, to be committed after that trim
     */
    ReleaseSavedMessages writeSampleData() throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), TOPIC, 1, GoldenWriter.LONG_RETENTION));
        int leader = cluster.awaitLeader();
        AlterTopicRequest reserve = AlterTopicRequest.newBuilder()
                .setName(TOPIC)
                .setReserveBytes(RESERVE_BYTES)
                .build();
        assertOk(cluster.admin(leader).alterTopic(reserve).getStatus());
        RaftNode node = cluster.broker(leader).node();
        long from = node.status().appliedIndex() + 1;
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            for (int i = 0; i < MESSAGES; i++) {
                producer.send(Message.of(TOPIC, ("booking " + i).getBytes(UTF_8)));
            }
        }
        List<LogEntry> entries = new ArrayList<>();
        for (long index = from; entries.size() < MESSAGES; index++) {
            LogEntry entry = node.log().readBlocking(index, 1).get(0);
            if (entry.type() == EntryType.COMMAND && entry.payload().get() == CompactBatch.TYPE_BYTE) {
                entries.add(entry);
            }
        }
        int topicId = CompactBatch.of(entries.get(0).payload()).topicId();
        List<SaveMessages.Row> rows = entries.stream()
                .map(entry -> new SaveMessages.Row(1, new MessagePayload(entry.payload(), 0)))
                .toList();
        long next = entries.get(MESSAGES - 1).index() + 1;
        var part = new SaveMessages.QueuePart(topicId, 0, 0, entries.get(0).index(), next, rows);
        writer.commit(new SaveMessages(GoldenWriter.now(), List.of(part)));
        var first = new ReleaseSavedMessages.Release(
                topicId, 0, 0, 1, entries.get(0).payloadBytes());
        return new ReleaseSavedMessages(GoldenWriter.now(), List.of(first));
    }
}
