package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.FileSystemDisk;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;

/** Gives the tests of this module the parts of a broker that are not public. */
public final class BrokerInternals {

    private BrokerInternals() {}

    public static ReplicatedState stateOf(Broker broker) {
        return broker.leader().state();
    }

    /** Like {@link RestoringBroker#start}, with a wall clock that runs ahead of real time. */
    public static RestoringBroker<Broker> restore(
            BrokerConfig config, RestoreConfig restore, Duration passed, FatalErrorHandler fatalErrors) {
        return RestoringBroker.start(
                config,
                restore,
                new FileSystemDisk(),
                InstantSource.offset(InstantSource.system(), passed),
                fatalErrors,
                () -> Broker.start(config, passed, fatalErrors));
    }

    /** Proposes a command on the leader, and waits until it is applied. */
    public static void commit(Broker leader, Command command) {
        CompletableFuture<Outcome<Object>> outcome = new CompletableFuture<>();
        leader.leader().proposer().propose(command, outcome::complete);
        assertThat(outcome.join()).matches(Outcome::isDone);
    }
}
