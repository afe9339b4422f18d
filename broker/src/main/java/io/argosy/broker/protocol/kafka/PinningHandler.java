package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ClusterMetadataApi;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Delays a request until its topics are pinned. A rejection would lose records with {@code acks=0}, and would let the next
 * request overtake this one.
 *
 * @param next runs on a worker thread if the request has waited
 */
record PinningHandler<Q, R>(ClusterMetadataApi metadata, Function<Q, Stream<String>> topics, KafkaHandler<Q, R> next)
        implements KafkaHandler<Q, R> {

    static <R> KafkaHandler<Produce.Request, R> forProduce(
            ClusterMetadataApi metadata, KafkaHandler<Produce.Request, R> next) {
        return new PinningHandler<>(
                metadata, request -> request.topicData().stream().map(Produce.RequestTopic::name), next);
    }

    static <R> KafkaHandler<Fetch.Request, R> forFetch(
            ClusterMetadataApi metadata, KafkaHandler<Fetch.Request, R> next) {
        return new PinningHandler<>(
                metadata,
                request -> request.topics().stream()
                        .flatMap(topic -> topic.topic().isEmpty()
                                ? metadata.topicName(topic.topicId()).stream()
                                : Stream.of(topic.topic())),
                next);
    }

    static <R> KafkaHandler<OffsetCommit.Request, R> forCommit(
            ClusterMetadataApi metadata, KafkaHandler<OffsetCommit.Request, R> next) {
        return new PinningHandler<>(
                metadata, request -> request.topics().stream().map(OffsetCommit.RequestTopic::name), next);
    }

    static <R> KafkaHandler<TxnOffsetCommit.Request, R> forTransactionalCommit(
            ClusterMetadataApi metadata, KafkaHandler<TxnOffsetCommit.Request, R> next) {
        return new PinningHandler<>(
                metadata, request -> request.topics().stream().map(TxnOffsetCommit.RequestTopic::name), next);
    }

    @Override
    public void handle(Q request, KafkaCall<R> call) {
        CompletableFuture<?> prepared =
                metadata.prepareTopics(call.context(), () -> topics.apply(request), call::execute);
        if (prepared.isDone()) {
            next.handle(request, call);
        } else {
            call.executeWhenDone(prepared, () -> next.handle(request, call));
        }
    }
}
