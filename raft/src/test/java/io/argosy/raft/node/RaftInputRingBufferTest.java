package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RaftInputRingBufferTest {

    private final RaftInputRingBuffer ring = new RaftInputRingBuffer();

    private static RaftLoopEvent messageFrom(int replica, RaftMessage message) {
        return new RaftLoopEvent.MessageReceived(new ReplicaId(replica), message, 64);
    }

    @Test
    void everyMessageTypeIsFormattedAsALine() {
        List<RaftMessage> messages = List.of(
                new RaftMessage.VoteRequest(7, 10, 6, true, false, true, false),
                new RaftMessage.VoteResponse(7, false, true, RaftMessage.VoteRejection.LOG_BEHIND),
                new RaftMessage.AppendRequest(7, 10, 6, 9, 3, List.of(), false),
                new RaftMessage.AppendResponse(7, 3, true, 10, 6, 8, 5, false),
                new RaftMessage.Heartbeat(7, 9, 4, 3, 1024, -1),
                new RaftMessage.HeartbeatResponse(7, 4, 3, 10, 5, true, 1),
                new RaftMessage.TimeoutNow(7),
                new RaftMessage.SnapshotOffer(7, 2, 1),
                new RaftMessage.LeaderResigned(7));

        messages.forEach(message -> ring.recordInput(messageFrom(2, message), 0));

        assertThat(messages.stream().<Class<?>>map(Object::getClass))
                .containsExactlyInAnyOrder(RaftMessage.class.getPermittedSubclasses());
        assertThat(ring.formatRecordedInputs(1_500_000).lines().toList())
                .hasSameSizeAs(messages)
                .allMatch(line -> line.startsWith("-1.500 ms ") && line.contains(" from=2 term=7"))
                .anyMatch(line -> line.endsWith("readRound=4 session=3 windowEnd=1024 windowHash=-1"));
    }

    @Test
    void nonMessageInputsAreRecordedByName() {
        ring.recordInput(new RaftLoopEvent.Trimmed(), 0);
        ring.recordInput(new RaftLoopEvent.Close(), 0);
        ring.recordInput(new RaftLoopEvent.ReadIndexRequested(new CompletableFuture<>()), 0);
        ring.recordInput(new RaftLoopEvent.PeerStateChanged(new ReplicaId(3), RaftLoopEvent.PeerEvent.LOST, 0), 0);
        ring.recordPersisted(8, 0);
        ring.recordApplied(9, 0);

        assertThat(ring.formatRecordedInputs(0).lines())
                .containsExactly(
                        "0.000 ms OTHER Trimmed",
                        "0.000 ms OTHER Close",
                        "0.000 ms READ",
                        "0.000 ms PEER_LOST from=3",
                        "0.000 ms PERSISTED sequence=8",
                        "0.000 ms APPLIED index=9");
    }

    @Test
    void oldestInputsAreOverwritten() {
        for (int i = 0; i < RaftInputRingBuffer.CAPACITY + 5; i++) {
            ring.recordApplied(i, 0);
        }

        Stream<String> lines = ring.formatRecordedInputs(0).lines();

        assertThat(ring.count()).isEqualTo(RaftInputRingBuffer.CAPACITY + 5);
        assertThat(lines)
                .hasSize(RaftInputRingBuffer.CAPACITY)
                .startsWith("0.000 ms APPLIED index=5")
                .endsWith("0.000 ms APPLIED index=" + (RaftInputRingBuffer.CAPACITY + 4));
    }
}
