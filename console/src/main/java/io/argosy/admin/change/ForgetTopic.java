package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.format.Json;
import io.argosy.proto.v1.ForgetTopicRequest;

/** Deletes a consumer group's offsets for one topic. */
public record ForgetTopic(String name, String topic) implements Change {

    @Override
    public ChangeResult apply(AdminClient admin, EachBrokerGroup each) {
        ForgetTopicRequest request =
                ForgetTopicRequest.newBuilder().setGroup(name).setTopic(topic).build();
        var done = each.send(admin, each.groups(admin), stub -> stub.forgetTopic(request));
        return new ChangeResult(
                "TopicForgotten",
                Json.object().put("name", name).put("topic", topic).put("brokerGroup", EachBrokerGroup.names(done)),
                "deleted the offsets of consumer group " + name + " for topic " + topic);
    }
}
