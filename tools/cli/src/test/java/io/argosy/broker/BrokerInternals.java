package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Gives the tests of this module the parts of a broker that are not public. */
public final class BrokerInternals {

    private BrokerInternals() {}

    public static ReplicatedState stateOf(Broker broker) {
        return broker.leader().state();
    }

    public static BrokerGroupCluster brokerGroupsOf(Broker broker) {
        return broker.leader().brokerGroups().orElseThrow();
    }

    /** Proposes a command on the leader, and waits until it is applied. */
    public static void commit(Broker leader, Command command) {
        CompletableFuture<Outcome<Object>> outcome = new CompletableFuture<>();
        leader.leader().proposer().propose(command, outcome::complete);
        assertThat(outcome.join()).matches(Outcome::isDone);
    }

    /** Deletes the replica's copies of live offloaded files, and the index pages that it has read from them. */
    public static void evictOffloadedFiles(Broker broker) throws IOException {
        ReplicatedState state = stateOf(broker);
        HistoryDirectory cache = state.localHistory().directory().cache();
        for (HistoryFileName name : cache.names()) {
            if (state.history().manifest().isLive(name)) {
                cache.delete(name);
            }
        }
        state.queues().historyReader().setCache(broker.leader().historyCache());
    }
}
