package io.argosy.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.Heartbeat;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import io.argosy.raft.core.RaftMessage.LeaderResigned;
import io.argosy.raft.core.RaftMessage.SnapshotOffer;
import io.argosy.raft.core.RaftMessage.TimeoutNow;
import io.argosy.raft.core.RaftMessage.VoteRejection;
import io.argosy.raft.core.RaftMessage.VoteRequest;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.storage.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The command line of {@code scripts/simulate.sh}, and the words it prints. */
@ExtendWith(ReplicaLogSilencer.class)
final class CampaignTest {

    @TempDir
    private Path directory;

    @Test
    void eachCampaignKeepsItsOwnResumePoint() throws Exception {
        assertThat(run("--from", "1", "--seeds", "1")).isZero();
        assertThat(run("--from", "500", "--seeds", "2")).isZero();
        assertThat(run("--from", "1", "--seeds", "3", "--without", "loss")).isZero();
        assertThat(run("--from", "1", "--seeds", "1", "--resume")).isZero();

        assertThat(readNextSeedFile("ledger-from-1")).isEqualTo("3");
        assertThat(readNextSeedFile("ledger-from-500")).isEqualTo("502");
        assertThat(readNextSeedFile("ledger-from-1-without-LOSS")).isEqualTo("4");
    }

    @Test
    void killedCampaignResumesAtItsFirstUnfinishedSeed() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Void> othersWentOn = new CompletableFuture<>();
        List<String> places = new ArrayList<>();

        run(
                () -> {
                    int run = runs.incrementAndGet();
                    if (run == 1) {
                        othersWentOn.orTimeout(1, TimeUnit.MINUTES).join();
                        places.add(readNextSeedFile("ledger-from-1"));
                    } else if (run == 3) {
                        othersWentOn.complete(null);
                    }
                    return run == 2 ? new FailingWorkload() : new Ledger();
                },
                "--seeds",
                "3",
                "--jobs",
                "2");

        assertThat(places).singleElement().isIn("1", "2");
    }

    @Test
    void failedSeedsAreKeptUntilTheyPass() throws Exception {
        List<String> kept = new ArrayList<>();
        assertThat(run(FailingWorkload::new, "--seeds", "1")).isEqualTo(1);

        int code = run(
                () -> {
                    kept.add(readCampaignFile("ledger-from-1", "failed-seeds"));
                    return new Ledger();
                },
                "--seeds",
                "1");

        assertThat(code).isZero();
        assertThat(kept).singleElement().asString().startsWith("1 ").contains("fails on purpose");
        assertThat(readCampaignFile("ledger-from-1", "failed-seeds")).isEmpty();
    }

    @Test
    void wrongOptionsAreRejected() throws Exception {
        assertThat(run("--without", "NOPE")).isEqualTo(2);
        assertThat(Campaign.run(new String[] {"--seed", "42", "--resume"}, Ledger::new))
                .isEqualTo(2);
        assertThatThrownBy(() -> Plan.of(1).withOption("--without", "LOSS,NOPE"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("--without takes kinds of faults, not 'NOPE': LOSS, DUPLICATION, PARTITION,");
        assertThatThrownBy(() -> Plan.of(1).withOption("--strikes", "1,x"))
                .hasMessage("--strikes takes numbers with commas, or none, not 'x'");
    }

    @Test
    void everyMessageHasATraceFormat() {
        List<RaftMessage> all = List.of(
                new VoteRequest(5, 12, 4, true, false, true, false),
                new VoteResponse(5, false, false, VoteRejection.LEADER_ALIVE),
                new AppendRequest(5, 0, 0, 0, 7, List.of(), false),
                new AppendResponse(5, 7, true, 12, 3, 10, 9, false),
                new Heartbeat(5, 12, 0, 7),
                new HeartbeatResponse(5, 0, 7, 12, 11, true, 1),
                new TimeoutNow(5),
                new SnapshotOffer(5, 100, 4),
                new LeaderResigned(5));

        assertThat(all).hasSameSizeAs(RaftMessage.class.getPermittedSubclasses());
        assertThat(all.stream().map(TraceFormatter::formatEvent))
                .containsExactly(
                        "would you vote for me in term 5, my log ends with entry 12 of term 4, the leader has died",
                        "no, votes not, is in term 5: leader alive",
                        "no entries after the beginning, committed up to 0, leader of term 5, session 7",
                        "refused after entry 12, may agree up to entry 10 of term 3, applied up to 9, term 5, session 7",
                        "heartbeat, committed up to 12, leader of term 5, read round 0",
                        "answer to a heartbeat, on disk up to 12, applied up to 11, term 5, read round 0,"
                                + " holds all from 1, disk slow",
                        "campaign at once, says the leader of term 5",
                        "fetch a snapshot, my log begins after entry 100 of term 4, leader of term 5",
                        "no longer the leader of term 5");
    }

    private static final class FailingWorkload implements Workload {

        private final Workload ledgerWorkload = new Ledger();

        @Override
        public SimulatedStateMachine createStateMachine(int position, Disk disk) {
            return ledgerWorkload.createStateMachine(position, disk);
        }

        @Override
        public ByteBuffer createCommand(long operation, int payloadBytesMax, SplittableRandom random) {
            throw new IllegalStateException("fails on purpose");
        }

        @Override
        public long operationOf(ByteBuffer payload) {
            return ledgerWorkload.operationOf(payload);
        }
    }

    private int run(String... options) throws IOException, InterruptedException {
        return run(Ledger::new, options);
    }

    private int run(Supplier<Workload> workloads, String... options) throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of(options));
        all.addAll(List.of("--voters", "1", "--seconds", "1", "--dir", directory.toString()));
        return Campaign.run(all.toArray(String[]::new), workloads);
    }

    private String readNextSeedFile(String campaign) {
        return readCampaignFile(campaign, "next-seed");
    }

    private String readCampaignFile(String campaign, String name) {
        try {
            return Files.readString(
                            directory.resolve(campaign + "-voters-1-seconds-1").resolve(name))
                    .strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
