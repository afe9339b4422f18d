package io.argosy.broker.state.settings;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReplaceSettings;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.Entry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** This broker group's latest copy of the cluster-wide settings. The applier thread writes; any thread may read. */
public final class SharedSettings implements CommandApplier {

    /** The result of applying a REPLACE_SETTINGS command. */
    public enum Outcome {
        TAKEN,
        /** The broker group has newer settings, or the change was based on another version. */
        OUTDATED
    }

    private static final byte[] KEY = "settings".getBytes(StandardCharsets.US_ASCII);

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile Optional<ReplaceSettings> current = Optional.empty();
    private boolean changed;
    private boolean untold;

    /** Loads the persisted state from the store. */
    public SharedSettings(StateStore store) {
        reload(store);
    }

    @Override
    public void reload(StateStore store) {
        current = store.get(Family.META, KEY).map(bytes -> ReplaceSettings.decode(ByteBuffer.wrap(bytes)));
        changed = false;
        tell();
    }

    /** Returns the current cluster-wide settings; empty if none were ever set. */
    public Optional<ReplaceSettings> current() {
        return current;
    }

    /** Registers an action that runs on the applier thread after each change. */
    public void onChange(Runnable action) {
        listeners.add(action);
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.REPLACE_SETTINGS);
    }

    @Override
    public Object sequence(Entry entry, ByteBuffer payload, long entryTimeMillis) {
        ReplaceSettings next = ReplaceSettings.decode(payload);
        long known = current.map(settings -> settings.version().version()).orElse(0L);
        if ((next.changed() != ReplaceSettings.COPY && next.changed() != known)
                || (current.isPresent()
                        && !next.version().isNewerThan(current.get().version()))) {
            return Outcome.OUTDATED;
        }
        current = Optional.of(next);
        changed = true;
        return Outcome.TAKEN;
    }

    @Override
    public void index(StateStore.Batch batch) {
        if (changed) {
            changed = false;
            untold = true;
            current.ifPresent(
                    settings -> batch.put(Family.META, KEY, settings.encode().array()));
        }
    }

    @Override
    public void visible() {
        if (untold) {
            untold = false;
            tell();
        }
    }

    private void tell() {
        listeners.forEach(Runnable::run);
    }
}
