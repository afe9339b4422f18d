package io.argosy.broker.simulation.operators;

import java.io.IOException;
import java.util.Optional;

/**
 * The connection from one site to all stores. A blocking command is interleaved with other events by running those
 * between two of its transmissions. A write has two transmissions, so its response can be lost.
 */
final class StoreNetwork {
    boolean down;

    private Optional<Runnable> pendingInterruptAction = Optional.empty();
    private int journalWritesUntilInterrupt;
    private int transmissionsUntilInterrupt;

    /** Runs the action once, after a number of transmissions of journal writes and then a number of any kind. */
    void interruptAfter(int journalTransmissions, int transmissions, Runnable action) {
        journalWritesUntilInterrupt = journalTransmissions;
        transmissionsUntilInterrupt = transmissions;
        pendingInterruptAction = Optional.of(action);
    }

    void cancelInterruption() {
        pendingInterruptAction = Optional.empty();
    }

    void transmit(boolean journalWrite) throws IOException {
        if (journalWritesUntilInterrupt > 0) {
            journalWritesUntilInterrupt -= journalWrite ? 1 : 0;
        } else if (pendingInterruptAction.isPresent() && transmissionsUntilInterrupt-- == 0) {
            Runnable action = pendingInterruptAction.get();
            cancelInterruption();
            action.run();
        }
        if (down) {
            throw new IOException("the store is unreachable");
        }
    }
}
