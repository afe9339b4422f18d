package io.argosy.client.internal;

import io.argosy.proto.v2.Broker;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.Resource;

/**
 * One queue of a topic, as listed in the topic's route.
 *
 * @param group the broker group that hosts the queue
 */
public record RouteQueue(String topic, String group, int queueId, boolean readable, boolean writable) {

    /** Returns the queue in its request form. Servers read only the topic, the broker group and the queue ID. */
    public static MessageQueue toProto(String namespace, String topic, String group, int queueId) {
        return MessageQueue.newBuilder()
                .setTopic(resource(namespace, topic))
                .setId(queueId)
                .setBroker(Broker.newBuilder().setName(group))
                .build();
    }

    /** Returns the protocol's reference to a topic or consumer group. */
    public static Resource resource(String namespace, String name) {
        return Resource.newBuilder()
                .setResourceNamespace(namespace)
                .setName(name)
                .build();
    }
}
