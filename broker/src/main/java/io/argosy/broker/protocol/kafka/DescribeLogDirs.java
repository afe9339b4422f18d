package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that report the sizes of a replica's partitions. */
final class DescribeLogDirs {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(35, 1, 4, 2, Request.class, Response.class);

    private DescribeLogDirs() {}

    /** @param topics null for all topics */
    record Request(@Wire(nullSince = 0) @Nullable List<RequestTopic> topics) {}

    record RequestTopic(String topic, List<Integer> partitions) {}

    record Response(int throttleTimeMs, @Wire(since = 3) KafkaError errorCode, List<Directory> results) {}

    record Directory(
            KafkaError errorCode,
            String logDir,
            List<ResponseTopic> topics,
            @Wire(since = 4) long totalBytes,
            @Wire(since = 4) long usableBytes) {}

    record ResponseTopic(String name, List<ResponsePartition> partitions) {}

    record ResponsePartition(int partitionIndex, long partitionSize, long offsetLag, boolean isFutureKey) {}
}
