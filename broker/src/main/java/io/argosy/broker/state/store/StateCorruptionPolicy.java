package io.argosy.broker.state.store;

import static java.time.Instant.EPOCH;

import java.time.InstantSource;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The policy for corrupt state store files. At startup, a corrupt directory is moved aside, and the state is rebuilt
 * from the log or a peer's snapshot. A running replica records the corruption for its next start, and stops. Corrupt
 * data is never served.
 *
 * @param canBeRebuilt whether the log or the peers have everything needed to rebuild the state; called on any thread
 * @param clock the source of the timestamp in the name of the moved directory
 * @param onCorruption stops the replica; called once, on the thread that detected the corruption
 */
public record StateCorruptionPolicy(
        BooleanSupplier canBeRebuilt, InstantSource clock, Consumer<StateStoreException> onCorruption) {

    /** The policy for a store without replicas: corruption is an error, and the directory is left in place. */
    public static final StateCorruptionPolicy FAIL = new StateCorruptionPolicy(() -> false, () -> EPOCH, e -> {});
}
