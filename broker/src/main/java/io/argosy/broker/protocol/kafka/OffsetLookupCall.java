package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.RecordReader.OffsetQuery;
import io.argosy.broker.api.RecordReader.OffsetResult;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** A call that looks up one offset for each partition of its request. */
abstract class OffsetLookupCall<R> extends ReadCall<R, OffsetResult> {
    record PartitionOffset(KafkaError error, long offset, long timeMillis) {}

    private final List<OffsetQuery> queries = new ArrayList<>();

    OffsetLookupCall(Services services, KafkaCall<R> call) {
        super(services, call);
    }

    /** Adds the next partition of the request. Its query runs only if the rejection is {@code NONE}. */
    final void addPartition(KafkaError rejection, OffsetQuery query) {
        rejections.add(rejection);
        if (rejection == KafkaError.NONE) {
            queries.add(query);
        }
    }

    final void findOffsets() {
        if (reservePartitions()) {
            session().findOffsets(call.context(), queries, this);
        }
    }

    /** Builds the response from one result per partition, in the order of the request. */
    abstract R toResponse(Iterator<PartitionOffset> results);

    /** Some clients do not retry these requests after a storage error. */
    @Override
    final KafkaError unreadable() {
        return KafkaError.NOT_LEADER_OR_FOLLOWER;
    }

    @Override
    public final void complete(List<OffsetResult> results) {
        Iterator<OffsetResult> found = results.iterator();
        List<PartitionOffset> offsets = new ArrayList<>();
        for (KafkaError rejection : rejections) {
            OffsetResult result = rejection == KafkaError.NONE ? found.next() : OffsetResult.NONE;
            offsets.add(new PartitionOffset(
                    result.error().map(this::toKafkaError).orElse(rejection), result.offset(), result.timeMillis()));
        }
        call.respond(toResponse(offsets.iterator()));
    }
}
