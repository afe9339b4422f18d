package io.argosy.cli;

import io.argosy.admin.AdminClient;
import io.argosy.admin.change.CreateTopic;
import io.argosy.proto.v1.ChangeImportRequest;
import java.util.List;

/** Puts topics into the state that a migration from RocketMQ gives them. */
final class Imports {

    private Imports() {}

    /** The topic must have two queues in the broker group, and no messages. */
    static void begin(AdminClient admin, String topic, String brokerGroup) {
        var host = admin.groups(List.of(brokerGroup)).getFirst();
        var begin = ChangeImportRequest.newBuilder()
                .setName(topic)
                .setTopicId(CreateTopic.find(admin, host, topic).orElseThrow().getTopicId())
                .setBeginWithQueues(2);
        admin.request(host, stub -> stub.changeImport(begin.build()));
    }
}
