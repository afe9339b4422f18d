package io.argosy.broker.leader.core;

import io.argosy.broker.api.QueueName;
import io.argosy.broker.state.group.CommittedOffset;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Charges a user for the log entries that its requests other than sends cause (ADR 81). Thread-safe. */
@FunctionalInterface
public interface LogWriteMeter {

    LogWriteMeter NONE = (user, kind, bytes) -> {};

    /** The estimated size of a small log entry, without names and other texts. */
    int ENTRY_BYTES = 48;

    /** The estimated size of one offset or lease within an entry. */
    int CHANGE_BYTES = 16;

    /** A request waits only for earlier writes of its own kind, so that a large write of another kind cannot time it out. */
    enum Kind {
        /** Commits, lease changes, recalls, consumer metadata and the steps of Kafka transactions. */
        PROGRESS,
        /** The members and assignments of Kafka consumer groups, which delay joins. */
        GENERATIONS,
        /** Dead-letter messages and stored filters, which delay receives. */
        DELIVERY,
        /** Admin changes and their audit events. */
        ADMIN
    }

    /** Returns the estimated size of a small log entry with these texts. */
    static int entryBytes(String texts) {
        return ENTRY_BYTES + texts.getBytes(StandardCharsets.UTF_8).length;
    }

    void charge(String user, Kind kind, long bytes);

    /** Charges one step of a Kafka transaction, whose fields take about as much as a second small entry. */
    default void chargeTransactionStep(String user, String transactionalId) {
        charge(user, Kind.PROGRESS, ENTRY_BYTES + entryBytes(transactionalId));
    }

    /**
     * Charges the offsets of a commit that are not ordinary.
     *
     * @param endOffsets returns -1 for a queue that this broker group does not have
     */
    default void chargeCommit(
            String user, String group, Map<QueueName, CommittedOffset> offsets, ToLongFunction<QueueName> endOffsets) {}
}
