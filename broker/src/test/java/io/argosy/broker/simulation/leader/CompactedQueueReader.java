package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Copy;
import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Reads a compacted queue by offset, again and again from the start, with Kafka fetches or RocketMQ pulls. Like some Kafka clients,
 * it advances only by the records that it gets.
 */
final class CompactedQueueReader extends ClientProcess {

    private static final long REQUEST_INTERVAL_NANOS_MAX = 4 * VirtualTime.SECOND;

    private final Queue queue;
    private final boolean usesKafka;
    private long position;

    /** Only the response to the last request counts. */
    private int requestCount;

    CompactedQueueReader(BrokerSimulation simulation, Queue queue, boolean usesKafka, SplittableRandom random) {
        super(simulation, (usesKafka ? "fetch-" : "pull-") + queue, random);
        this.queue = queue;
        this.usesKafka = usesKafka;
    }

    @Override
    String language() {
        return "JAVA";
    }

    @Override
    void register(BrokerProcess replica) {}

    @Override
    void start() {
        simulation.checker().compaction().onReaderStarted(name, queue);
        readPeriodically();
    }

    private void readPeriodically() {
        if (random.nextInt(4) == 0
                && simulation.time().millis() < simulation.script().durationMillis()) {
            position = 0;
            simulation.checker().compaction().onReaderStarted(name, queue);
        }
        // Polling at the end would only cost time.
        if (position < simulation.checker().compaction().endOffset(queue)) {
            read();
        }
        schedule(random.nextLong(REQUEST_INTERVAL_NANOS_MAX), this::readPeriodically);
    }

    private void read() {
        int number = ++requestCount;
        if (usesKafka) {
            simulation.leader().ifPresent(leader -> fetch(leader, number));
        } else {
            pull(number);
        }
    }

    private void pull(int number) {
        call(
                "PullMessage",
                PullMessageRequest.newBuilder()
                        .setGroup(resource("pulls"))
                        .setMessageQueue(MessageQueue.newBuilder()
                                .setTopic(resource(queue.topic()))
                                .setId(queue.id()))
                        .setOffset(position)
                        .setFilterExpression(tagFilter("*"))
                        .setBatchSize(1 + random.nextInt(random.nextBoolean() ? 4 : 32))
                        .setLongPollingTimeout(duration(1_000))
                        .build(),
                PullMessageResponse.parser(),
                REQUEST_INTERVAL_NANOS_MAX,
                responses -> onResponse(
                        number,
                        responses.stream()
                                .filter(PullMessageResponse::hasMessage)
                                .map(response -> KeyedMessages.copyOf(response.getMessage()))
                                .toList(),
                        responses.stream()
                                .filter(PullMessageResponse::hasNextOffset)
                                .mapToLong(PullMessageResponse::getNextOffset)
                                .findAny()
                                .orElse(position)),
                () -> {});
    }

    private void fetch(BrokerProcess leader, int number) {
        long from = position;
        var partition = new FetchRequestData.FetchPartition()
                .setPartition(queue.id())
                .setFetchOffset(from)
                .setPartitionMaxBytes(1 + random.nextInt(random.nextBoolean() ? 400 : 20_000));
        var request = new FetchRequestData();
        request.topics()
                .add(new FetchRequestData.FetchTopic().setTopic(queue.topic()).setPartitions(List.of(partition)));
        new KafkaSocket(leader).call(request, 12, new FetchResponseData(), response -> {
            var result = response.responses().get(0).partitions().get(0);
            List<Copy> copies = new ArrayList<>();
            long next = from;
            if (result.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
                int topicId = leader.state()
                        .topics()
                        .topic(queue.topic())
                        .orElseThrow()
                        .topicId();
                next = Math.max(from, leader.state().queues().minOffset(topicId, queue.id()));
            }
            for (var batch : ((MemoryRecords) result.records()).batches()) {
                batch.ensureValid();
                for (var record : batch) {
                    if (record.offset() >= from) {
                        copies.add(KeyedMessages.copyOf(record));
                        next = record.offset() + 1;
                    }
                }
            }
            onResponse(number, copies, next);
        });
    }

    private void onResponse(int number, List<Copy> copies, long next) {
        if (number != requestCount) {
            return;
        }
        simulation.checker().compaction().onPulled(name, simulation.group().lastIndex(), queue, position, next, copies);
        boolean hasAdvanced = next > position;
        position = next;
        if (hasAdvanced && random.nextInt(8) > 0) {
            read();
        }
    }
}
