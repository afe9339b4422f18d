package io.argosy.broker.state.settings;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** This broker group's latest copy of the cluster-wide settings. The applier thread writes; any thread may read. */
public final class ClusterSettingsApplier implements CommandApplier {

    /** The result of applying a REPLACE_SETTINGS command. */
    public enum Outcome {
        TAKEN,
        /**
         * The command was ignored, because this broker group already has newer settings, or because the command was
         * based on a version other than the current one.
         */
        OUTDATED
    }

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile Optional<ReplaceClusterSettings> current = Optional.empty();
    private boolean changed;
    private boolean notificationPending;

    public ClusterSettingsApplier(StateStore store) {
        reload(store);
    }

    @Override
    public void reload(StateStore store) {
        current = store.get(KeyRange.CLUSTER_SETTINGS)
                .map(bytes -> ReplaceClusterSettings.decode(ByteBuffer.wrap(bytes)));
        changed = false;
        notifyListeners();
    }

    /** Returns the current cluster-wide settings; empty if none were ever set. */
    public Optional<ReplaceClusterSettings> current() {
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
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        ReplaceClusterSettings next = ReplaceClusterSettings.decode(payload);
        long known = current.map(settings -> settings.version().version()).orElse(0L);
        if ((next.baseVersion() != ReplaceClusterSettings.NO_BASE_VERSION && next.baseVersion() != known)
                || (current.isPresent()
                        && !next.version().isNewerThan(current.get().version()))) {
            return Outcome.OUTDATED;
        }
        current = Optional.of(next);
        changed = true;
        return Outcome.TAKEN;
    }

    /** A revoked permission must take effect before a reader sees a later message, however a follower batches its entries. */
    @Override
    public boolean endsBatch() {
        return changed;
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        if (changed) {
            changed = false;
            notificationPending = true;
            current.ifPresent(settings ->
                    batch.put(KeyRange.CLUSTER_SETTINGS, settings.encode().array()));
        }
    }

    @Override
    public void publishChanges() {
        if (notificationPending) {
            notificationPending = false;
            notifyListeners();
        }
    }

    private void notifyListeners() {
        listeners.forEach(Runnable::run);
    }
}
