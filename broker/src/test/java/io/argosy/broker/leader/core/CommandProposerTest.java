package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState.Mode;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class CommandProposerTest {

    private final ReplicatedState state = ReplicatedState.of(new InMemoryStateStore());
    private final SingleNodeRaft raft = new SingleNodeRaft(state.machine());
    private final AtomicReference<Mode> mode = new AtomicReference<>(Mode.ON);
    private final BackupFence fence = new BackupFence("g1", mode::get);
    private final List<Outcome<Object>> outcomes = new ArrayList<>();

    @BeforeEach
    void proposeDataAndBackupCommands() {
        CommandProposer proposer = new CommandProposer(raft, state.machine()::result, fence);
        raft.pauseCommits();
        proposer.propose(new CreateTopic(1, "orders", 1, Duration.ofDays(1)), outcomes::add);
        proposer.propose(new ConfigureBackup(1, ConfigureBackup.Action.ALTER, Duration.ZERO), outcomes::add);
    }

    @Test
    void inFlightWriteIsNotAcknowledgedAfterABackupSealIsDetected() {
        fence.closeForTakeOver();
        raft.resumeCommits();

        assertThat(outcomes).hasExactlyElementsOfTypes(Outcome.Unknown.class, Outcome.Done.class);
    }

    @Test
    void inFlightWritesAreStillAcknowledgedDuringAHandOver() {
        mode.set(Mode.HANDING_OVER);
        raft.resumeCommits();

        assertThat(outcomes).hasExactlyElementsOfTypes(Outcome.Done.class, Outcome.Done.class);
    }
}
