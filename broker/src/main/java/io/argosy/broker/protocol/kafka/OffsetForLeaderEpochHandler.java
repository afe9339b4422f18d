package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RecordReader.OffsetQuery;
import io.argosy.broker.api.RecordReader.OffsetResult;
import io.argosy.broker.protocol.kafka.OffsetForLeaderEpoch.RequestPartition;
import io.argosy.broker.protocol.kafka.OffsetForLeaderEpoch.RequestTopic;
import io.argosy.broker.protocol.kafka.OffsetForLeaderEpoch.ResponsePartition;
import io.argosy.broker.protocol.kafka.OffsetForLeaderEpoch.ResponseTopic;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Handles one OffsetForLeaderEpoch request. Every epoch gets an end offset, because a consumer that is told "undefined" applies
 * {@code auto.offset.reset}, which by default skips records.
 */
final class OffsetForLeaderEpochHandler extends ReadCall<OffsetForLeaderEpoch.Response, OffsetResult> {

    private final OffsetForLeaderEpoch.Request request;

    OffsetForLeaderEpochHandler(
            Services services, OffsetForLeaderEpoch.Request request, KafkaCall<OffsetForLeaderEpoch.Response> call) {
        super(services, call);
        this.request = request;
    }

    void start() {
        List<OffsetQuery> queries = new ArrayList<>();
        for (RequestTopic topic : request.topics()) {
            for (RequestPartition partition : topic.partitions()) {
                KafkaError error = checkEpoch(partition.currentLeaderEpoch());
                rejections.add(error);
                if (error == KafkaError.NONE) {
                    queries.add(OffsetQuery.endOfEpoch(
                            new QueueName(topic.topic(), partition.partition()), partition.leaderEpoch()));
                }
            }
        }
        if (reservePartitions()) {
            session().findOffsets(call.context(), queries, this);
        }
    }

    @Override
    KafkaError unreadable() {
        return KafkaError.NOT_LEADER_OR_FOLLOWER;
    }

    @Override
    public void complete(List<OffsetResult> results) {
        Iterator<KafkaError> rejection = rejections.iterator();
        Iterator<OffsetResult> found = results.iterator();
        List<ResponseTopic> topics = new ArrayList<>();
        for (RequestTopic topic : request.topics()) {
            List<ResponsePartition> partitions = new ArrayList<>();
            for (RequestPartition partition : topic.partitions()) {
                KafkaError error = rejection.next();
                OffsetResult result = error == KafkaError.NONE ? found.next() : OffsetResult.NONE;
                partitions.add(new ResponsePartition(
                        result.error().map(this::toKafkaError).orElse(error),
                        partition.partition(),
                        result.offset() < 0 ? NO_EPOCH : partition.leaderEpoch(),
                        result.offset()));
            }
            topics.add(new ResponseTopic(topic.topic(), partitions));
        }
        call.respond(new OffsetForLeaderEpoch.Response(0, topics));
    }
}
