package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.ConfigureBrokerGroup;
import io.argosy.broker.state.command.Stage;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Whether the broker group serves, is leaving or is gone. A part of {@link TopicTable}, because routes change with it.
 * Changed on the applier thread, read by all. In {@link Family#META} under {@code stage}: the command that changed it
 * last.
 */
public final class GroupStage {
    private static final byte[] KEY = "stage".getBytes(StandardCharsets.US_ASCII);
    private static final ConfigureBrokerGroup FIRST = new ConfigureBrokerGroup(0, Stage.SERVING, 0);

    /** Clients ask for routes every 30 s, and brokers of other groups hear of a change a few seconds later. */
    private static final long ROUTES_MILLIS = Duration.ofSeconds(35).toMillis();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile ConfigureBrokerGroup last = FIRST;

    // Applier thread only.
    private boolean changed;

    GroupStage() {}

    public Stage now() {
        return last.stage();
    }

    /** From when on the routes of clients tell the stage, since 1970. */
    public long knownMillis() {
        return last.timestampMillis() + ROUTES_MILLIS;
    }

    /** Runs the action after each change, on the applier thread, when {@link Topics#version} has risen. */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    void load(StateStore store) {
        ConfigureBrokerGroup before = last;
        last = store.get(Family.META, KEY)
                .map(bytes -> ConfigureBrokerGroup.decode(ByteBuffer.wrap(bytes)))
                .orElse(FIRST);
        changed = !last.equals(before);
    }

    /** @return whether the stage is another one now */
    boolean change(ConfigureBrokerGroup command, long logIndex) {
        boolean mayGo = now() == Stage.LEAVING && logIndex == command.emptyAtIndex() + 1;
        if (now() == Stage.GONE || now() == command.stage() || (command.stage() == Stage.GONE && !mayGo)) {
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
