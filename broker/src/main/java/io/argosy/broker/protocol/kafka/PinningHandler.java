package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ClusterMetadataApi;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Delays a request until its topics are pinned. A rejection would lose records with {@code acks=0}, and would let the next
 * request overtake this one. A lookup pins only for a consumer. Any other waits only until the partition numbers are known.
 *
 * @param next runs on a worker thread if the request has waited
 */
record PinningHandler<Q, R>(Preparation preparation, Function<Q, Stream<String>> topics, KafkaHandler<Q, R> next)
        implements KafkaHandler<Q, R> {

    /** One of the methods of {@link ClusterMetadataApi} that prepare topics. */
    interface Preparation {
        CompletableFuture<?> start(Caller caller, Supplier<Stream<String>> topics, Executor executor);
    }

    static <R> KafkaHandler<Produce.Request, R> forProduce(
            ClusterMetadataApi metadata, KafkaHandler<Produce.Request, R> next) {
        return new PinningHandler<>(
                metadata::prepareTopics, request -> request.topicData().stream().map(Produce.RequestTopic::name), next);
    }

    static <R> KafkaHandler<Fetch.Request, R> forFetch(
            ClusterMetadataApi metadata, KafkaHandler<Fetch.Request, R> next) {
        return new PinningHandler<>(
                metadata::prepareTopics,
                request -> request.topics().stream()
                        .flatMap(topic -> topic.topic().isEmpty()
                                ? metadata.topicName(topic.topicId()).stream()
                                : Stream.of(topic.topic())),
                next);
    }

    static <R> KafkaHandler<OffsetCommit.Request, R> forCommit(
            ClusterMetadataApi metadata, KafkaHandler<OffsetCommit.Request, R> next) {
        return new PinningHandler<>(
                metadata::prepareTopics,
                request -> request.topics().stream().map(OffsetCommit.RequestTopic::name),
                next);
    }

    static <R> KafkaHandler<TxnOffsetCommit.Request, R> forTransactionalCommit(
            ClusterMetadataApi metadata, KafkaHandler<TxnOffsetCommit.Request, R> next) {
        return new PinningHandler<>(
                metadata::prepareTopics,
                request -> request.topics().stream().map(TxnOffsetCommit.RequestTopic::name),
                next);
    }

    static <R> KafkaHandler<AddPartitionsToTxn.Request, R> forAddedPartitions(
            ClusterMetadataApi metadata, KafkaHandler<AddPartitionsToTxn.Request, R> next) {
        return new PinningHandler<>(
                metadata::prepareTopics,
                request -> request.v3AndBelowTopics().stream().map(topic -> topic.name()),
                next);
    }

    static <R> KafkaHandler<ListOffsets.Request, R> forListOffsets(
            ClusterMetadataApi metadata, KafkaHandler<ListOffsets.Request, R> next) {
        var lookup = new PinningHandler<ListOffsets.Request, R>(
                metadata::prepareLookups, request -> request.topics().stream().map(topic -> topic.name()), next);
        return new PinningHandler<>(
                metadata::pinForConsumer,
                request -> request.topics().stream()
                        .filter(ConsumerLookups::isFromConsumer)
                        .map(topic -> topic.name()),
                lookup);
    }

    static <R> KafkaHandler<OffsetForLeaderEpoch.Request, R> forEpochLookup(
            ClusterMetadataApi metadata, KafkaHandler<OffsetForLeaderEpoch.Request, R> next) {
        return new PinningHandler<>(
                metadata::prepareLookups, request -> request.topics().stream().map(topic -> topic.topic()), next);
    }

    static <R> KafkaHandler<OffsetFetch.Request, R> forOffsetFetch(
            ClusterMetadataApi metadata, KafkaHandler<OffsetFetch.Request, R> next) {
        var lookup = new PinningHandler<OffsetFetch.Request, R>(
                metadata::prepareLookupsInAllHosts, PinningHandler::topicsOf, next);
        var pinning =
                new PinningHandler<OffsetFetch.Request, R>(metadata::pinForConsumer, PinningHandler::topicsOf, lookup);
        return (request, call) -> {
            var handler = ConsumerLookups.isFromConsumer(request, call) ? pinning : lookup;
            handler.handle(request, call);
        };
    }

    private static Stream<String> topicsOf(OffsetFetch.Request request) {
        var ofGroups = request.groups().stream().flatMap(group -> Stream.ofNullable(group.topics()));
        return Stream.concat(Stream.ofNullable(request.topics()), ofGroups)
                .flatMap(List::stream)
                .map(topic -> topic.name());
    }

    @Override
    public void handle(Q request, KafkaCall<R> call) {
        CompletableFuture<?> prepared = preparation.start(call.context(), () -> topics.apply(request), call::execute);
        if (prepared.isDone()) {
            next.handle(request, call);
        } else {
            call.executeWhenDone(prepared, () -> next.handle(request, call));
        }
    }
}
