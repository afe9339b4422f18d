package io.argosy.broker.simulation.operators;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The messages that one broker group has acknowledged or was restored with, and whether it may acknowledge more. */
final class History {
    /** @param millis when the message was sent, or the time of its site if most of the clocks there are ahead */
    record Message(int id, long index, long offset, long millis) {}

    final List<Message> messages = new ArrayList<>();

    /** The last log entry that retention has deleted. */
    long trimIndex;

    /** When the take-over of this broker group began, or 0 if it did not take over. */
    long takeOverMillis;

    /** The broker group whose backup this one was restored from. */
    Optional<History> restoredFrom = Optional.empty();

    boolean hasDetectedBackupSeal;

    /** Whether another broker group was promoted with a hand-over mark of this one. */
    boolean handedOver;

    void onAcknowledged(Message message) {
        Rule.ONE_PRIMARY.require(!hasDetectedBackupSeal, () -> "acknowledged after the seal was read: " + message);
        Rule.ONE_PRIMARY.require(!handedOver, () -> "acknowledged after a planned hand-over: " + message);
        messages.add(message);
    }
}
