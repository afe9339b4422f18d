package io.argosy.broker.leader.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.DistributedTransaction;
import io.argosy.broker.state.transaction.DistributedTransactionTable;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats each decision of this broker group until all participants have applied it, also after the coordinator has moved.
 * Thread-safe.
 */
public final class BranchDriver {

    private static final Logger log = LoggerFactory.getLogger(BranchDriver.class);

    /** Covers an election, and is shorter than the request timeouts of clients. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(3);

    private final ProducerTransactionTable transactions;
    private final DistributedTransactionTable table;
    private final BranchRouter router;
    private final MonotonicScheduler timers;
    private final InstantSource clock;
    private final LongSupplier randomLongs;
    private final Map<Long, Delivery> deliveriesByBeginIndex = new ConcurrentHashMap<>();

    BranchDriver(
            ProducerTransactionTable transactions,
            BranchRouter router,
            MonotonicScheduler timers,
            InstantSource clock,
            LongSupplier randomLongs) {
        this.transactions = transactions;
        this.table = transactions.distributed();
        this.router = router;
        this.timers = timers;
        this.clock = clock;
        this.randomLongs = randomLongs;
    }

    /** Returns a future of DONE once the ID has no ending branch, of FENCED if its commit is split, or of PENDING after a while. */
    CompletableFuture<Status> awaitEnd(String transactionalId) {
        return table.findEnding(transactionalId)
                .map(ending -> deliveryOf(ending).await())
                .orElseGet(() -> completedFuture(Status.DONE));
    }

    /** Sends the ID's decision to its participants now, instead of at the next poll. */
    void deliver(String transactionalId) {
        table.findEnding(transactionalId).ifPresent(ending -> deliveryOf(ending).advance());
    }

    /** Returns the participants that have not confirmed the end of their branch to this replica. */
    public List<String> unconfirmed(DistributedTransaction transaction) {
        Delivery delivery = deliveriesByBeginIndex.get(transaction.beginIndex());
        return List.copyOf(delivery == null ? transaction.participants().keySet() : delivery.unconfirmed);
    }

    /** Stops waiting for the participants that the cluster does not have. Returns a future as {@link #awaitEnd} does. */
    public CompletableFuture<Status> abandonUnknownParticipants(DistributedTransaction ending) {
        Delivery delivery = deliveryOf(ending);
        delivery.unconfirmed.stream().filter(router::isUnknown).forEach(name -> delivery.confirm(name, Status.FENCED));
        return delivery.await();
    }

    void poll(boolean isLeader) {
        deliveriesByBeginIndex
                .values()
                .removeIf(delivery -> !isLeader
                        || table.find(delivery.id())
                                .filter(delivery.ending::equals)
                                .isEmpty());
        for (DistributedTransaction transaction : isLeader ? table.all() : List.<DistributedTransaction>of()) {
            if (transaction.isDecided() && !router.isSaturated()) {
                deliveryOf(transaction).advance();
            }
        }
    }

    private Delivery deliveryOf(DistributedTransaction ending) {
        return deliveriesByBeginIndex.computeIfAbsent(ending.beginIndex(), index -> new Delivery(ending));
    }

    private final class Delivery {
        private final DistributedTransaction ending;
        private final Set<String> unconfirmed;
        private final Set<String> calling = ConcurrentHashMap.newKeySet();
        private final Queue<CompletableFuture<Status>> waiters = new ConcurrentLinkedQueue<>();
        private final AtomicBoolean finishing = new AtomicBoolean();

        /** Whether the branch may still be open in a participant that was replaced or forgotten, but is running. */
        private volatile boolean mayHaveMissedBranch;

        Delivery(DistributedTransaction ending) {
            this.ending = ending;
            this.unconfirmed = new ConcurrentSkipListSet<>(ending.participants().keySet());
        }

        String id() {
            return ending.claim().transactionalId();
        }

        CompletableFuture<Status> await() {
            CompletableFuture<Status> waiter = new CompletableFuture<>();
            waiters.add(waiter);
            var timeout = timers.schedule(WAIT_MAX.toNanos(), () -> waiter.complete(Status.PENDING));
            advance();
            return waiter.whenComplete((status, failure) -> {
                timeout.cancel();
                waiters.removeIf(CompletableFuture::isDone);
            });
        }

        void advance() {
            for (String name : unconfirmed) {
                if (router.isRemoved(name)) {
                    confirm(name, Status.FENCED);
                } else if (calling.add(name)) {
                    var step = BranchCommand.of(
                            clock.millis(),
                            stepFor(name),
                            ending.claim(),
                            router.ownName(),
                            ending.beginIndex(),
                            Objects.requireNonNull(ending.participants().get(name)));
                    var _ = router.call(name, step).thenAccept(outcome -> {
                        confirm(name, outcome.status());
                        calling.remove(name);
                        finishIfConfirmed();
                    });
                }
            }
            finishIfConfirmed();
        }

        /** The broker group from whose backup this one was restored may still be running, and commit what the restore has aborted. */
        private Step stepFor(String participant) {
            if (ending.commits()) {
                return Step.COMMIT;
            }
            return transactions.predatesRestore(ending) && router.isOnWith(Feature.COORDINATOR_FENCING, participant)
                    ? Step.DISCARD
                    : Step.ABORT;
        }

        void confirm(String name, Status status) {
            if (status == Status.FENCED) {
                mayHaveMissedBranch = true;
            }
            if (status == Status.FENCED && ending.commits()) {
                log.warn(
                        "a committed Kafka transaction may be split, because a participant was restored or forgotten, or has aborted its branch transactionalId={} brokerGroup={}",
                        id(),
                        name);
            }
            if (status != Status.PENDING) {
                unconfirmed.remove(name);
            }
        }

        private boolean isSplit() {
            return mayHaveMissedBranch && ending.commits();
        }

        /** Before KIP-890, an abort keeps the epoch, so a missed branch would accept the records of the next transaction without a join. */
        private boolean needsNewEpoch() {
            return mayHaveMissedBranch
                    && transactions
                            .find(id())
                            .filter(producer -> producer.claim().equals(ending.claim()))
                            .isPresent();
        }

        /** The client need not wait for FINISH: the applier rejects its next step unless FINISH precedes that. */
        private void finishIfConfirmed() {
            if (!unconfirmed.isEmpty()) {
                return;
            }
            if (finishing.compareAndSet(false, true)) {
                var _ = router.propose(BranchCommand.finish(
                                clock.millis(), ending, isSplit() || needsNewEpoch(), randomLongs.getAsLong() >>> 1))
                        .thenAccept(outcome -> finishing.set(outcome.status() == Status.DONE));
            }
            waiters.forEach(waiter -> waiter.complete(isSplit() ? Status.FENCED : Status.DONE));
        }
    }
}
