package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.source.SourceTopic;
import java.util.Collection;
import java.util.List;

/** A topic that is sealed in RocketMQ, although Argosy has no record of a cut-over, and therefore no settings to restore. */
record UnrecordedSeal(String topic) {

    static final String REMEDY = "If Argosy was restored to an earlier time, restore the queue counts and"
            + " permissions of the topics and their retry topics with 'mqadmin updateTopic'."
            + " If the first topic of the cut-over, which holds the record, was deleted, run 'argosy topic undelete'. Then repeat the command";

    /** Reads Argosy after RocketMQ, because a cut-over writes its record before it seals. */
    static List<UnrecordedSeal> find(SourceTopics source, TargetCluster target, Collection<String> topics) {
        List<String> sealed = topics.stream()
                .filter(topic -> source.settingsOf(topic).values().stream().anyMatch(SourceTopic::isSealed))
                .toList();
        if (sealed.isEmpty()) {
            return List.of();
        }
        MigrationState state = target.state();
        return sealed.stream()
                .filter(topic -> state.cutOverOf(topic).isEmpty() && !state.isSwitched(topic))
                .map(UnrecordedSeal::new)
                .toList();
    }

    static void requireNone(SourceTopics source, TargetCluster target, Collection<String> topics) {
        CommandFailure.rejectIfPresent(find(source, target, topics).stream()
                .map(UnrecordedSeal::problem)
                .findFirst());
    }

    String problem() {
        return "topic " + topic + " is sealed in RocketMQ, but Argosy has no record of its cut-over. " + REMEDY;
    }
}
