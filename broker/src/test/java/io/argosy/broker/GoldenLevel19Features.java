package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.client.ArgosyClient;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.IfAllFail;
import java.time.Duration;
import java.util.List;

/** Stores Kafka batches, producer rows, a pinned topic, a generation and its offset, for {@link GoldenWriter}. */
record GoldenLevel19Features(GoldenWriter writer, LocalCluster cluster) {
    static final String TOPIC = "shop.clicks";
    static final String GROUP = "shop.analytics";

    /** {@link GoldenWriter} creates five topics before this one. */
    static final int TOPIC_ID = 6;

    static final CommittedOffset OFFSET = new CommittedOffset(0, "a checkpoint");
    static final GroupGeneration GENERATION = new GroupGeneration(
            3,
            GroupGeneration.Phase.STABLE,
            "consumer",
            "range",
            "member-1",
            List.of(new GroupGeneration.Member(
                    "member-1",
                    "instance-1",
                    new GroupGeneration.Profile(
                            "user",
                            "client",
                            "127.0.0.1:1",
                            1_800_000,
                            300_000,
                            List.of(new GroupGeneration.Protocol("range", ByteString.copyFromUtf8("subscription"))),
                            List.of(TOPIC)),
                    ByteString.copyFromUtf8("assignment"))));

    /** The sequence number, and so the offset in queue 1, that follows the sample data. */
    static final int NEXT_SEQUENCE = 6;

    private static final List<RecordCodec> CODECS = List.of(RecordCodec.values());

    /** Returns a batch of the only producer of queue 1. */
    static PublishRecords idempotentBatch(long nowMillis, int sequence) {
        TestRecordBatch batch = TestRecordBatch.of("click " + sequence)
                .codec(CODECS.get(sequence % CODECS.size()))
                .producer(77, 2, sequence);
        return new PublishRecords(nowMillis, TOPIC_ID, 1, PublishRecords.hashOfUser("user"), sequence, batch.build());
    }

    /** Returns a record with a binary key, a null value and a repeated header. */
    static TestRecordBatch inexactRecord() {
        byte[] name = {'h'};
        return TestRecordBatch.of().add(5000, new byte[] {0, -1}, null, name, new byte[] {'1'}, name, new byte[] {'2'});
    }

    /** Saves a batch in queue 0. Call it before the writer's first trim. */
    void saveBatch() throws Exception {
        long now = GoldenWriter.now();
        writer.commit(new CreateTopic(now, TOPIC, 2, GoldenWriter.LONG_RETENTION));
        var saved = new PublishRecords(now, TOPIC_ID, 0, 0, -1, inexactRecord().build());
        long index = GoldenWriter.commit(leader(), saved.encode());
        var row = new SaveMessages.Row(1, new MessagePayload(saved.encode(), 0));
        writer.commit(new SaveMessages(
                now, List.of(new SaveMessages.QueuePart(TOPIC_ID, 0, 0, index, index + 1, List.of(row)))));
    }

    void writeSampleData() throws Exception {
        long now = GoldenWriter.now();
        writer.commit(new ConfigureTopic(now, TOPIC, TopicSettings.PIN, false));
        writer.commit(new StoreGeneration(now, leader().node().status().term(), GROUP, GENERATION));
        var commit = new UpdateConsumerProgress.QueueChange(new GroupQueueKey(GROUP, TOPIC_ID, 0), OFFSET);
        writer.commit(new UpdateConsumerProgress(now, List.of(GROUP), List.of(commit)));
        deadLetterTheSavedRecord();
        for (int sequence = 0; sequence < NEXT_SEQUENCE - 1; sequence++) {
            writer.commit(idempotentBatch(now, sequence));
        }
        // One entry with a duplicate, an older record for the other queue, and the next batch.
        var older = new PublishRecords(
                now, TOPIC_ID, 0, 0, -2, TestRecordBatch.of("older").build());
        GoldenWriter.commit(
                leader(),
                PublishRecords.encodeAll(List.of(
                        idempotentBatch(now, NEXT_SEQUENCE - 2), older, idempotentBatch(now, NEXT_SEQUENCE - 1))));
    }

    private void deadLetterTheSavedRecord() throws Exception {
        var oneAttempt = ConfigureGroupRequest.newBuilder()
                .setName("counters")
                .setCreate(true)
                .setAttempts(1)
                .setIfAllFail(IfAllFail.IF_ALL_FAIL_GO_ON);
        assertOk(cluster.admin(cluster.awaitLeader())
                .configureGroup(oneAttempt.build())
                .getStatus());
        try (ArgosyClient client = cluster.client();
                SimpleConsumer counters =
                        client.simpleConsumer("counters").subscribe(TOPIC).build();
                SimpleConsumer observers = client.simpleConsumer("observers")
                        .subscribe("%DLQ%counters")
                        .build()) {
            counters.changeInvisible(GoldenFeatures.receive(counters, 1).get(0), Duration.ofMillis(10));
            observers.ack(GoldenFeatures.receive(observers, 1));
        }
    }

    private Broker leader() {
        return cluster.broker(cluster.awaitLeader());
    }
}
