package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages that describe replicas, topics and the leaders of partitions. */
final class Metadata {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(3, 0, 12, 9, Request.class, Response.class);

    private Metadata() {}

    /** @param topics null for all topics; in version 0, an empty list means the same */
    record Request(
            @Wire(nullSince = 1) @Nullable List<RequestTopic> topics,
            @Wire(since = 4, absent = 1) boolean allowAutoTopicCreation,
            @Wire(since = 8, until = 10) boolean includeClusterAuthorizedOperations,
            @Wire(since = 8) boolean includeTopicAuthorizedOperations) {}

    record RequestTopic(
            @Wire(since = 10) UUID topicId,
            @Wire(nullSince = 10) @Nullable String name) {}

    record Response(
            @Wire(since = 3) int throttleTimeMs,
            List<Broker> brokers,
            @Wire(since = 2, nullSince = 0) @Nullable String clusterId,
            @Wire(since = 1) int controllerId,
            List<ResponseTopic> topics,
            @Wire(since = 8, until = 10) int clusterAuthorizedOperations) {}

    record Broker(
            int nodeId,
            String host,
            int port,
            @Wire(since = 1, nullSince = 0) @Nullable String rack) {}

    record ResponseTopic(
            KafkaError errorCode,
            @Wire(nullSince = 12) @Nullable String name,
            @Wire(since = 10) UUID topicId,
            @Wire(since = 1) boolean isInternal,
            List<ResponsePartition> partitions,
            @Wire(since = 8) int topicAuthorizedOperations) {}

    record ResponsePartition(
            KafkaError errorCode,
            int partitionIndex,
            int leaderId,
            @Wire(since = 7) int leaderEpoch,
            List<Integer> replicaNodes,
            List<Integer> isrNodes,
            @Wire(since = 5) List<Integer> offlineReplicas) {}
}
