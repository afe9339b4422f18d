package io.argosy.broker;

import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.raft.RaftStatus;
import java.util.List;
import java.util.UUID;

/** Stores a keyless batch, a directory with a removed coordinator, and a generation of its successor, for {@link GoldenWriter}. */
record GoldenLevel20Features(GoldenWriter writer, LocalCluster cluster) {
    static final long EPOCH = 2;
    static final String GROUP = "shop.moved";
    private static final Listing REMOVED =
            new Listing(new UUID(7, 8), "g0", 3, true, 1, List.of("127.0.0.1:1", "127.0.0.1:2"));

    /** The batch is stored only because it restarts its sequence, which needs level 21. */
    void writeSampleData() throws Exception {
        writer.commit(new PublishRecords(
                GoldenWriter.now(),
                GoldenLevel19Features.TOPIC_ID,
                0,
                0,
                20,
                TestRecordBatch.of("keyless").producer(21, 0, 5).build().withKeylessMark(),
                /* restartsSequence= */ true));
        RaftStatus status = cluster.broker(cluster.awaitLeader()).node().status();
        UUID uuid = status.groupUuid().orElseThrow();
        Listing own = new Listing(uuid, "g1", 1, false, EPOCH, List.of());
        writer.commit(new MergeDirectory(
                GoldenWriter.now(),
                uuid,
                BrokerGroupDirectory.EMPTY.with(REMOVED).with(own)));
        writer.commit(
                new StoreGeneration(GoldenWriter.now(), status.term(), GROUP, GoldenLevel19Features.GENERATION, EPOCH));
    }
}
