package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.argosy.broker.api.ClusterMetadataApi.Cluster;
import io.argosy.broker.api.ClusterMetadataApi.Leader;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.protocol.kafka.DescribeProducers.Partition;
import io.argosy.broker.protocol.kafka.DescribeProducers.Producer;
import io.argosy.broker.protocol.kafka.DescribeTransactions.Transaction;
import io.argosy.broker.protocol.kafka.ListTransactions.Listing;
import io.argosy.broker.state.queue.TransactionalRanges.Queue;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.broker.state.transaction.TransactionalProducer;
import io.argosy.wire.access.AccessPermission.Resource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Handles ListTransactions and DescribeTransactions on the coordinator, and DescribeProducers on any replica of a topic. All
 * three show only the transactional IDs on which the caller has a permission.
 */
record TransactionAdminHandler(AdminExchange exchange) {

    /** The memory for a listed ID, producer or partition, without the characters of a name. */
    private static final long ITEM_BYTES = 96;

    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long LIST_NANOS_MAX = TimeUnit.SECONDS.toNanos(15);

    private ProducerTransactionTable table() {
        return exchange.admin.transactions();
    }

    private boolean maySee(TransactionalProducer producer) {
        return exchange.access.mayDescribe(exchange.call, Resource.TRANSACTION, producer.transactionalId());
    }

    private boolean isCoordinator(Cluster cluster) {
        if (cluster.coordinator().isEmpty()) {
            throw exchange.retriable("no replica coordinates the transactions; try again");
        }
        return exchange.services.leadership().view().isLeader()
                && cluster.coordinator().equals(cluster.leader().map(Leader::node));
    }

    private void reserve(long bytes) {
        if (!exchange.call.tryReserveSessionMemory(bytes)) {
            throw new AdminRejection(KafkaError.INVALID_REQUEST, "there is no memory for the result; ask for less");
        }
    }

    /** Clients ask every node, and concatenate the lists. */
    CompletableFuture<ListTransactions.Response> list(ListTransactions.Request request) {
        return exchange.after(exchange.services.metadata().describeCluster(), cluster -> {
                    var scan = new Scan(new TransactionFilter(
                            request, exchange.services.clock().millis()));
                    return isCoordinator(cluster) ? scan.advance() : scan.respond();
                })
                .exceptionally(failure -> {
                    AdminRejection rejection = AdminRejection.from(failure);
                    return new ListTransactions.Response(
                            0, exchange.call.rejected(rejection.error, rejection.reason), List.of(), List.of());
                });
    }

    /** Reads the IDs in slices, between which the workers serve other requests. It fails rather than omit an ID. */
    private final class Scan implements Predicate<TransactionalProducer> {
        private final TransactionFilter filter;
        private final List<Listing> listed = new ArrayList<>();
        private @Nullable TransactionalProducer pausedAt;
        private long sliceEndNanos;
        private long listedChars;

        Scan(TransactionFilter filter) {
            this.filter = filter;
        }

        CompletableFuture<ListTransactions.Response> advance() {
            if (exchange.call.isCancelled()
                    || exchange.call.elapsedNanos() > LIST_NANOS_MAX
                    || listedChars > ResponseEncoder.FIELD_BYTES_MAX) {
                throw new AdminRejection(
                        KafkaError.INVALID_REQUEST,
                        "there are too many transactional IDs to list; use narrower or simpler filters");
            }
            TransactionalProducer last = pausedAt;
            pausedAt = null;
            sliceEndNanos = exchange.call.elapsedNanos() + SLICE_NANOS;
            if (filter.selectsOnlyOpen()) {
                var _ = table().open().tailMap(last == null ? 0 : last.beginIndex(), false).values().stream()
                        .allMatch(this);
            } else {
                table().scan(last == null ? "" : last.transactionalId() + '\0', this);
            }
            return pausedAt == null ? respond() : exchange.after(completedFuture(this), Scan::advance);
        }

        @Override
        public boolean test(TransactionalProducer producer) {
            if (maySee(producer) && filter.accepts(producer)) {
                reserve(ITEM_BYTES + 2L * producer.transactionalId().length());
                listedChars += producer.transactionalId().length();
                listed.add(new Listing(
                        producer.transactionalId(), producer.producerId(), TransactionFilter.stateOf(producer)));
            }
            pausedAt = exchange.call.elapsedNanos() > sliceEndNanos ? producer : null;
            return pausedAt == null;
        }

        CompletableFuture<ListTransactions.Response> respond() {
            return completedFuture(new ListTransactions.Response(0, KafkaError.NONE, filter.unknownStates(), listed));
        }
    }

    CompletableFuture<DescribeTransactions.Response> describe(DescribeTransactions.Request request) {
        return exchange.after(
                        exchange.services.metadata().describeCluster(),
                        cluster -> exchange.forEach(
                                request.transactionalIds(),
                                id -> completedFuture(describe(id, cluster)),
                                (id, rejection) -> failed(id, rejection.error)))
                .thenApply(results -> new DescribeTransactions.Response(0, results));
    }

    private static Transaction failed(String id, KafkaError error) {
        return new Transaction(error, id, "", 0, 0, 0, (short) 0, List.of());
    }

    private Transaction describe(String id, Cluster cluster) {
        if (id.isEmpty()) {
            throw new AdminRejection(KafkaError.INVALID_REQUEST, "a transactional ID must not be empty");
        }
        exchange.access.requireDescribe(exchange.call, Resource.TRANSACTION, id);
        if (!isCoordinator(cluster)) {
            throw exchange.retriable("another replica is the coordinator");
        }
        // Flink asks for unused IDs at every start, so they are not logged.
        return table().find(id).map(this::describe).orElseGet(() -> failed(id, KafkaError.TRANSACTIONAL_ID_NOT_FOUND));
    }

    private Transaction describe(TransactionalProducer producer) {
        Map<Queue, Long> queues = table().firstOffsetsOf(producer);
        reserve(ITEM_BYTES * queues.size());
        List<DescribeTransactions.Topic> topics = queues.keySet().stream()
                .collect(groupingBy(
                        queue -> exchange.services.topics().nameOf(queue.topicId()),
                        TreeMap::new,
                        mapping(Queue::queueId, toList())))
                .entrySet()
                .stream()
                .filter(topic -> !topic.getKey().isEmpty()
                        && exchange.access.mayDescribe(exchange.call, Resource.TOPIC, topic.getKey()))
                .map(topic -> new DescribeTransactions.Topic(
                        topic.getKey(),
                        exchange.services
                                .metadata()
                                .localPartitions(topic.getKey())
                                .partitionsOf(topic.getValue().stream().mapToInt(id -> id))
                                .boxed()
                                .toList()))
                .toList();
        return new Transaction(
                KafkaError.NONE,
                producer.transactionalId(),
                TransactionFilter.stateOf(producer),
                producer.timeoutMillis(),
                TransactionFilter.startMillisOf(producer),
                producer.producerId(),
                producer.epoch(),
                topics);
    }

    /** Lists only producers with an open transaction, and reports its start as their last timestamp. */
    CompletableFuture<DescribeProducers.Response> describeProducers(DescribeProducers.Request request) {
        return exchange.withTopics(
                        request.topics().stream().map(DescribeProducers.RequestTopic::name), List.of(), topics -> {
                            Map<Queue, List<Producer>> producers = new HashMap<>();
                            table().open().values().stream()
                                    .filter(this::maySee)
                                    .forEach(open -> table().firstOffsetsOf(open)
                                            .forEach((queue, offset) -> producers
                                                    .computeIfAbsent(queue, any -> new ArrayList<>())
                                                    .add(new Producer(
                                                            open.producerId(),
                                                            open.epoch(),
                                                            -1,
                                                            open.beginMillis(),
                                                            -1,
                                                            offset))));
                            if (!exchange.reserveOrClose(ITEM_BYTES
                                    * producers.values().stream()
                                            .mapToLong(List::size)
                                            .sum())) {
                                return completedFuture(List.<DescribeProducers.ResponseTopic>of());
                            }
                            return exchange.forEach(
                                    request.topics(),
                                    topic -> completedFuture(producersOf(topic, topics, producers)),
                                    (topic, rejection) -> new DescribeProducers.ResponseTopic(
                                            topic.name(),
                                            topic.partitionIndexes().stream()
                                                    .map(index ->
                                                            new Partition(index, rejection.error, null, List.of()))
                                                    .toList()));
                        })
                .thenApply(results -> new DescribeProducers.Response(0, results));
    }

    private DescribeProducers.ResponseTopic producersOf(
            DescribeProducers.RequestTopic request, TopicLookup topics, Map<Queue, List<Producer>> producers) {
        var hosts = topics.requirePartitions(request.name()).hosts();
        LocalPartitions local = exchange.services.metadata().localPartitions(request.name());
        TopicView topic = exchange.services
                .topics()
                .topic(request.name())
                .filter(any -> hosts.contains(topics.cluster.own()))
                .orElseThrow(() -> exchange.retriable(
                        "the topic is hosted on broker group " + hosts.get(0).brokerGroup()));
        return new DescribeProducers.ResponseTopic(
                request.name(),
                request.partitionIndexes().stream()
                        .map(index -> new Partition(
                                index,
                                topic.hasQueue(local.queueIdOf(index))
                                        ? KafkaError.NONE
                                        : local.isElsewhere(index)
                                                ? KafkaError.NOT_LEADER_OR_FOLLOWER
                                                : KafkaError.UNKNOWN_TOPIC_OR_PARTITION,
                                null,
                                producers.getOrDefault(new Queue(topic.topicId(), local.queueIdOf(index)), List.of())))
                        .toList());
    }
}
