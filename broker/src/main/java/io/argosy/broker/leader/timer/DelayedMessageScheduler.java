package io.argosy.broker.leader.timer;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ExpirePendingOutcomes;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.pending.PendingEnqueueBatcher;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.pending.PendingMessageTable.DueTicket;
import io.argosy.broker.state.store.StoreClosedException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves delayed messages into their queues when they are due, while this replica is the leader. The log entry for such
 * a move lists the IDs of the messages. A message that an earlier leader has already moved is therefore not moved
 * twice. Runs on its own thread, which reads the state store and the log.
 */
public final class DelayedMessageScheduler implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DelayedMessageScheduler.class);

    private static final int SCAN_MESSAGES_MAX = 8192;
    /** The minimum scan size, because the due messages may be much smaller than the average that sizes a scan. */
    private static final int SCAN_MESSAGES_MIN = 256;

    private static final long RETRY_MILLIS = 100;
    /** The maximum interval between scans. A timer alone is not enough, because the wall clock may be adjusted. */
    private static final long RESCAN_MILLIS = 1000;

    private static final DueTicket INITIAL_SCAN_POSITION = new DueTicket(0, 0);

    private final CommandProposer proposer;
    private final LeadershipView leadership;
    private final PendingMessageTable pendingTable;
    private final PendingMessageReader pendingReader;
    private final FeatureLevel features;
    private final InstantSource clock;
    private final ScheduledTaskThread timer;

    // The following fields are accessed only on the timer thread.
    private final TreeSet<DueTicket> inFlight = new TreeSet<>();
    private final DelayedDeliveryPacer pacer;
    /** Where the next scan starts. All messages that are due earlier are enqueued, being enqueued or unreadable. */
    private DueTicket scanStart = INITIAL_SCAN_POSITION;
    /** The earliest due message whose log entry is unreadable. */
    private Optional<DueTicket> firstUnreadableMessage = Optional.empty();

    private boolean unreadableMessageRetryScheduled;
    /** Whether the last proposal has failed, so that the next scan waits for the retry timer. */
    private boolean lastProposalRejected;

    private boolean leading;
    private Runnable cancelWakeUp = () -> {};
    private long wakeUpMillis = Long.MAX_VALUE;

    /**
     * Creates the scheduler and starts the first scan for due messages.
     *
     * @param sendCount a counter of send requests; a backlog of due messages is delivered more slowly while producers
     *     send
     */
    public DelayedMessageScheduler(
            CommandProposer proposer,
            LeadershipView leadership,
            PendingMessageTable pendingTable,
            PendingMessageReader pendingReader,
            FeatureLevel features,
            InstantSource clock,
            LongSupplier sendCount,
            ScheduledTaskThread timer) {
        this.proposer = proposer;
        this.leadership = leadership;
        this.pendingTable = pendingTable;
        this.pendingReader = pendingReader;
        this.features = features;
        this.clock = clock;
        this.pacer = new DelayedDeliveryPacer(sendCount);
        this.timer = timer;
        pendingTable.onScheduled(earliest -> execute(() -> onStored(earliest)));
        leadership.onChange(() -> execute(this::scan));
        execute(this::scan);
    }

    /**
     * Triggers a scan for due messages without waiting for the timer. Thread-safe.
     *
     * @return whether all messages that were due at the given time are in their queues
     */
    public boolean deliverDue(Instant time) {
        execute(this::scan);
        return pendingTable.nextDueTime(0).orElse(Long.MAX_VALUE) > time.toEpochMilli();
    }

    private void execute(Runnable task) {
        timer.execute(() -> runSafely(task));
    }

    private void runSafely(Runnable task) {
        try {
            task.run();
        } catch (StoreClosedException e) {
            log.debug("delayed message lookup ended by shutdown");
        } catch (RuntimeException e) {
            log.error("delayed messages cannot be looked up now, trying again", e);
            wakeAt(clock.millis() + RESCAN_MILLIS);
        }
    }

    private void onStored(long earliestMillis) {
        rewindScanTo(new DueTicket(earliestMillis, 0));
        if (leading) {
            wakeAt(earliestMillis);
        }
    }

    private void rewindScanTo(DueTicket earlier) {
        if (earlier.compareTo(scanStart) < 0) {
            scanStart = earlier;
        }
    }

    private void scan() {
        boolean leads = leadership.view().isLeader();
        if (leads != leading) {
            leading = leads;
            // A snapshot may have added delayed messages without notifying this scheduler.
            scanStart = INITIAL_SCAN_POSITION;
        }
        if (!leading) {
            return;
        }
        long nowMillis = clock.millis();
        long freeBytes = pacer.freeBytes(nowMillis);
        if (freeBytes == 0) {
            if (pacer.pauseMillis(nowMillis) > 0) {
                wakeAt(nowMillis + pacer.pauseMillis(nowMillis));
            }
            return;
        }
        long dueMax = messagesThatFit(freeBytes);
        List<DueTicket> due = new ArrayList<>();
        List<DueTicket> left = new ArrayList<>(1);
        pendingTable.scan(scanStart, nowMillis + 1, next -> {
            if (due.size() == dueMax) {
                left.add(next);
            } else if (!inFlight.contains(next)) {
                due.add(next);
            }
            return left.isEmpty();
        });
        enqueueDue(due, freeBytes, nowMillis).ifPresent(next -> left.add(0, next));
        if (left.isEmpty()) {
            scanStart = new DueTicket(nowMillis + 1, 0);
            OptionalLong next = pendingTable.nextDueTime(nowMillis + 1);
            wakeAt(Math.min(next.orElse(Long.MAX_VALUE), nowMillis + RESCAN_MILLIS));
            scheduleRetryOfUnreadableMessages();
        } else {
            scanStart = left.get(0);
            lastProposalRejected = false;
            execute(this::continueScan);
        }
    }

    private void continueScan() {
        if (!lastProposalRejected) {
            scan();
        }
    }

    /** Estimates how many due messages fit, so that a scan does not visit many more than can be enqueued now. */
    private long messagesThatFit(long freeBytes) {
        PendingMessageTable.Totals totals = pendingTable.totals();
        long averageBytes = Math.max(0, totals.bytes()) / Math.max(1, totals.messages());
        return Math.max(
                SCAN_MESSAGES_MIN,
                Math.min(SCAN_MESSAGES_MAX, freeBytes / DelayedDeliveryPacer.costBytes(1, averageBytes)));
    }

    /** Proposes to enqueue about {@code freeBytes} of due messages. Returns the first that did not fit. */
    private Optional<DueTicket> enqueueDue(List<DueTicket> due, long freeBytes, long nowMillis) {
        PendingEnqueueBatcher releases = new PendingEnqueueBatcher(nowMillis, this::propose);
        List<DueTicket> expired = new ArrayList<>();
        PendingMessageBodyReader reads = new PendingMessageBodyReader(pendingReader);
        Optional<DueTicket> left = Optional.empty();
        LongFunction<Optional<PendingMessage>> finder = pendingTable.cachingMessageLookup();
        long takenBytes = 0;
        for (DueTicket next : due) {
            if (takenBytes >= freeBytes) {
                left = Optional.of(next);
                break;
            }
            Optional<PendingMessage> found;
            try {
                found = finder.apply(next.ticket()).flatMap(reads::withBody);
            } catch (StoreClosedException e) {
                throw e;
            } catch (RuntimeException e) {
                // Skip this message instead of throwing. The messages that this loop has already collected are marked
                // as in flight, and would never be delivered if the loop were aborted.
                if (firstUnreadableMessage.isEmpty()) {
                    log.warn("delayed messages are overdue, retrying reason={}", e.toString());
                }
                firstUnreadableMessage = firstUnreadableMessage
                        .filter(first -> first.compareTo(next) < 0)
                        .or(() -> Optional.of(next));
                continue;
            }
            if (found.isEmpty()) {
                continue; // The message was already enqueued after the scan found it.
            }
            PendingMessage message = found.get();
            inFlight.add(next);
            takenBytes += DelayedDeliveryPacer.costBytes(1, message.bytes().remaining());
            if (!message.isPending()) {
                if (features.isOn(Feature.ATOMIC_SEND)) {
                    expired.add(next);
                } else {
                    propose(message.cancelCommand(nowMillis), List.of(next), 0);
                }
                continue;
            }
            if (pendingTable.recalls().isRecalled(message, message.bytes())) {
                propose(message.cancelCommand(nowMillis), List.of(next), 0);
            } else {
                releases.add(message);
            }
        }
        releases.flush();
        expirePendingMessageOutcomes(expired, nowMillis);
        return left;
    }

    /** Schedules a retry of unreadable messages. Called only after a full scan, so as not to starve later ones. */
    private void scheduleRetryOfUnreadableMessages() {
        if (firstUnreadableMessage.isPresent() && !unreadableMessageRetryScheduled) {
            unreadableMessageRetryScheduled = true;
            var _ = timer.scheduleAfter(RESCAN_MILLIS, () -> runSafely(this::rewindScan));
        }
    }

    private void rewindScan() {
        firstUnreadableMessage.ifPresent(this::rewindScanTo);
        firstUnreadableMessage = Optional.empty();
        unreadableMessageRetryScheduled = false;
        scan();
    }

    private void expirePendingMessageOutcomes(List<DueTicket> expired, long nowMillis) {
        if (!expired.isEmpty()) {
            List<Long> tickets = expired.stream().map(DueTicket::ticket).toList();
            propose(new ExpirePendingOutcomes(nowMillis, tickets), List.copyOf(expired), 0);
        }
    }

    private void propose(ConditionalEnqueue release, List<PendingMessage> messages) {
        propose(
                release,
                messages.stream()
                        .map(message -> new DueTicket(message.dueMillis(), message.ticket()))
                        .toList(),
                messages.stream()
                        .mapToLong(message -> message.bytes().remaining())
                        .sum());
    }

    private void propose(Command command, List<DueTicket> about, long bytes) {
        pacer.onProposed(about.size(), bytes);
        proposer.propose(command, outcome -> execute(() -> onCompleted(about, bytes, outcome.isDone())));
    }

    private void onCompleted(List<DueTicket> about, long bytes, boolean done) {
        about.forEach(inFlight::remove);
        pacer.onCompleted(about.size(), bytes);
        if (done) {
            scan();
            return;
        }
        lastProposalRejected = true;
        about.forEach(this::rewindScanTo);
        wakeAt(clock.millis() + RETRY_MILLIS);
    }

    private void wakeAt(long millis) {
        if (wakeUpMillis <= millis) {
            return;
        }
        cancelWakeUp.run();
        wakeUpMillis = millis;
        cancelWakeUp = timer.scheduleAfter(
                Math.max(0, millis - clock.millis()),
                () -> runSafely(() -> {
                    wakeUpMillis = Long.MAX_VALUE;
                    scan();
                }));
    }

    @Override
    public void close() {
        timer.close();
    }
}
