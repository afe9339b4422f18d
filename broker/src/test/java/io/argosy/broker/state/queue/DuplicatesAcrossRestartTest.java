package io.argosy.broker.state.queue;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.raft.LogEntry;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DuplicatesAcrossRestartTest {

    @TempDir
    private Path directory = Path.of(".");

    private static SendMessageRequest request(int id) {
        return sendRequest(textMessage("orders", propertiesWithId("id" + id).setQueueId(id % 3), "body"));
    }

    private static long send(LeaderFixture leader, int id) {
        return leader.send(request(id)).getEntries(0).getOffset();
    }

    private RocksStateStore openStore() {
        return RocksStateStore.open(directory.resolve("state"), 16 << 20);
    }

    @Test
    @Tag("R55")
    void flushedAndReplayedIdsAreStillDeduplicated() {
        List<LogEntry> log;
        try (RocksStateStore store = openStore()) {
            LeaderFixture leader = new LeaderFixture(store);
            leader.raiseLevel(Feature.LEVEL_SUPPORTED);
            for (int id = 0; id < 60; id++) {
                assertThat(send(leader, id)).isEqualTo(id / 3);
                if (id == 29) {
                    leader.machine.flush();
                }
            }
            log = leader.raft.entries();
        }

        try (RocksStateStore store = openStore()) {
            assertThat(store.appliedIndex()).isEqualTo(32);
            LeaderFixture leader = new LeaderFixture(store, log);
            for (int id = 0; id < 60; id++) {
                assertThat(send(leader, id)).isEqualTo(id / 3);
            }
            assertThat(leader.queues.maxOffset(1, 0)).isEqualTo(20);
        }
    }

    @Test
    void idsOutsideTheWindowAreNotLoaded() {
        List<LogEntry> log;
        try (RocksStateStore store = openStore()) {
            LeaderFixture leader = new LeaderFixture(store);
            leader.raiseLevel(Feature.LEVEL_SUPPORTED);
            for (int id = 0; id < 300; id++) {
                send(leader, id);
                leader.nowMillis.addAndGet(500);
            }
            leader.machine.flush();
            log = leader.raft.entries();
        }

        try (RocksStateStore store = openStore()) {
            LeaderFixture leader = new LeaderFixture(store, log);
            leader.nowMillis.addAndGet(299 * 500);
            assertThat(send(leader, 299)).isEqualTo(99);
            assertThat(send(leader, 182)).isEqualTo(60);
            // 0.5 s apart: id 179 is exactly 60 s older than id 299.
            assertThat(send(leader, 179)).isEqualTo(100);
            assertThat(send(leader, 0)).isEqualTo(100);
        }
    }

    @Test
    void messagesOfOneRequestKeepTheirOffsets() {
        SendMessageRequest three = SendMessageRequest.newBuilder()
                .addMessages(request(0).getMessages(0))
                .addMessages(request(3).getMessages(0))
                .addMessages(request(6).getMessages(0))
                .build();
        List<LogEntry> log;
        try (RocksStateStore store = openStore()) {
            LeaderFixture leader = new LeaderFixture(store);
            leader.raiseLevel(Feature.LEVEL_SUPPORTED);
            assertThat(leader.send(three).getEntriesList())
                    .extracting(SendResultEntry::getOffset)
                    .containsExactly(0L, 1L, 2L);
            leader.machine.flush();
            log = leader.raft.entries();
        }

        try (RocksStateStore store = openStore()) {
            assertThat(new LeaderFixture(store, log).send(three).getEntriesList())
                    .extracting(SendResultEntry::getOffset)
                    .containsExactly(0L, 1L, 2L);
        }
    }
}
