package io.argosy.broker.simulation.operators;

import java.io.IOException;
import java.util.Optional;

/**
 * The connection from one site to all stores. A blocking command is interleaved with other events by running those
 * between two of its transmissions. A write has two transmissions, so its response can be lost.
 */
final class StoreNetwork {
    boolean down;

    private Optional<Runnable> interruption = Optional.empty();
    private int journalTransmissionsLeft;
    private int transmissionsLeft;

    /** Runs the action once, after a number of transmissions of journal writes and then a number of any kind. */
    void interruptAfter(int journalTransmissions, int transmissions, Runnable action) {
        journalTransmissionsLeft = journalTransmissions;
        transmissionsLeft = transmissions;
        interruption = Optional.of(action);
    }

    void cancelInterruption() {
        interruption = Optional.empty();
    }

    void transmit(boolean journalWrite) throws IOException {
        if (journalTransmissionsLeft > 0) {
            journalTransmissionsLeft -= journalWrite ? 1 : 0;
        } else if (interruption.isPresent() && transmissionsLeft-- == 0) {
            Runnable action = interruption.get();
            cancelInterruption();
            action.run();
        }
        if (down) {
            throw new IOException("the store is unreachable");
        }
    }
}
