package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.CutOverRecord.Snapshot;
import io.argosy.cli.migrate.PendingDestinations.Destination;
import io.argosy.cli.migrate.QueueCopy.Origin;
import io.argosy.cli.migrate.source.PendingItem;
import io.argosy.cli.migrate.source.PendingMessages;
import io.argosy.cli.migrate.source.QueueRead;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.proto.v1.ImportMessagesResponse;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Checks that Argosy will accept the pending messages of a cut-over, which are imported only after its point of no return. It changes
 * nothing.
 */
final class PendingCheck {

    private final Migration migration;
    private final List<QueueCopy> queues;
    private final PendingRooms rooms;

    /** By broker, the positions up to which the messages are checked. */
    private Map<String, Snapshot> checked = Map.of();

    PendingCheck(Migration migration, List<TopicCopy> copies) {
        this.migration = migration;
        this.queues = TopicCopy.queuesOf(copies);
        this.rooms = new PendingRooms(migration, queues);
    }

    /**
     * Fails at a message that does not fit, or that is unreadable or invalid and may not be skipped. The first call reads all messages up
     * to the record's snapshots. The consumers are stopped, so a later call reads only the delayed messages that were sent since.
     */
    void requireImportable(CutOverRecord record) {
        Workers.forEach(record.snapshots().keySet(), broker -> {
            var destinations = new PendingDestinations(record, queues, broker);
            PendingMessages.Scan scan = scanUnchecked(record, broker);
            rooms.add(destinations, scan.items());
            if (!migration.skips().isEnabled()) {
                requireValid(broker, destinations, scan);
            }
        });
        rooms.require();
        checked = record.snapshots();
    }

    private PendingMessages.Scan scanUnchecked(CutOverRecord record, String broker) {
        BiConsumer<SourceQueue, QueueRead.Gap> onGap = (queue, gap) -> {
            // Retention can delete a record during the scan, and RocketMQ then does not deliver it either.
            if (!migration.skips().isEnabled() && gap.kind() != QueueRead.Gap.Kind.DELETED) {
                throw SkipPolicy.failureAt(new Origin(broker, queue), gap.offset(), gap.detail());
            }
        };
        PendingMessages pending = migration.pendingOf(record, broker);
        Snapshot earlier = checked.get(broker);
        if (earlier != null) {
            return pending.scanSentSince(earlier.checkpoint(), onGap);
        }
        Snapshot snapshot = Objects.requireNonNull(record.snapshots().get(broker));
        return pending.scan(snapshot.checkpoint(), snapshot.endsByQueue(), onGap);
    }

    private void requireValid(String broker, PendingDestinations destinations, PendingMessages.Scan scan) {
        var loader = new PendingLoader(scan);
        Map<Destination, List<PendingItem>> byDestination =
                scan.items().stream().collect(Collectors.groupingBy(destinations::destinationOf));
        Workers.forEach(
                byDestination.values(),
                all -> loader.forEachBatch(all, (items, batch) -> requireValid(broker, destinations, items, batch)));
    }

    /** @param items those of one destination */
    private void requireValid(
            String broker, PendingDestinations destinations, List<PendingItem> items, List<SourceMessage> batch) {
        for (int i = 0; i < batch.size(); i++) {
            if (batch.get(i).record().isEmpty()) {
                throw failureAt(broker, items.get(i), batch.get(i).problem());
            }
        }
        Destination destination = destinations.destinationOf(items.getFirst());
        ImportMessagesResponse response = migration
                .target()
                .validatePending(destination.brokerGroup(), destination.topic(), destinations.requestFor(items, batch));
        if (response.hasInvalidIndex()) {
            int index = response.getInvalidIndex();
            String id = batch.get(index).record().orElseThrow().id();
            throw failureAt(
                    broker,
                    items.get(index),
                    "Argosy rejects its message " + id + " for topic " + destination.topic() + ": "
                            + response.getInvalidReason());
        }
    }

    private static CommandFailure failureAt(String broker, PendingItem item, String reason) {
        return SkipPolicy.failureAt(new Origin(broker, item.storedIn()), item.storedOffset(), reason);
    }
}
