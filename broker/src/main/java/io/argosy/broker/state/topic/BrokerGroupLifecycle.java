package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Tracks the broker group's lifecycle stage: SERVING, LEAVING (being drained) or GONE (removed). It is part of
 * {@link TopicTable}, because the stage affects the routes of clients. The applier thread writes; any thread may read.
 * The last command that changed the stage is stored in {@link Family#META} under {@code stage}.
 *
 * <p>CONFIGURE commands switch between SERVING and LEAVING. GONE is final, and is reached only from LEAVING. The
 * command that sets GONE must directly follow the log index at which the group was found empty, so that no message can
 * be stored in between.
 */
public final class BrokerGroupLifecycle {
    private static final SetBrokerGroupStage INITIAL_STAGE = new SetBrokerGroupStage(0, BrokerGroupStage.SERVING, 0);

    /** Clients refresh routes every 30 s. The extra 5 s let other brokers, which also serve routes, catch up. */
    private static final long ROUTE_PROPAGATION_MILLIS = Duration.ofSeconds(35).toMillis();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile SetBrokerGroupStage lastChange = INITIAL_STAGE;

    // Whether the last stage change must still be persisted and announced. Applier thread only.
    private boolean changed;

    BrokerGroupLifecycle() {}

    public BrokerGroupStage current() {
        return lastChange.stage();
    }

    /** Returns when all clients' routes will show the broker group's current stage, in epoch milliseconds. */
    public long routePropagationEndMillis() {
        return lastChange.timestampMillis() + ROUTE_PROPAGATION_MILLIS;
    }

    /** Runs the action on the applier thread at each stage change, after {@link TopicCatalog#version} has risen. */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    void load(StateStore store) {
        SetBrokerGroupStage before = lastChange;
        lastChange = store.get(KeyRange.BROKER_GROUP_STAGE)
                .map(bytes -> SetBrokerGroupStage.decode(ByteBuffer.wrap(bytes)))
                .orElse(INITIAL_STAGE);
        changed = !lastChange.equals(before);
    }

    /** Moves to the command's stage if that transition is allowed, and returns whether the stage changed. */
    boolean changeStage(SetBrokerGroupStage command, long logIndex) {
        boolean mayGo = current() == BrokerGroupStage.LEAVING && logIndex == command.verifiedEmptyAtLogIndex() + 1;
        if (current() == BrokerGroupStage.GONE
                || current() == command.stage()
                || (command.stage() == BrokerGroupStage.GONE && !mayGo)) {
            return false;
        }
        lastChange = command;
        changed = true;
        return true;
    }

    void writeChanges(StateStore.Batch batch) {
        if (changed) {
            batch.put(KeyRange.BROKER_GROUP_STAGE, lastChange.encode().array());
        }
    }

    void publishChanges() {
        if (changed) {
            changed = false;
            listeners.forEach(Runnable::run);
        }
    }
}
