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

    /** Sets only the topic, broker group and queue ID, because servers read nothing else. */
    public static MessageQueue toProto(String namespace, String topic, String group, int queueId) {
        return MessageQueue.newBuilder()
                .setTopic(resource(namespace, topic))
                .setId(queueId)
                .setBroker(Broker.newBuilder().setName(group))
                .build();
    }

    /** Builds the protobuf {@code Resource} that names a topic or consumer group in a request. */
    public static Resource resource(String namespace, String name) {
        return Resource.newBuilder()
                .setResourceNamespace(namespace)
                .setName(name)
                .build();
    }
}
