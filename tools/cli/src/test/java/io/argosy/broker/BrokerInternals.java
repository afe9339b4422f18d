package io.argosy.broker;

import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.FileSystemDisk;
import java.time.Duration;
import java.time.InstantSource;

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
}
