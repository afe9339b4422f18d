package io.argosy.broker.leader.transaction;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets a new producer wait while a former coordinator can still commit a transaction of the same transactional ID. Each broker group
 * stores a new coordinator epoch before it reports its branches of earlier epochs, and opens no further one. Thread-safe.
 */
public final class InitializationGate {

    /** A broker group with a full log responds, but cannot store the epoch. It must not stop all producers. */
    private static final Duration REPORT_WAIT_MAX = Duration.ofSeconds(10);

    /** A branch that this coordinator will not end, and the broker group that has it. */
    public record AwaitedBranch(BranchCommand open, String participant) {}

    private final ProducerTransactionTable table;
    private final BranchRouter router;
    private final MonotonicScheduler timers;
    private long epoch = BrokerGroupDirectory.NO_EPOCH;
    private long epochStartNanos;

    InitializationGate(ProducerTransactionTable table, BranchRouter router, MonotonicScheduler timers) {
        this.table = table;
        this.router = router;
        this.timers = timers;
    }

    /**
     * Call it after a recent survey, which has waited for each broker group that may respond.
     *
     * @throws BrokerError a temporary one, if the ID must wait
     */
    void admit(String transactionalId) {
        requireReports();
        for (AwaitedBranch awaited : awaitedBranches()) {
            if (awaited.open.claim().transactionalId().equals(transactionalId)) {
                throw BrokerError.retryLater("an earlier transaction of this transactional ID waits for the former"
                        + " coordinator, broker group " + awaited.open.brokerGroup() + "; see 'argosy cluster status'");
            }
        }
    }

    private void requireReports() {
        BrokerGroupDirectory stored = router.stored();
        for (Peer peer : router.view().peers()) {
            boolean isAwaited = peer.responsive()
                    && !peer.report().orElseThrow().directory().hasSameClaimAs(stored);
            if (isAwaited && nanosInEpoch() < REPORT_WAIT_MAX.toNanos()) {
                throw BrokerError.retryLater(
                        "broker group " + peer.listing().name() + " has not confirmed the new coordinator yet");
            }
        }
    }

    /** Includes the last report of a broker group that no longer responds. */
    public List<AwaitedBranch> awaitedBranches() {
        List<AwaitedBranch> awaited = new ArrayList<>();
        for (BranchCommand branch : table.branches().ofEarlierEpochs()) {
            awaited.add(new AwaitedBranch(branch, router.ownName()));
        }
        for (Peer peer : router.view().peers()) {
            for (BranchCommand branch :
                    peer.report().map(Report::earlierBranches).orElse(List.of())) {
                if (!isOwn(branch, peer)) {
                    awaited.add(new AwaitedBranch(branch, peer.listing().name()));
                }
            }
        }
        return awaited;
    }

    /**
     * A coordinator keeps its transactions when it raises its own epoch, and in a hand-over. It may have finished one since an old
     * report. An unknown branch with its name otherwise belongs to the broker group that it has replaced.
     */
    private boolean isOwn(BranchCommand branch, Peer participant) {
        return branch.brokerGroup().equals(router.ownName())
                && (!participant.responsive()
                        || table.distributed().find(branch).isPresent());
    }

    /** Call it on followers too, so that a failover does not restart the wait. */
    void poll() {
        var _ = nanosInEpoch();
    }

    private synchronized long nanosInEpoch() {
        long stored = router.stored().highestEpoch();
        if (stored != epoch) {
            epoch = stored;
            epochStartNanos = timers.nanoTime();
        }
        return timers.nanoTime() - epochStartNanos;
    }
}
