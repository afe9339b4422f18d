package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceTopic;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Seals and unseals the topics of a cut-over. These are the only writes to RocketMQ. */
record SourceSeal(Migration migration, CutOverRecord record) {

    /** RocketMQ's slaves copy the topics at least once a minute. */
    private static final Duration REPLICATION_TIME_MAX = Duration.ofSeconds(90);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Makes the masters reject all sends and pulls. */
    void seal() {
        update((broker, saved) -> broker.updateTopic(saved.sealed()));
    }

    /** Restores the saved settings on the masters. A broker that fails does not keep the others sealed. */
    void unseal() {
        update(SourceSeal::restore);
    }

    /** A user whose seal was denied may not unseal either, and need not. */
    private static void restore(SourceBroker broker, SourceTopic saved) {
        try {
            broker.updateTopic(saved);
        } catch (SourceException e) {
            if (e.reason() != SourceException.Reason.PERMISSION
                    || !broker.replicasWithout(List.of(saved)).isEmpty()) {
                throw e;
            }
        }
    }

    private void update(BiConsumer<SourceBroker, SourceTopic> change) {
        Optional<CommandFailure> failure = Workers.map(
                        record.savedSettings().keySet(),
                        name -> CopyRound.failureOf(() ->
                                record.settingsOf(name).forEach(topic -> change.accept(migration.broker(name), topic))))
                .stream()
                .flatMap(Optional::stream)
                .findFirst();
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    /** Waits until a change of master cannot undo the seal. Returns false at once if the condition ends. */
    boolean awaitSealedReplicas(BooleanSupplier mayWait) {
        return awaitReplicas(SourceTopic::sealed, mayWait);
    }

    /** Unseals the topics, and waits until a change of master cannot undo that. */
    void unsealAllReplicas() {
        for (int attempt = 0; attempt < CutOver.ATTEMPTS_MAX; attempt++) {
            unseal();
            Map<String, Long> epochs = masterEpochs();
            if (awaitReplicas(settings -> settings, () -> masterEpochs().equals(epochs))) {
                return;
            }
        }
        throw CommandFailure.unreachable("RocketMQ's masters keep changing");
    }

    Map<String, Long> masterEpochs() {
        Map<String, Long> epochs = new HashMap<>();
        record.savedSettings()
                .keySet()
                .forEach(name -> epochs.put(name, migration.broker(name).masterEpoch()));
        return epochs;
    }

    private boolean awaitReplicas(Function<SourceTopic, SourceTopic> change, BooleanSupplier mayWait) {
        long endNanos = System.nanoTime() + REPLICATION_TIME_MAX.toNanos();
        for (String name : record.savedSettings().keySet()) {
            List<SourceTopic> wanted =
                    record.settingsOf(name).stream().map(change).toList();
            List<String> lagging = migration.broker(name).replicasWithout(wanted);
            while (!lagging.isEmpty()) {
                if (!mayWait.getAsBoolean()) {
                    return false;
                }
                if (System.nanoTime() - endNanos >= 0) {
                    throw CommandFailure.unreachable("the replicas " + String.join(", ", lagging) + " of broker " + name
                            + " do not show the new settings of the topics; repair them, or stop them");
                }
                Workers.pause(POLL_INTERVAL);
                lagging = migration.broker(name).replicasWithout(wanted);
            }
        }
        return mayWait.getAsBoolean();
    }
}
