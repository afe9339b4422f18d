package io.argosy.chaos.run;

/**
 * A fault that is injected into a running cluster and then healed.
 *
 * @param name the name shown in the progress output and the report
 * @param action injects the fault and returns after healing it; throws {@link IneffectiveFaultException} if the fault had no effect
 */
record ChaosFault(String name, Kind kind, Action action) {

    /** The fault categories that the reports count. */
    enum Kind {
        KILL,
        POWER,
        PAUSE,
        NETWORK,
        DISK,
        DAMAGE,
        CLOCK,
        MEMBERS,
        TRANSFER,
        VERSION,
        CLIENT,
        TOPIC,
        BEYOND;

        /** Returns whether such a fault can end a running client's connection without an election. */
        boolean mayEndConnections() {
            return switch (this) {
                case KILL, POWER, NETWORK, DISK, DAMAGE, MEMBERS, VERSION, BEYOND -> true;
                case PAUSE, CLOCK, TRANSFER, CLIENT, TOPIC -> false;
            };
        }
    }

    interface Action {
        void run(FaultInjectionContext context);
    }
}
