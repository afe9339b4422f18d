package io.argosy.chaos.loads;

/** The stress workloads, named as on the command line. */
enum StressWorkloadType {
    redrive,
    orphans,
    ordered,
    filters,
    questions,
    timers,
    subscriptions,
    priority,
    expiry,
    held;

    StressWorkload createWorkload() {
        return switch (this) {
            case redrive -> new DeadLetterRedriveWorkload();
            case orphans -> new OrphanedTransactionsWorkload();
            case ordered -> new BlockedMessageGroupWorkload();
            case filters -> new FilterConflictWorkload();
            case questions -> new TransactionChecksWorkload();
            case timers -> new DelayedMessageSearchWorkload();
            case subscriptions -> new ManySubscriptionsWorkload();
            case priority -> new PriorityWorkload();
            case expiry -> new ExpiryWorkload();
            case held -> new UnackedMessagesWorkload();
        };
    }
}
