package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.CutOverRecord.Phase;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Optional;

/** Ends a cut-over before its point of no return, and deletes copies. */
record Rollback(Migration migration) {

    /** Unseals the topics of a cut-over. Its copies stay. */
    void cancel(StoredCutOver stored) {
        TargetCluster target = migration.target();
        // This write stops a running cut-over before it opens a topic.
        stored.write(target, stored.record().withNewRunId().withPhase(Phase.UNSEALING));
        new SourceSeal(migration, stored.record()).unsealAllReplicas();
        stored.write(target, stored.record().withPhase(Phase.CANCELED));
    }

    /** Returns the unfinished cut-overs of the topics. Fails if one of them has passed its point of no return. */
    static List<StoredCutOver> cutOversToCancel(MigrationState state, List<String> topics) {
        for (String topic : topics) {
            CommandFailure.rejectIfPresent(
                    state.isSwitched(topic),
                    "topic " + topic
                            + " has been opened in Argosy, and may have messages that RocketMQ lacks, so its migration"
                            + " cannot be abandoned; 'argosy migrate rocketmq cut-over "
                            + ShellQuoting.quoteLastArgument(topic)
                            + "' completes it");
            if (importingParts(state, topic).isEmpty() && state.cutOverOf(topic).isEmpty()) {
                throw CommandFailure.notFound(
                        "topic " + topic + " has no copy in Argosy; 'argosy migrate rocketmq status' lists the copies."
                                + " If it was deleted during a cut-over, RocketMQ may still be sealed. "
                                + UnrecordedSeal.REMEDY);
            }
        }
        return topics.stream()
                .flatMap(topic -> state.cutOversOf(topic).stream())
                .distinct()
                .toList();
    }

    /** Permanently deletes the copies of topics that have no cut-over. */
    static void deleteCopies(TargetCluster target, List<String> topics) {
        MigrationState before = target.state();
        // A cut-over stores its record and then checks the layouts, so either it or this method notices the other.
        for (String topic : topics) {
            for (TargetTopic part : importingParts(before, topic)) {
                Optional<CopyLayout> layout = part.read(CopyLayout.KEY, CopyLayout.class);
                if (layout.isPresent()
                        && !target.store(
                                part,
                                part.replacement(CopyLayout.KEY, layout.get().asAbandoned()))) {
                    throw CommandFailure.failed("another process is changing " + part + "; repeat the command");
                }
            }
        }
        MigrationState after = target.state();
        CommandFailure.rejectIfPresent(
                topics.stream().anyMatch(topic -> after.cutOverOf(topic).isPresent() || after.isSwitched(topic)),
                "another process has begun a cut-over meanwhile, so nothing was deleted");
        topics.forEach(topic -> importingParts(after, topic).forEach(target::delete));
    }

    private static List<TargetTopic> importingParts(MigrationState state, String topic) {
        return state.partsOf(topic).stream()
                .filter(part -> part.info().getImporting())
                .toList();
    }
}
