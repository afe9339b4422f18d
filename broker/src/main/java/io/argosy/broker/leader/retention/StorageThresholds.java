package io.argosy.broker.leader.retention;

/**
 * The fractions of the storage limit at which retention changes its behavior, in ascending order.
 *
 * @param earlyMove the usage from which messages are moved to history files before the space is needed
 * @param retained the size to which the retained messages are cut
 * @param reclaim the usage from which the space of deleted messages is reclaimed, and the retained messages that start a cut
 * @param undeletable the undeletable messages at which their topics reject sends
 * @param nearlyFull the usage from which little deleted data is tolerated, and a trim no longer waits for the backup
 * @param full the usage at which all sends are rejected. The rest is for acknowledgements, dead-letter messages and one job
 */
public record StorageThresholds(
        double earlyMove, double retained, double reclaim, double undeletable, double nearlyFull, double full) {
    public static final StorageThresholds THRESHOLDS = new StorageThresholds(0.5, 0.7, 0.75, 0.8, 0.85, 0.9);
}
