package io.argosy.broker.leader.session;

import io.argosy.broker.leader.session.TopicListInterner.TopicList;
import java.util.HashSet;
import java.util.Set;

/** A snapshot of the subscriptions that the live members of one consumer group have announced. */
public final class GroupSubscriptions {

    /** The members' distinct topic lists. Members with equal subscriptions share one list. */
    private final Set<TopicList> topicLists = new HashSet<>();

    private boolean incomplete;

    void add(TopicList list) {
        topicLists.add(list);
        // An empty list means that the topics are unknown, because a pull consumer may assign its own queues without
        // subscribing.
        incomplete |= list.filters().isEmpty();
    }

    void markIncomplete() {
        incomplete = true;
    }

    /** Returns whether there is no consumer. */
    public boolean isEmpty() {
        return topicLists.isEmpty() && !incomplete;
    }

    /** Returns whether a consumer has subscribed to the topic. */
    public boolean subscribesTo(String topic) {
        return topicLists.stream().anyMatch(list -> list.filters().containsKey(topic));
    }

    /** Returns whether a consumer has subscribed to the topic, or has unknown subscriptions. */
    public boolean mightSubscribeTo(String topic) {
        return incomplete || subscribesTo(topic);
    }

    public boolean hasInvalidFilter() {
        return topicLists.stream()
                .flatMap(list -> list.filters().values().stream())
                .anyMatch(shared -> shared.filter().isEmpty());
    }
}
