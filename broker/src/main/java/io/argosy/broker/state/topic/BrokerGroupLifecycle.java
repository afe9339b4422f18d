package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Tracks whether the broker group is serving, leaving (being drained) or gone (removed). It is part of
 * {@link TopicTable}, because the stage affects routes. The applier thread writes; any thread may read. The last
 * effective command is stored in {@link Family#META} under {@code stage}.
 *
 * <p>CONFIGURE commands switch between SERVING and LEAVING. GONE is final, and is reached only from LEAVING. Its
 * command must directly follow the log index at which the group was found empty, so that no message can be stored in
 * between.
 */
public final class BrokerGroupLifecycle {
    private static final byte[] KEY = "stage".getBytes(StandardCharsets.US_ASCII);
    private static final SetBrokerGroupStage FIRST = new SetBrokerGroupStage(0, BrokerGroupStage.SERVING, 0);

    /**
     * The time for a stage change to reach all clients. They refresh routes every 30 s, and other broker groups learn
     * of a change a few seconds late.
     */
    private static final long ROUTES_MILLIS = Duration.ofSeconds(35).toMillis();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile SetBrokerGroupStage last = FIRST;

    // Applier thread only.
    private boolean changed;

    BrokerGroupLifecycle() {}

    public BrokerGroupStage current() {
        return last.stage();
    }

    /** Returns the time, in epoch milliseconds, by which the routes of all clients reflect the current stage. */
    public long propagatedMillis() {
        return last.timestampMillis() + ROUTES_MILLIS;
    }

    /**
     * Registers an action that runs on the applier thread after each stage change, once {@link TopicCatalog#version} has
     * increased.
     */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    void load(StateStore store) {
        SetBrokerGroupStage before = last;
        last = store.get(Family.META, KEY)
                .map(bytes -> SetBrokerGroupStage.decode(ByteBuffer.wrap(bytes)))
                .orElse(FIRST);
        changed = !last.equals(before);
    }

    /** Applies the command if its transition is allowed, and returns whether the stage changed. */
    boolean change(SetBrokerGroupStage command, long logIndex) {
        boolean mayGo = current() == BrokerGroupStage.LEAVING && logIndex == command.emptyAtIndex() + 1;
        if (current() == BrokerGroupStage.GONE
                || current() == command.stage()
                || (command.stage() == BrokerGroupStage.GONE && !mayGo)) {
            return false;
        }
        last = command;
        changed = true;
        return true;
    }

    void index(StateStore.Batch batch) {
        if (changed) {
            batch.put(Family.META, KEY, last.encode().array());
        }
    }

    void visible() {
        if (changed) {
            changed = false;
            listeners.forEach(Runnable::run);
        }
    }
}
