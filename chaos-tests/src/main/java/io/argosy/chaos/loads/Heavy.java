package io.argosy.chaos.loads;

/** The stress workloads, named as on the command line. */
enum Heavy {
    redrive,
    orphans,
    ordered,
    filters,
    questions,
    timers,
    subscriptions,
    held;

    Load load() {
        return switch (this) {
            case redrive -> new Redrive();
            case orphans -> new Orphans();
            case ordered -> new OneBusyGroup();
            case filters -> new TwoFilters();
            case questions -> new Questions();
            case timers -> new Timers();
            case subscriptions -> new ManySubscriptions();
            case held -> new HeldMessages();
        };
    }
}
