package io.argosy.cli.migrate;

import io.argosy.cli.migrate.PendingDestinations.Destination;
import io.argosy.cli.migrate.source.PendingItem;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The space that pending messages need in each broker group. Thread-safe. */
final class PendingRooms {

    private final Migration migration;
    private final Map<String, PendingRoom> byBrokerGroup = new TreeMap<>();

    /** @param queues the copies whose broker groups are checked even if they get no pending message */
    PendingRooms(Migration migration, List<QueueCopy> queues) {
        this.migration = migration;
        queues.forEach(queue -> roomOf(queue.part().brokerGroup()));
    }

    synchronized void add(PendingDestinations destinations, List<PendingItem> items) {
        long nowMillis = migration.clock().millis();
        for (PendingItem item : items) {
            Destination destination = destinations.destinationOf(item);
            PendingRoom room = roomOf(destination.brokerGroup());
            if (item.dueMillis() > nowMillis && !destination.isDeadLetterQueue()) {
                room.addDelayed(item.sizeBytes());
            } else {
                room.addDue(destination.topic(), item.sizeBytes());
            }
        }
    }

    /** Fails unless the added messages fit. It changes nothing. */
    synchronized void require() {
        byBrokerGroup.values().forEach(PendingRoom::require);
    }

    private PendingRoom roomOf(String brokerGroup) {
        return byBrokerGroup.computeIfAbsent(brokerGroup, name -> new PendingRoom(migration, name));
    }
}
