package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.retention.TopicBacklogs;
import io.argosy.broker.state.topic.TopicView;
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
            TopicBacklogs backlogs = dependencies.leader().backlogs();
            var uses = response.addTopicsBuilder()
                    .setName(topic.name())
                    .setUndeletable(backlogs.hasUndeletableMessages(topic));
            for (String group : backlogs.readersForPeers(topic)) {
                if (backlogs.ignoredGroupsOf(topic).test(group)) {
                    uses.addExpiredReaders(group);
                } else {
                    uses.addReaders(group);
                }
            }
            size += 1 + uses.getReadersCount() + uses.getExpiredReadersCount();
            if (size >= PAGE_SIZE) {
                response.setNext(topic.name());
                break;
            }
        }
        call.respond(response.build());
    }
}
