package io.argosy.broker.leader.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.group.kafka.GroupCoordinator;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.broker.state.transaction.DistributedTransaction;
import io.argosy.broker.state.transaction.DistributedTransactionTable;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Assembles the coordinator and the participant of Kafka transactions, and serves other broker groups. Thread-safe. */
public final class TransactionService implements TransactionAborter {

    /** The collaborators of the service. */
    public record Dependencies(
            ReplicatedState state,
            GroupCoordinator groups,
            CommandProposer proposer,
            LeadershipView leadership,
            MonotonicScheduler timers,
            InstantSource clock,
            LongSupplier randomLongs) {}

    private final Dependencies dependencies;
    private final DistributedTransactionTable distributed;
    private final BranchRouter router;
    private final BranchDriver driver;
    private final BranchParticipant participant;
    private final CoordinatorRoleCheck role;
    private final InitializationGate gate;
    private final ProducerTransactionCoordinator coordinator;

    public TransactionService(Dependencies dependencies) {
        this.dependencies = dependencies;
        GroupCoordinator groups = dependencies.groups;
        ReplicatedState state = dependencies.state;
        distributed = state.transactions().distributed();
        router = new BranchRouter(
                groups.offsets().brokerGroup(),
                groups.offsets().cluster(),
                groups::isCoordinatingBrokerGroup,
                dependencies.proposer);
        driver = new BranchDriver(
                state.transactions(), router, dependencies.timers, dependencies.clock, dependencies.randomLongs);
        participant =
                new BranchParticipant(state.transactions().branches(), state.features(), router, dependencies.clock);
        role = new CoordinatorRoleCheck(state.directory(), router, dependencies.timers);
        gate = new InitializationGate(state.transactions(), router, dependencies.timers);
        coordinator = new ProducerTransactionCoordinator(dependencies, driver, role, gate);
        groups.setJoiner(join -> participant.join(join.claim(), join.step() == BranchCommand.Step.BEGIN_AND_JOIN));
    }

    public ProducerTransactionCoordinator coordinator() {
        return coordinator;
    }

    public BranchDriver driver() {
        return driver;
    }

    public InitializationGate gate() {
        return gate;
    }

    public BranchParticipant participant() {
        return participant;
    }

    @Override
    public CompletableFuture<Void> abort(TransactionalProducer open) {
        return coordinator.abortForDeletion(open.transactionalId(), open.beginIndex());
    }

    @Override
    public void requestAbort(BranchCommand branch) {
        participant.requestAbort(branch);
    }

    /** Call it about twice a second. */
    public synchronized void poll(long nowNanos) {
        coordinator.abortExpired(nowNanos);
        boolean serving = isServing();
        driver.poll(serving);
        gate.poll();
        if (serving) {
            role.poll();
            participant.poll(nowNanos);
        }
    }

    private boolean isServing() {
        return dependencies.leadership.view().isLeader()
                && dependencies.state.features().isOn(Feature.TRANSACTION_BRANCHES)
                && dependencies.proposer.fence().closedReason().isEmpty();
    }

    /** Executes another broker group's step. The future fails unless this replica leads the addressed broker group. */
    public CompletableFuture<BranchOutcome> execute(UUID target, BranchCommand received) {
        if (!isServing() || !router.isSelf(target)) {
            return CompletableFuture.failedFuture(
                    BrokerError.retryLater("this replica does not serve the addressed broker group"));
        }
        BranchCommand step = received.at(dependencies.clock.millis());
        return switch (step.step()) {
            case JOIN, BEGIN_AND_JOIN -> join(step);
            case COMMIT -> router.propose(step);
            case ABORT -> participant.abortForCoordinator(step);
            case DISCARD -> participant.discard(step);
            case ASK -> ask(step);
            case REQUEST_ABORT -> abortUnlessDecided(step).thenCompose(done -> ask(step));
            case REPORT_LOSS -> confirmed(() -> abortJoinedBefore(step));
            case OPEN, STAGE, FINISH, FINISH_SPLIT ->
                CompletableFuture.failedFuture(new IllegalArgumentException(step.step() + " is never sent"));
        };
    }

    private CompletableFuture<BranchOutcome> join(BranchCommand step) {
        if (!router.isCoordinator() || !router.isStoredPeer(step.brokerGroup())) {
            return completedFuture(BranchOutcome.PENDING);
        }
        return router.propose(step)
                .thenCompose(outcome -> outcome.status() == Status.UNKNOWN_PRODUCER
                        ? router.confirmCoordinator()
                                .thenApply(confirmed -> confirmed ? outcome : BranchOutcome.PENDING)
                        : completedFuture(outcome));
    }

    private CompletableFuture<BranchOutcome> ask(BranchCommand step) {
        return confirmed(() -> distributed.find(step).isPresent() ? Status.DONE : Status.NOT_OPEN);
    }

    /** A commit can still precede the abort in the log, and the applier then rejects the abort. */
    private CompletableFuture<Void> abortUnlessDecided(BranchCommand step) {
        DistributedTransaction transaction = distributed.find(step).orElse(null);
        if (transaction == null || transaction.isDecided()) {
            return completedFuture(null);
        }
        return coordinator
                .abortForDeletion(step.claim().transactionalId(), step.beginIndex())
                .thenRun(() -> driver.deliver(step.claim().transactionalId()));
    }

    private CompletableFuture<BranchOutcome> confirmed(Supplier<Status> read) {
        return dependencies.proposer.confirmLeadership().thenApply(index -> BranchOutcome.of(read.get()));
    }

    /** The participant repeats its report until nothing is left to abort. */
    private Status abortJoinedBefore(BranchCommand loss) {
        Status status = Status.DONE;
        for (DistributedTransaction each : distributed.all()) {
            if (!each.isDecided()
                    && each.participants().getOrDefault(loss.brokerGroup(), loss.lossMillis()) != loss.lossMillis()) {
                coordinator.forceAbort(each.claim().transactionalId(), each.beginIndex(), outcome -> {});
                status = Status.PENDING;
            }
        }
        return status;
    }
}
