package io.argosy.broker.leader.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.broker.state.transaction.BranchTable;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens this broker group's branches, and aborts those that their coordinator will never end. Thread-safe. */
public final class BranchParticipant {

    private static final Logger log = LoggerFactory.getLogger(BranchParticipant.class);

    private static final long ASK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** An OPEN can fail because the branch of another producer has ended meanwhile. */
    private static final int OPEN_ATTEMPTS = 3;

    private static final Claim NO_CLAIM = new Claim("", TransactionCommand.NO_PRODUCER, (short) -1);

    private final BranchTable table;
    private final FeatureLevel features;
    private final BranchRouter router;
    private final InstantSource clock;

    /** The {@link BranchTable#lossMillis} that the coordinator has confirmed. */
    private volatile long reportedLossMillis;

    // Only poll uses the following fields.
    private Map<BranchCommand, Long> askNanosByBranch = Map.of();
    private long askedFenceIndex;

    public BranchParticipant(BranchTable table, FeatureLevel features, BranchRouter router, InstantSource clock) {
        this.table = table;
        this.features = features;
        this.router = router;
        this.clock = clock;
    }

    public BranchRouter router() {
        return router;
    }

    /**
     * Joins the producer's transaction, and opens its branch. The future never fails, and a fatal status is the coordinator's,
     * unless the branch was discarded.
     *
     * @param begins whether a transaction begins if none is open (KIP-890)
     */
    public CompletableFuture<Status> join(Claim claim, boolean begins) {
        return join(toCoordinator(begins ? Step.BEGIN_AND_JOIN : Step.JOIN, claim, 0), OPEN_ATTEMPTS);
    }

    private CompletableFuture<Status> join(BranchCommand join, int attempts) {
        // In this order, the applier rejects the OPEN unless the coordinator is still the stored one.
        long lastEndIndex = table.lastEndIndex(join.claim());
        String coordinator = router.coordinator().orElse(null);
        if (coordinator == null) {
            return completedFuture(Status.PENDING);
        }
        return router.call(coordinator, join).thenCompose(joined -> {
            if (joined.status() != Status.DONE) {
                return completedFuture(joined.status());
            }
            return router.propose(join.toOpen(coordinator, joined, lastEndIndex))
                    .thenCompose(opened -> opened.status() == Status.PENDING
                                    && attempts > 1
                                    && table.lastEndIndex(join.claim()) != lastEndIndex
                            ? join(join, attempts - 1)
                            : completedFuture(opened.status()));
        });
    }

    /** Returns whether an operator may abort the branch here, because its coordinator is not in the cluster or was replaced. */
    public boolean isAbortable(BranchCommand branch) {
        return router.isUnknown(branch.brokerGroup())
                || (features.isOn(Feature.COORDINATOR_FENCING) && router.isFormerCoordinator(branch.brokerGroup()));
    }

    /**
     * Aborts an {@link #isAbortable} branch for an operator. The future never fails. Its status is NOT_OPEN if the branch has ended, or
     * if its coordinator responds and will end it.
     */
    public CompletableFuture<Status> abortUnlessCoordinated(BranchCommand branch) {
        return router.call(branch.brokerGroup(), toCoordinator(Step.ASK, branch.claim(), branch.beginIndex()))
                .thenCompose(
                        outcome -> outcome.status() == Status.DONE ? completedFuture(Status.NOT_OPEN) : abort(branch));
    }

    private CompletableFuture<Status> abort(BranchCommand branch) {
        log.warn(
                "aborting the branch of a Kafka transaction, because its coordinator was restored, forgotten or replaced transactionalId={} coordinator={}",
                branch.claim().transactionalId(),
                branch.brokerGroup());
        return discard(branch).thenApply(BranchOutcome::status);
    }

    /** Proposes the coordinator's ABORT. The status is FENCED if this broker group was restored after the branch had joined. */
    CompletableFuture<BranchOutcome> abortForCoordinator(BranchCommand abort) {
        return router.propose(abort).thenApply(outcome -> {
            boolean wasRestored = outcome.status() == Status.DONE && abort.lossMillis() != table.lossMillis();
            return wasRestored ? BranchOutcome.of(Status.FENCED) : outcome;
        });
    }

    /** Proposes the DISCARD of a branch, or its ABORT if a replica may be too old for that. */
    CompletableFuture<BranchOutcome> discard(BranchCommand branch) {
        Step step = features.isOn(Feature.COORDINATOR_FENCING) ? Step.DISCARD : Step.ABORT;
        return router.propose(
                BranchCommand.of(clock.millis(), step, branch.claim(), branch.brokerGroup(), branch.beginIndex(), 0));
    }

    /** Call it on the leader, from one thread at a time. */
    void poll(long nowNanos) {
        reportLoss();
        // The new producers of another coordinator wait for the earlier branches.
        long fenceIndex = table.fenceIndex();
        Set<BranchCommand> urgent = fenceIndex == askedFenceIndex ? Set.of() : Set.copyOf(table.ofEarlierEpochs());
        askedFenceIndex = fenceIndex;
        Map<BranchCommand, Long> next = new HashMap<>();
        for (BranchCommand branch : table.all()) {
            long askNanos = urgent.contains(branch)
                    ? nowNanos
                    : askNanosByBranch.getOrDefault(branch, nowNanos + ASK_INTERVAL_NANOS);
            if (nowNanos - askNanos >= 0 && !router.isSaturated()) {
                askNanos = nowNanos + ASK_INTERVAL_NANOS;
                ask(branch, Step.ASK);
            }
            next.put(branch, askNanos);
        }
        askNanosByBranch = next;
    }

    /** Asks the coordinator to abort the branch's transaction. An older coordinator does so only after the transaction's timeout. */
    void requestAbort(BranchCommand branch) {
        if (router.isOnWith(Feature.ABORT_REQUESTS, branch.brokerGroup()) && !router.isSaturated()) {
            ask(branch, Step.REQUEST_ABORT);
        }
    }

    private void ask(BranchCommand branch, Step step) {
        var answer = router.isRemoved(branch.brokerGroup())
                ? completedFuture(BranchOutcome.of(Status.NOT_OPEN))
                : router.call(branch.brokerGroup(), toCoordinator(step, branch.claim(), branch.beginIndex()));
        var _ = answer.thenCompose(outcome -> outcome.status() == Status.NOT_OPEN
                        && table.find(branch.claim().producerId()).equals(Optional.of(branch))
                ? abort(branch)
                : completedFuture(Status.DONE));
    }

    private void reportLoss() {
        if (reportedLossMillis != table.lossMillis() && router.isEnabled() && !router.isCoordinator()) {
            BranchCommand report = toCoordinator(Step.REPORT_LOSS, NO_CLAIM, 0);
            router.coordinator().ifPresent(coordinator -> {
                var _ = router.call(coordinator, report).thenAccept(outcome -> {
                    if (outcome.status() == Status.DONE) {
                        reportedLossMillis = report.lossMillis();
                    }
                });
            });
        }
    }

    private BranchCommand toCoordinator(Step step, Claim claim, long beginIndex) {
        return BranchCommand.of(clock.millis(), step, claim, router.ownName(), beginIndex, table.lossMillis());
    }
}
