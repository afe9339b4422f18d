package io.argosy.client.internal.queues;

import com.google.protobuf.ByteString;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.RequestTarget;
import io.argosy.client.internal.ResponseCallback;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.StatusCodeClassifier;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryOffsetPolicy;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.QueryOffsetResponse;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.wire.protocol.CommittedEndPolicy;
import io.argosy.wire.protocol.OldestStoredPolicy;
import io.argosy.wire.protocol.ProtoTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** The RPCs that commit and read a consumer group's offsets, and look up the offsets of a queue. Thread-safe. */
public final class OffsetClient {

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final String group;

    public OffsetClient(ClusterLink link, RequestHeaderSigner signer, String group) {
        this.link = link;
        this.signer = signer;
        this.group = group;
    }

    /** Returns three times the timeout of one attempt, so that several servers can be tried. */
    public Duration defaultTimeout() {
        return link.settings().requestTimeout().multipliedBy(3);
    }

    /**
     * Commits an offset, unless the queue's broker group has been restored or recreated since the offset was read.
     *
     * @param groupUuid the UUID that the broker group had then; empty to commit in any case
     * @param abandoned prevents further attempts once it is true
     */
    CompletableFuture<UpdateOffsetResponse> commit(
            QueueRef queue, long offset, ByteString groupUuid, Duration timeout, BooleanSupplier abandoned) {
        return link.request(
                new RequestTarget.Group(queue.group()),
                MessagingServiceGrpc.getUpdateOffsetMethod(),
                UpdateOffsetRequest.newBuilder()
                        .setGroup(RouteQueue.resource(signer.namespace(), group))
                        .setMessageQueue(toProto(queue))
                        .setOffset(offset)
                        .build(),
                signer.withExpectedBrokerGroup(queue.group(), groupUuid),
                "committing offset " + offset + " of " + queue,
                timeout,
                UpdateOffsetResponse::getStatus,
                abandoned);
    }

    /** Returns the committed offset, or empty if the consumer group has never committed one. */
    public CompletableFuture<OptionalLong> committedOffset(QueueRef queue) {
        CompletableFuture<GetOffsetResponse> response = new CompletableFuture<>();
        String what = "reading the committed offset of " + queue;
        link.call(
                new RequestTarget.Group(queue.group()),
                MessagingServiceGrpc.getGetOffsetMethod(),
                GetOffsetRequest.newBuilder()
                        .setGroup(RouteQueue.resource(signer.namespace(), group))
                        .setMessageQueue(toProto(queue))
                        .build(),
                signer,
                what,
                link.nanoTime() + defaultTimeout().toNanos(),
                GetOffsetResponse::getStatus,
                ResponseCallback.of(response::complete, response::completeExceptionally));
        return response.thenApply(offset -> switch (offset.getStatus().getCode()) {
            case OK -> OptionalLong.of(offset.getOffset());
            case OFFSET_NOT_FOUND, CONSUMER_GROUP_NOT_FOUND, NOT_FOUND -> OptionalLong.empty();
            default -> throw StatusCodeClassifier.toCallFailure(offset.getStatus(), what);
        });
    }

    /** Looks up the offset that {@code policy} selects. Only the TIMESTAMP policy uses {@code time}. */
    public CompletableFuture<Long> queryOffset(QueueRef queue, QueryOffsetPolicy policy, Instant time) {
        var request = QueryOffsetRequest.newBuilder().setQueryOffsetPolicy(policy);
        if (policy == QueryOffsetPolicy.TIMESTAMP) {
            request.setTimestamp(ProtoTimes.toProto(time));
        }
        return queryOffset(queue, request);
    }

    public CompletableFuture<Long> oldestStoredOffset(QueueRef queue) {
        return queryOffset(queue, QueryOffsetRequest.newBuilder().setQueryOffsetPolicyValue(OldestStoredPolicy.NUMBER));
    }

    public CompletableFuture<Long> committedEndOffset(QueueRef queue) {
        return queryOffset(queue, QueryOffsetRequest.newBuilder().setQueryOffsetPolicyValue(CommittedEndPolicy.NUMBER));
    }

    private CompletableFuture<Long> queryOffset(QueueRef queue, QueryOffsetRequest.Builder request) {
        return link.request(
                        new RequestTarget.Group(queue.group()),
                        MessagingServiceGrpc.getQueryOffsetMethod(),
                        request.setMessageQueue(toProto(queue)).build(),
                        signer,
                        "looking up an offset of " + queue,
                        defaultTimeout(),
                        QueryOffsetResponse::getStatus)
                .thenApply(QueryOffsetResponse::getOffset);
    }

    /** Returns the consumer group's committed offset, or the queue's oldest retained offset if that is higher. */
    public CompletableFuture<Long> resumeOffset(QueueRef queue) {
        return committedOffset(queue)
                .thenCombine(
                        queryOffset(queue, QueryOffsetPolicy.BEGINNING, Instant.EPOCH),
                        (committed, beginning) -> Math.max(committed.orElse(beginning), beginning));
    }

    private MessageQueue toProto(QueueRef queue) {
        return RouteQueue.toProto(signer.namespace(), queue.topic(), queue.group(), queue.queueId());
    }
}
