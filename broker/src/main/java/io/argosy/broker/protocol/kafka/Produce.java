package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that append record batches. Versions 0 to 2 are always rejected, but must be advertised: librdkafka otherwise turns compression off. */
final class Produce {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(0, 0, 12, 9, Request.class, Response.class);

    private Produce() {}

    record Request(
            @Wire(since = 3, nullSince = 0) @Nullable String transactionalId,
            short acks,
            int timeoutMs,
            List<RequestTopic> topicData) {}

    record RequestTopic(String name, List<RequestPartition> partitionData) {}

    record RequestPartition(
            int index,
            @Wire(view = true, nullSince = 0) @Nullable ByteString records) {}

    record Response(
            List<ResponseTopic> responses,
            @Wire(since = 1) int throttleTimeMs,
            @Wire(since = 10, tag = 0) List<Node> nodeEndpoints) {}

    record ResponseTopic(String name, List<ResponsePartition> partitionResponses) {}

    record ResponsePartition(
            int index,
            KafkaError errorCode,
            long baseOffset,
            @Wire(since = 2) long logAppendTimeMs,
            @Wire(since = 5) long logStartOffset,
            @Wire(since = 8) List<RecordError> recordErrors,
            @Wire(since = 8, nullSince = 0) @Nullable String errorMessage,
            @Wire(since = 10, tag = 0) @Nullable CurrentLeader currentLeader) {}

    record RecordError(
            int batchIndex, @Wire(nullSince = 0) @Nullable String batchIndexErrorMessage) {}
}
