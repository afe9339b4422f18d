package io.argosy.broker.leader.cluster;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Survey;
import io.argosy.broker.leader.cluster.MetadataLeader.Confirmation;
import io.argosy.broker.state.topic.TopicCatalog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Reports the topics that a caller lacks, so that the cost of a survey does not grow with the number of topics. Thread-safe. */
final class TopicReporter {
    private final TopicCatalog topics;
    private final RecentTopicChanges changes = new RecentTopicChanges();

    TopicReporter(TopicCatalog topics) {
        this.topics = topics;
        topics.onChange(changes::add);
    }

    /** The result includes every change up to the confirmed version, and can include later ones. */
    ReportedTopics report(Survey survey, Confirmation confirmation) {
        if (confirmation.term() != survey.knownTerm()) {
            return all();
        }
        if (confirmation.topicsVersion() == survey.knownTopicsVersion()) {
            return ReportedTopics.UNCHANGED;
        }
        // The version rises just before its changes are announced.
        if (!survey.acceptsChanges() || changes.latestVersion() < confirmation.topicsVersion()) {
            return all();
        }
        return changes.since(survey.knownTopicsVersion())
                .map(byName -> currentStateOf(byName.keySet()))
                .orElseGet(this::all);
    }

    private ReportedTopics all() {
        Map<String, HostedTopic> byName = new HashMap<>();
        topics.all().forEach(topic -> byName.put(topic.name(), HostedTopic.of(topic)));
        return ReportedTopics.all(byName);
    }

    private ReportedTopics currentStateOf(Set<String> names) {
        Map<String, HostedTopic> changed = new HashMap<>();
        Set<String> deleted = new HashSet<>();
        for (String name : names) {
            topics.topic(name)
                    .ifPresentOrElse(topic -> changed.put(name, HostedTopic.of(topic)), () -> deleted.add(name));
        }
        return new ReportedTopics(/* isComplete= */ false, changed, deleted);
    }
}
