package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.wire.name.ResourceNames;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds, deletes and restores the retry topics that belong to consumer groups. Below {@link Feature#RETRY_TOPIC_DELETION}, none does.
 *
 * <p>A soft-deleted retry topic belongs to the soft-deleted consumer group that has its name and its restore deadline. Only the applier
 * thread may make changes.
 */
public record RetryTopics(TopicTable topics, Predicate<Feature> featureEnabled) {

    /** Returns the retry topic that would be deleted with the consumer group. */
    public Optional<TopicView> of(String group) {
        return nameOf(group).flatMap(topics::topic);
    }

    /** Returns the retry topic that was deleted with a consumer group, unless it has been restored or purged. */
    public Optional<TopicView> deletedWith(String group, long restorableUntilMillis) {
        return nameOf(group).flatMap(name -> topics.softDeletedTopic(name, restorableUntilMillis));
    }

    /** @param restorableUntilMillis the consumer group's restore deadline; 0 if it is deleted permanently */
    public void delete(String group, long timestampMillis, long restorableUntilMillis) {
        of(group)
                .ifPresent(
                        topic -> topics.delete(new DeleteTopic(timestampMillis, topic.name(), restorableUntilMillis)));
    }

    /** Restores a topic for a consumer group that has none. It stays deleted if remoting consumers cannot use the group's name. */
    public void restore(TopicView deleted, String group, long entryTimeMillis) {
        // The deletion of a replaced retry topic purges the oldest deleted topic if there are too many.
        if (topics.topicIncludingDeleted(deleted.topicId()).isPresent()) {
            nameOf(group).ifPresent(name -> topics.restoreAs(deleted, name, deleted.changedMillis(), entryTimeMillis));
        }
    }

    public void purge(TopicView deleted) {
        topics.purge(deleted);
    }

    private Optional<String> nameOf(String group) {
        return Optional.of(ResourceNames.RETRY_PREFIX + group)
                .filter(name -> featureEnabled.test(Feature.RETRY_TOPIC_DELETION) && ResourceNames.isRetryTopic(name));
    }
}
