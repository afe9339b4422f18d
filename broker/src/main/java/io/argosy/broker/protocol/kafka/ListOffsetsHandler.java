package io.argosy.broker.protocol.kafka;

import static java.util.Objects.requireNonNull;

import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RecordReader.OffsetQuery;
import io.argosy.broker.api.RecordReader.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/** Handles one ListOffsets request. */
final class ListOffsetsHandler extends OffsetLookupCall<ListOffsets.Response> {
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;
    private static final long MAX_TIMESTAMP = -3;
    private static final long EARLIEST_LOCAL = -4;
    private static final long LATEST_TIERED = -5;

    /** Each later version adds one special timestamp. */
    private static final int LAST_VERSION_WITH_TWO_SPECIAL_TIMESTAMPS = 6;

    private final ListOffsets.Request request;

    ListOffsetsHandler(Services services, ListOffsets.Request request, KafkaCall<ListOffsets.Response> call) {
        super(services, call);
        this.request = request;
    }

    void start() {
        Map<String, Map<Integer, Integer>> counts = new HashMap<>();
        for (ListOffsets.RequestTopic topic : request.topics()) {
            var ofTopic = counts.computeIfAbsent(topic.name(), name -> new HashMap<>());
            topic.partitions().forEach(partition -> ofTopic.merge(partition.partitionIndex(), 1, Integer::sum));
        }
        for (ListOffsets.RequestTopic topic : request.topics()) {
            var ofTopic = requireNonNull(counts.get(topic.name()));
            boolean awaitsPin = ConsumerLookups.isFromConsumer(topic)
                    && services.metadata().awaitsPinForConsumer(call.context(), topic.name());
            LocalPartitions local =
                    awaitsPin ? LocalPartitions.NONE : services.metadata().partitionsForLookups(topic.name());
            for (ListOffsets.RequestPartition partition : topic.partitions()) {
                KafkaError error = ofTopic.getOrDefault(partition.partitionIndex(), 0) > 1
                        ? call.rejected(KafkaError.INVALID_REQUEST, "the request names a partition more than once")
                        : check(partition);
                long time = partition.timestamp();
                addPartition(
                        isElsewhere(topic.name(), local, partition.partitionIndex())
                                ? KafkaError.NOT_LEADER_OR_FOLLOWER
                                : error,
                        new OffsetQuery(
                                new QueueName(topic.name(), local.queueIdOf(partition.partitionIndex())),
                                targetOf(time),
                                time,
                                FetchHandler.isolationOf(request.isolationLevel())));
            }
        }
        findOffsets();
    }

    private KafkaError check(ListOffsets.RequestPartition partition) {
        long lowest = EARLIEST - Math.max(0, call.version() - LAST_VERSION_WITH_TWO_SPECIAL_TIMESTAMPS);
        return partition.timestamp() < lowest
                ? call.rejected(KafkaError.UNSUPPORTED_VERSION, "this version supports no timestamp below " + lowest)
                : checkEpoch(partition.currentLeaderEpoch());
    }

    private static Target targetOf(long timestamp) {
        if (timestamp >= 0) {
            return Target.TIME;
        }
        if (timestamp == EARLIEST_LOCAL) {
            return Target.LOCAL_START;
        }
        if (timestamp == LATEST_TIERED) {
            return Target.LAST_OFFLOADED;
        }
        if (timestamp == MAX_TIMESTAMP) {
            return Target.HIGHEST_TIME;
        }
        return timestamp == LATEST ? Target.END : Target.START;
    }

    @Override
    ListOffsets.Response toResponse(Iterator<PartitionOffset> results) {
        List<ListOffsets.ResponseTopic> topics = new ArrayList<>();
        for (ListOffsets.RequestTopic topic : request.topics()) {
            List<ListOffsets.ResponsePartition> partitions = new ArrayList<>();
            for (ListOffsets.RequestPartition partition : topic.partitions()) {
                PartitionOffset result = results.next();
                partitions.add(new ListOffsets.ResponsePartition(
                        partition.partitionIndex(),
                        result.error(),
                        result.timeMillis(),
                        result.offset(),
                        result.offset() < 0 ? NO_EPOCH : services.reader().historyEpoch()));
            }
            // A repeated partition gets its error once.
            topics.add(new ListOffsets.ResponseTopic(
                    topic.name(), partitions.stream().distinct().toList()));
        }
        return new ListOffsets.Response(0, topics);
    }
}
