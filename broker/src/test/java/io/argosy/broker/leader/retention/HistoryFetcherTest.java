package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.CallingThread;
import io.argosy.broker.leader.history.HistoryFetcher;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replica 1 of three downloads the files that it lacks. The first file has two chunks, and the second has one. */
class HistoryFetcherTest extends HistoryFixture {

    private record Copy(int replica, String name) {}

    private final HistoryDirectory directory = leader.state.localHistory().directory();
    private final Map<Copy, ByteBuffer> copies = new HashMap<>();
    private final List<Integer> askedReplicas = new ArrayList<>();
    private final PausingThread thread = new PausingThread();
    private final int ledger;
    private final List<StoredMessage> all;
    private final HistoryFileName large;
    private final HistoryFileName small;

    HistoryFetcherTest() {
        ledger = createTopic("ledger", 1, FOREVER);
        for (int messages : List.of(300, 5)) {
            store(ledger, messages);
            TrimFixture.moveAndTrimWholeLog(leader);
        }
        all = messages(ledger);
        large = files().get(0).name();
        small = files().get(1).name();
        leader.raft.setMembers(new Membership(
                new UUID(2, 2),
                IntStream.rangeClosed(1, 3)
                        .mapToObj(id -> new RaftMember(new ReplicaId(id), new UUID(id, id)))
                        .toList()));
        leader.raft.setPeerFiles((peer, name) -> {
            askedReplicas.add(peer.value());
            return Optional.ofNullable(copies.get(new Copy(peer.value(), name)));
        });
    }

    private ByteBuffer contentOf(HistoryFileName name) {
        return directory.read(name, 0, name.sizeBytes());
    }

    private ByteBuffer copyTo(int replica, HistoryFileName name) {
        ByteBuffer content = contentOf(name);
        copies.put(new Copy(replica, name.toString()), content);
        return content;
    }

    private HistoryFetcher startFetcher() {
        return new HistoryFetcher(leader.raft, leader.state, Optional.empty(), thread);
    }

    private void assertComplete() {
        assertThat(leader.state.localHistory().isComplete()).isTrue();
        assertThat(messages(ledger)).isEqualTo(all);
        assertThat(thread.waiting).isEmpty();
        assertNothingLeaked();
    }

    @Test
    void corruptCopyIsDiscardedForThatOfTheNextReplica() throws IOException {
        ByteBuffer corrupt = copyTo(2, large);
        corrupt.put(100, (byte) ~corrupt.get(100));
        copyTo(3, large);
        directory.delete(large);

        startFetcher();
        thread.endPauses(2);

        assertThat(askedReplicas).containsExactly(2, 2, 3, 3);
        assertComplete();
    }

    @Test
    void unavailableFileHoldsBackNoOtherAndIsRetriedEverLessOften() throws IOException {
        ByteBuffer lateCopy = contentOf(large);
        copyTo(3, small);
        directory.delete(large);
        directory.delete(small);

        startFetcher();
        assertThat(directory.names()).containsExactly(small);
        thread.endPauses(10);
        assertThat(thread.pausesMillis).startsWith(10L, 20L, 40L).endsWith(5000L, 5000L);

        copies.put(new Copy(2, large.toString()), lateCopy);
        thread.endPauses(2);
        assertComplete();
    }

    @Test
    void fileIsDownloadedAtTheGivenRateOnceItIsFoundCorrupt() {
        copyTo(2, large);
        startFetcher().setBytesPerSecond(2 << 20);
        TrimFixture.corrupt(leader, files().get(0), 100);

        assertThat(directory.verify(large)).isFalse();
        thread.endPauses(1);

        assertThat(thread.pausesMillis).containsExactly(500L);
        assertComplete();
    }

    @Test
    void intactFileIsNotDownloadedAfterAFailedRead() {
        startFetcher();

        var _ = directory.markCorrupt(small, "too many open files");

        assertThat(askedReplicas).isEmpty();
        assertComplete();
    }

    @Test
    void backupIsAskedAfterAllReplicasAndAgainAfterAFailure() throws IOException {
        ByteBuffer content = contentOf(small);
        directory.delete(small);
        Deque<CompletableFuture<Void>> downloads = new ArrayDeque<>();
        HistoryFetcher.BackupSource backup = name -> {
            downloads.add(new CompletableFuture<>());
            return downloads.getLast();
        };

        var _ = new HistoryFetcher(leader.raft, leader.state, Optional.of(backup), thread);
        assertThat(askedReplicas).containsExactly(2, 3);
        downloads.remove().completeExceptionally(new IOException("the store is unreachable"));
        thread.endPauses(1);
        directory.install(small, content);
        downloads.remove().complete(null);

        assertComplete();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void retiredFileIsDownloadedOnlyForABackup(boolean hasBackup) throws IOException {
        if (hasBackup) {
            leader.commit(new ConfigureBackup(now(), ConfigureBackup.Action.ENABLE, Duration.ZERO));
        }
        truncate(ledger, 0, all.size());
        long movedIndex = leader.state.queues().movedIndex();
        leader.commit(new CommitHistoryFiles(
                now(),
                leader.state.queues().trimIndex(),
                movedIndex,
                movedIndex,
                List.of(),
                List.of(small.id()),
                Optional.empty()));
        assertThat(leader.state.history().manifest().filesIn(HistoryFile.State.RETIRED))
                .hasSize(1);
        copyTo(3, small);
        directory.delete(small);

        startFetcher();

        assertThat(directory.hasIntact(small)).isEqualTo(hasBackup);
        assertThat(thread.waiting).isEmpty();
    }

    /** Runs tasks on the calling thread, and delayed tasks only when the test ends their pause. */
    private static final class PausingThread implements ScheduledTaskThread {

        private final CallingThread caller = new CallingThread();
        final Deque<Runnable> waiting = new ArrayDeque<>();
        final List<Long> pausesMillis = new ArrayList<>();

        void endPauses(int count) {
            IntStream.range(0, count).forEach(i -> execute(waiting.remove()));
        }

        @Override
        public void execute(Runnable task) {
            caller.execute(task);
        }

        @Override
        public Runnable scheduleAfter(long millis, Runnable task) {
            pausesMillis.add(millis);
            waiting.add(task);
            return () -> waiting.remove(task);
        }

        @Override
        public void close() {}
    }
}
