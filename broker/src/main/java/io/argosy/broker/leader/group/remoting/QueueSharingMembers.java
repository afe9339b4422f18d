package io.argosy.broker.leader.group.remoting;

import java.util.List;

/**
 * Members of a consumer group that divide the queues among themselves.
 *
 * @param ids the member IDs, sorted and without duplicates
 * @param subscriptions the subscriptions of these members, without duplicates
 */
record QueueSharingMembers(List<String> ids, List<MemberSubscription> subscriptions) {

    QueueSharingMembers {
        ids = List.copyOf(ids);
        subscriptions = List.copyOf(subscriptions);
    }

    /** Returns whether some message may match subscriptions of both sets of members. */
    boolean overlaps(QueueSharingMembers other) {
        return Math.max(subscriptions.size(), other.subscriptions.size()) > GroupMembership.SUBSCRIPTIONS_MAX
                || subscriptions.stream()
                        .anyMatch(own -> other.subscriptions.stream().anyMatch(own::overlaps));
    }

    boolean mayMatch(String topic, String tag) {
        return subscriptions.stream().anyMatch(subscription -> subscription.mayMatch(topic, tag));
    }
}
