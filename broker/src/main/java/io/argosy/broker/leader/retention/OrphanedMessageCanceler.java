package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable.DueTicket;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/**
 * Cancels the delayed messages of permanently deleted topics. They can never be delivered, but would use the
 * {@link PendingMessageBudget} until their delivery time.
 */
public final class OrphanedMessageCanceler {

    // The most that one check reads.
    private static final int MESSAGES_MAX = 2000;
    private static final long BYTES_MAX = 16 << 20;

    private static final DueTicket INITIAL_SCAN_CURSOR = new DueTicket(0, 0);

    private final ReplicatedState state;
    private final CommandProposer proposer;
    private final BooleanSupplier scanNeeded;
    private final InstantSource clock;
    private final AtomicInteger inFlight = new AtomicInteger();
    private DueTicket scanCursor = INITIAL_SCAN_CURSOR;

    /** @param scanNeeded whether this replica is the leader, and other topics may need the space */
    public OrphanedMessageCanceler(
            ReplicatedState state, CommandProposer proposer, BooleanSupplier scanNeeded, InstantSource clock) {
        this.state = state;
        this.proposer = proposer;
        this.scanNeeded = scanNeeded;
        this.clock = clock;
    }

    /**
     * Continues a pass over the delayed messages. The next pass retries cancellations that fail. Call it from one thread
     * that may block on the state store.
     */
    public void continueScan() {
        if (inFlight.get() > 0
                || !scanNeeded.getAsBoolean()
                || state.pending().totalsByTopic().keySet().stream().noneMatch(this::isPurged)) {
            return;
        }
        List<DueTicket> tickets = new ArrayList<>();
        state.pending().scan(scanCursor, Long.MAX_VALUE, due -> tickets.add(due) && tickets.size() < MESSAGES_MAX);
        scanCursor = INITIAL_SCAN_CURSOR;
        LongFunction<Optional<PendingMessage>> finder = state.pending().cachingMessageLookup();
        long bytes = 0;
        for (int i = 0; i < tickets.size() && bytes < BYTES_MAX; i++) {
            DueTicket due = tickets.get(i);
            scanCursor = new DueTicket(due.millis(), due.ticket() + 1);
            Optional<PendingMessage> found = finder.apply(due.ticket()).filter(PendingMessage::isPending);
            bytes += found.map(message ->
                            message.isPayloadInLog() ? 0 : message.bytes().remaining())
                    .orElse(0);
            if (found.isPresent() && isPurged(found.get().topicId())) {
                inFlight.incrementAndGet();
                proposer.propose(found.get().cancelCommand(clock.millis()), outcome -> inFlight.decrementAndGet());
            }
        }
    }

    private boolean isPurged(int topicId) {
        return state.topics().topicIncludingDeleted(topicId).isEmpty();
    }
}
