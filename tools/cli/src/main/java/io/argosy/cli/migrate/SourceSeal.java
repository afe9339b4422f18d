package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/** Seals and unseals the topics of a cut-over. These are the only writes to RocketMQ. */
record SourceSeal(Migration migration, CutOverRecord record) {

    /** RocketMQ's slaves copy the topics at least once a minute. */
    private static final Duration REPLICATION_TIME_MAX = Duration.ofSeconds(90);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Makes the masters reject all sends and pulls. */
    void seal() {
        forEachBroker(broker -> sealedSettingsOf(broker.name()).forEach(broker::updateTopic));
    }

    private List<SourceTopic> sealedSettingsOf(String broker) {
        return record.settingsOf(broker).stream().map(SourceTopic::sealed).toList();
    }

    /**
     * Restores the saved settings on a master, and returns what it has written. An operator may have unsealed a topic with more queues,
     * or deleted it, which must not be undone. The settings of an unsealed topic are written again, because a slave may still have the seal.
     */
    private List<SourceTopic> unseal(SourceBroker broker) {
        Map<String, SourceTopic> topics = broker.topics();
        List<SourceTopic> restored = new ArrayList<>();
        for (SourceTopic saved : record.settingsOf(broker.name())) {
            SourceTopic current = topics.get(saved.name());
            if (current != null) {
                restored.add(current.isSealed() ? saved : current);
            }
        }
        restored.forEach(topic -> restore(broker, topic));
        return restored;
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

    /** A broker that fails does not keep the others sealed. */
    private void forEachBroker(Consumer<SourceBroker> update) {
        Optional<CommandFailure> failure = Workers.map(
                        record.savedSettings().keySet(),
                        name -> CopyRound.failureOf(() -> update.accept(migration.broker(name))))
                .stream()
                .flatMap(Optional::stream)
                .findFirst();
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    /** Waits until a change of master cannot undo the seal. Returns false at once if the condition ends. */
    boolean awaitSealedReplicas(BooleanSupplier mayWait) {
        return awaitReplicas(this::sealedSettingsOf, mayWait);
    }

    /** Unseals the topics, and waits until a change of master cannot undo that. */
    void unsealAllReplicas() {
        for (int attempt = 0; attempt < CutOver.ATTEMPTS_MAX; attempt++) {
            Map<String, List<SourceTopic>> restored = new ConcurrentHashMap<>();
            forEachBroker(broker -> restored.put(broker.name(), unseal(broker)));
            Map<String, Long> epochs = masterEpochs();
            if (awaitReplicas(
                    name -> restored.getOrDefault(name, List.of()),
                    () -> masterEpochs().equals(epochs))) {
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

    private boolean awaitReplicas(Function<String, List<SourceTopic>> settingsOfBroker, BooleanSupplier mayWait) {
        long endNanos = System.nanoTime() + REPLICATION_TIME_MAX.toNanos();
        for (String name : record.savedSettings().keySet()) {
            List<SourceTopic> wanted = settingsOfBroker.apply(name);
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
