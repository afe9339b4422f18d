package io.argosy.broker.state.restore;

import io.argosy.broker.state.backup.BackupState.TimelineFork;
import io.argosy.broker.state.backup.BackupTable;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.pending.TicketNumbering;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Set;

/**
 * Applies the RESTORED command, which ends a restore from a backup or a forced recovery. It invalidates the receipt handles and the IDs
 * (tickets) of delayed and transactional messages that refer to the discarded history. It also suspends time-based
 * retention, renews the consumer groups' stored filters, and continues or turns off the backup. From feature level
 * 21 on, it adds one of the {@link RestorePoints} and removes the members of Kafka consumer groups. The applier thread
 * writes; any thread may read.
 *
 * <p>The state is stored in {@link Family#META} under {@code restores}. It starts with the time at which retention
 * resumes, in epoch milliseconds (8 bytes). Each restore adds its last restored index (8 bytes) and its ticket shift (8
 * bytes).
 */
public final class RestoreApplier implements CommandApplier {

    /** How long time-based retention is suspended after a restore, except after a hand-over. All replicas must use the same value. */
    public static final Duration EXPIRY_SUSPENSION = Duration.ofHours(24);

    private final TopicTable topics;
    private final ConsumerGroupTable groupTable;
    private final BackupTable backup;
    private final ProducerTransactionTable transactions;
    private final RestorePoints points;
    private final FeatureLevel features;
    private volatile TicketNumbering tickets = TicketNumbering.UNCHANGED;
    private volatile long expiryResumesMillis;
    private boolean changed;

    public RestoreApplier(
            StateStore store,
            TopicTable topics,
            ConsumerGroupTable groupTable,
            BackupTable backup,
            QueueIndex queues,
            ProducerTransactionTable transactions,
            FeatureLevel features) {
        this.points = new RestorePoints(queues, features);
        this.topics = topics;
        this.groupTable = groupTable;
        this.transactions = transactions;
        this.backup = backup;
        this.features = features;
        reload(store);
    }

    @Override
    public void reload(StateStore store) {
        ByteBuffer stored = ByteBuffer.wrap(store.get(KeyRange.RESTORE_STATE).orElseGet(() -> new byte[8]));
        expiryResumesMillis = stored.getLong();
        TicketNumbering loaded = TicketNumbering.UNCHANGED;
        while (stored.hasRemaining()) {
            loaded = loaded.withSkip(new TicketNumbering.Skip(stored.getLong(), stored.getLong()));
        }
        tickets = loaded;
        points.load(store);
        changed = false;
    }

    public RestorePoints points() {
        return points;
    }

    public TicketNumbering tickets() {
        return tickets;
    }

    /** Returns the time of the last restore or forced recovery that may have lost entries; 0 if there was none. */
    public long lossMillis() {
        return Math.max(0, expiryResumesMillis - EXPIRY_SUSPENSION.toMillis());
    }

    /** Returns whether messages and soft-deleted resources are exempt from expiry, as shortly after a restore. */
    public boolean suspendsExpiry(long millis) {
        return millis < expiryResumesMillis;
    }

    /** Adds the point at which a replacement began to use the offsets of its predecessor. A restored one has a point already. */
    public void onReplacement(long logIndex, long entryTimeMillis, long term) {
        if (features.isOn(Feature.REPLACEMENT_POINTS) && points.isEmpty()) {
            points.add(new RestorePoints.Point(logIndex, entryTimeMillis, Math.toIntExact(term), true));
            changed = true;
        }
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.RESTORED);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        MarkRestored command = MarkRestored.decode(payload);
        long lastRestoredIndex = entry.index() - 1;
        // Invalidate all receipt handles (tokens for acknowledging a delivery) that were issued before the restore.
        // Each handle contains a number whose upper 32 bits are the Raft term in which it was issued. This entry's term
        // is higher than all those terms.
        groupTable.invalidateReceiptHandles(entry.term() << 32, entryTimeMillis);
        groupTable.markAllFiltersUsed(entryTimeMillis);
        tickets = tickets.withSkip(new TicketNumbering.Skip(lastRestoredIndex, command.pendingMessageTicketShift()));
        if (!command.lossless() || !features.isOn(Feature.STORAGE_LIMIT)) {
            expiryResumesMillis = entryTimeMillis + EXPIRY_SUSPENSION.toMillis();
        }
        if (points.isEnabled()) {
            points.add(new RestorePoints.Point(entry.index(), entryTimeMillis, Math.toIntExact(entry.term()), false));
            groupTable.removeKafkaMembers();
            if (!command.lossless()) {
                transactions.abortAndForgetAll(entry.index(), entryTimeMillis);
            }
        }
        // After a forced recovery, the leader begins a new timeline because the recovery epoch has changed.
        if (!command.forcedRecovery()) {
            backup.onRestored(
                    command.continuedTimeline().map(timeline -> new TimelineFork(timeline, lastRestoredIndex, true)),
                    entryTimeMillis);
            if (command.continuedTimeline().isEmpty()) {
                topics.forgetOtherHosts();
            }
        }
        changed = true;
        return NO_RESULT;
    }

    /** The steps of transactions read the rows that a restore has changed from the store. */
    @Override
    public boolean endsBatch() {
        return transactions.endsBatch();
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        if (changed) {
            changed = false;
            ByteBuffer value =
                    ByteBuffer.allocate(8 + 16 * tickets.skips().size()).putLong(expiryResumesMillis);
            tickets.skips().forEach(skip -> value.putLong(skip.afterIndex()).putLong(skip.skippedIndexCount()));
            batch.put(KeyRange.RESTORE_STATE, value.array());
            points.writeTo(batch);
        }
    }
}
