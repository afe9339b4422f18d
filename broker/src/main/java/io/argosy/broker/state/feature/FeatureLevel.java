package io.argosy.broker.state.feature;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RaiseLevel;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.Layout;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.Entry;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;

/** The level in force, as applied on this replica. Changed on the applier thread, read by all. */
public final class FeatureLevel implements CommandApplier {

    private volatile int inForce;
    private int stored;

    /** Loads what the store holds. */
    public FeatureLevel(StateStore store) {
        reload(store);
    }

    @Override
    public void reload(StateStore store) {
        stored = store.get(Family.META, Layout.key())
                .map(value -> ByteBuffer.wrap(value).getInt())
                .orElse(Feature.LEVEL_FIRST);
        inForce = stored;
    }

    public int inForce() {
        return inForce;
    }

    /** Whether entries of this feature may be proposed. Once true, it stays so. */
    public boolean isOn(Feature feature) {
        return inForce >= feature.level();
    }

    /** Why the feature cannot be used yet and what to do about it; empty if it is on. */
    public Optional<String> lacks(Feature feature) {
        return isOn(feature)
                ? Optional.empty()
                : Optional.of(
                        "this needs feature level " + feature.level() + " (" + feature.label()
                                + "), and the group is at level " + inForce
                                + ": the level is raised automatically 10 minutes after the last replica is upgraded, or"
                                + " immediately with 'argosy raft features --raise', which also lists the replicas that block it");
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.RAISE_LEVEL);
    }

    /** In force for the entries that follow, as far as appliers ask: what they do never depends on the run. */
    @Override
    public Object sequence(Entry entry, ByteBuffer payload, long entryTimeMillis) {
        int level = RaiseLevel.decode(payload).level();
        if (level > Feature.LEVEL_KNOWN) {
            throw new IllegalStateException("the broker group is at feature level " + level
                    + ", but this version supports only level " + Feature.LEVEL_KNOWN + ": start a newer version");
        }
        inForce = Math.max(inForce, level);
        return NO_RESULT;
    }

    @Override
    public void index(StateStore.Batch batch) {
        if (inForce != stored) {
            stored = inForce;
            batch.put(
                    Family.META,
                    Layout.key(),
                    ByteBuffer.allocate(4).putInt(stored).array());
        }
    }
}
