package io.argosy.broker.protocol.remoting;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Message;
import io.argosy.wire.name.Namespaces;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the producer groups of RocketMQ remoting clients that have open transactions. For each such transaction, the
 * broker must later ask a producer of that group whether to commit. By then, the replica that received the send may be
 * gone. This class therefore reads the replicated state and log instead of remembering sends.
 */
public final class OpenTransactionScanner {

    private static final Logger log = LoggerFactory.getLogger(OpenTransactionScanner.class);

    /** The pause between two scans for open transactions, as a multiple of the duration of the last scan. */
    private static final int PAUSE_TO_SCAN_TIME_RATIO = 20;

    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    /** The maximum number of rows that one scan reads. The next scan continues from there. */
    public static final int ROWS_PER_SCAN_MAX = 10_000;

    private static final PendingMessageTable.DueTicket SCAN_START = new PendingMessageTable.DueTicket(0, 0);

    private final long ageMillisMin;
    private final int rowsPerScanMax;
    private final PendingMessageTable pendingTable;
    private final PendingMessageReader pendingReader;
    private final TopicCatalog topics;
    private final Supplier<Namespaces> namespaces;
    private final Executor backgroundExecutor;
    private final InstantSource clock;
    private final LongSupplier nanoClock;

    private final AtomicBoolean scanning = new AtomicBoolean();
    private volatile long nextScanNanos;
    private volatile Map<String, Set<String>> openTransactions = Map.of();

    // The results so far, and the next position, of the current pass over all open transactions. A pass may take
    // several scans. Only the thread that has set `scanning` uses these two fields.
    private final Map<String, Set<String>> foundInCurrentScan = new HashMap<>();
    private PendingMessageTable.DueTicket scanCursor = SCAN_START;

    /**
     * Creates the scanner.
     *
     * @param backgroundExecutor the executor that runs the scans; it may reject a task
     * @param clock the clock for the age of transactions
     * @param nanoClock the monotonic clock for the pause between two scans
     * @param ageMillisMin the age at which a transaction gets its first status check
     * @param rowsPerScanMax the maximum number of state store rows per scan; normally {@link #ROWS_PER_SCAN_MAX}
     */
    public OpenTransactionScanner(
            PendingMessageTable pendingTable,
            PendingMessageReader pendingReader,
            TopicCatalog topics,
            Supplier<Namespaces> namespaces,
            Executor backgroundExecutor,
            InstantSource clock,
            LongSupplier nanoClock,
            long ageMillisMin,
            int rowsPerScanMax) {
        this.ageMillisMin = ageMillisMin;
        this.rowsPerScanMax = rowsPerScanMax;
        this.pendingTable = pendingTable;
        this.pendingReader = pendingReader;
        this.topics = topics;
        this.namespaces = namespaces;
        this.backgroundExecutor = backgroundExecutor;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.nextScanNanos = nanoClock.getAsLong();
    }

    /**
     * Returns the topics with transactions that are due for a status check, by {@link TransactionCheckTargets#groupOf producer group},
     * as of the last scan. Does not block.
     */
    public Map<String, Set<String>> openTransactions() {
        if (nanoClock.getAsLong() - nextScanNanos >= 0 && scanning.compareAndSet(false, true)) {
            try {
                backgroundExecutor.execute(this::scan);
            } catch (RejectedExecutionException busy) {
                scanning.set(false); // The next call tries again.
            }
        }
        return openTransactions;
    }

    private void scan() {
        long beginNanos = nanoClock.getAsLong();
        try {
            if (continueScan(clock.millis() - ageMillisMin + 1)) {
                openTransactions = Map.copyOf(foundInCurrentScan);
                foundInCurrentScan.clear();
                scanCursor = SCAN_START;
            } else {
                openTransactions = union(openTransactions, foundInCurrentScan);
            }
        } catch (StoreClosedException e) {
            log.debug("transaction lookup ended by shutdown");
        } catch (RuntimeException e) {
            log.warn("cannot look up open transactions of remoting producers, retrying", e);
        } finally {
            long nowNanos = nanoClock.getAsLong();
            nextScanNanos = nowNanos
                    + Math.min(
                            PAUSE_NANOS_MAX,
                            Math.max(PAUSE_NANOS_MIN, PAUSE_TO_SCAN_TIME_RATIO * (nowNanos - beginNanos)));
            scanning.set(false);
        }
    }

    /** Reads up to {@link #ROWS_PER_SCAN_MAX} rows, and returns whether all open transactions have now been visited. */
    private boolean continueScan(long toMillis) {
        int[] rows = {0};
        pendingTable.scanHalfMessages(scanCursor, toMillis, due -> {
            scanCursor = due;
            if (++rows[0] > rowsPerScanMax) {
                return false;
            }
            pendingTable
                    .find(due.ticket())
                    .filter(message -> message.state() == PendingMessage.State.HALF)
                    .ifPresent(half -> topics.topic(half.topicId())
                            .ifPresent(topic -> collectOpenTransaction(half, topic, foundInCurrentScan)));
            return true;
        });
        return rows[0] <= rowsPerScanMax;
    }

    private static Map<String, Set<String>> union(Map<String, Set<String>> first, Map<String, Set<String>> second) {
        Map<String, Set<String>> union = new HashMap<>();
        for (Map<String, Set<String>> map : List.of(first, second)) {
            map.forEach((group, names) ->
                    union.computeIfAbsent(group, absent -> new HashSet<>()).addAll(names));
        }
        return Map.copyOf(union);
    }

    private void collectOpenTransaction(PendingMessage half, TopicView topic, Map<String, Set<String>> found) {
        try {
            Optional<PendingMessage> whole = pendingReader.loadPayload(half).filter(PendingMessage::isPending);
            if (whole.isEmpty()) {
                return;
            }
            Message message = Message.parseFrom(whole.get().bytes());
            String group = TransactionCheckTargets.groupOf(namespaces.get(), topic.name(), message);
            if (!group.isEmpty()) {
                found.computeIfAbsent(group, first -> new HashSet<>()).add(topic.name());
            }
        } catch (PendingMessageReader.UnreadableException e) {
            log.debug("a half message is deferred to the next scan reason={}", e.getMessage());
        } catch (InvalidProtocolBufferException e) {
            log.error("a half message cannot be read topic={} ticket={}", topic.name(), half.ticket(), e);
        }
    }
}
