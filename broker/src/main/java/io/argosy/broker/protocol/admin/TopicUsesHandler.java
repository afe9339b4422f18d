package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.consume.SharedSubscriptions;
import io.argosy.broker.leader.consume.SharedSubscriptions.Subscription;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.ListRemovedSubscriptionsRequest;
import io.argosy.proto.v1.ListRemovedSubscriptionsResponse;
import io.argosy.proto.v1.ListTopicUsesRequest;
import io.argosy.proto.v1.ListTopicUsesResponse;

/** Tells other broker groups which consumer groups read each topic, and which topics have undeletable messages. */
record TopicUsesHandler(AdminDependencies dependencies) {

    /** A page ends with the topic that reaches this number of topics and subscriptions, which take less than 1 KiB each. */
    private static final int PAGE_SIZE = 2000;

    void listUses(ListTopicUsesRequest request, AdminCall<ListTopicUsesResponse> call) {
        var response = ListTopicUsesResponse.newBuilder().setStatus(AdminResponses.OK);
        int size = 0;
        for (TopicView topic : dependencies.topics().all()) {
            if (topic.name().compareTo(request.getAfter()) <= 0) {
                continue;
            }
            var uses = response.addTopicsBuilder()
                    .setName(topic.name())
                    .setUndeletable(dependencies.leader().backlogs().hasUndeletableMessages(topic));
            for (Subscription subscription : subscriptions().subscriptionsOf(topic)) {
                uses.addReadersBuilder()
                        .setGroup(subscription.group())
                        .setSinceMillis(subscription.sinceMillis())
                        .setStartedAtLatest(subscription.startedAtLatest());
            }
            size += 1 + uses.getReadersCount();
            if (size >= PAGE_SIZE) {
                response.setNext(topic.name());
                break;
            }
        }
        call.respond(response.build());
    }

    void listRemoved(ListRemovedSubscriptionsRequest request, AdminCall<ListRemovedSubscriptionsResponse> call) {
        var response = ListRemovedSubscriptionsResponse.newBuilder().setStatus(AdminResponses.OK);
        for (var subscription : request.getSubscriptionsList()) {
            response.addRemovedMillis(dependencies
                    .topics()
                    .topic(subscription.getTopic())
                    .map(topic -> subscriptions().removedMillis(subscription.getGroup(), topic))
                    .orElse(0L));
        }
        call.respond(response.build());
    }

    private SharedSubscriptions subscriptions() {
        return dependencies.consumeService().sharedSubscriptions();
    }
}
