package io.argosy.client;

import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.RequestTarget;
import io.argosy.client.internal.ResponseCallback;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.ServerStreamingCall;
import io.argosy.client.internal.StatusCodeClassifier;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v1.RenewLeasesResponse;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Status;
import io.argosy.wire.grpc.AliasingMarshaller;
import io.argosy.wire.protocol.ConsumerFailureText;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.ProtoTimes;
import io.argosy.wire.protocol.RangeDelivery;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The receive, acknowledge and lease RPCs that push consumers and simple consumers share. Thread-safe. */
final class ReceiveAndAckRpcs {

    /** The queue ID that a receive request carries to let the broker choose the queues to deliver from. */
    private static final int ANY_QUEUE = -1;

    private static final MethodDescriptor<ReceiveMessageRequest, RangeReceiveResponse> RECEIVE_METHOD =
            MessagingServiceGrpc.getReceiveMessageMethod().toBuilder(
                            MessagingServiceGrpc.getReceiveMessageMethod().getRequestMarshaller(),
                            new AliasingMarshaller<>(RangeReceiveResponse.getDefaultInstance()))
                    .build();

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final String group;
    private final Duration timeout;

    /**
     * Creates the RPCs of one consumer.
     *
     * @param timeout how long acknowledgements are retried
     */
    ReceiveAndAckRpcs(ClusterLink link, RequestHeaderSigner signer, String group, Duration timeout) {
        this.link = link;
        this.signer = signer;
        this.group = group;
        this.timeout = timeout;
    }

    /**
     * The parameters of a receive request.
     *
     * @param bytesMax the size limit of the response, which applies only to a push consumer
     * @param invisibleDuration how long the messages are hidden from other consumers; empty for a push consumer, which renews
     *     its leases
     * @param attemptId an ID that is reused after a failed attempt, so that the server returns the same messages again
     */
    record ReceiveOptions(
            String topic,
            String brokerGroup,
            Filter filter,
            int messagesMax,
            int bytesMax,
            Optional<Duration> invisibleDuration,
            Duration longPollTimeout,
            String attemptId) {}

    /** A topic in one broker group. */
    record TopicLocation(String topic, String brokerGroup) {}

    /** The fields that identify a received message to the server, so that its body need not be kept in memory. */
    record MessageHandle(TopicLocation location, String messageId, String receiptHandle) {
        static MessageHandle of(ReceivedMessage message) {
            return new MessageHandle(
                    new TopicLocation(message.topic(), message.queue().group()),
                    message.messageId(),
                    message.receiptHandle());
        }
    }

    /**
     * Starts a receive request. The {@code reply} callback gets the received messages, or an empty list if none arrived
     * before the long-polling timeout.
     */
    Optional<ServerStreamingCall<ReceiveMessageRequest, RangeReceiveResponse>> receive(
            ReceiveOptions receive, ResponseCallback<ReceiveResult> reply) {
        MessageQueue queue = RouteQueue.toProto(signer.namespace(), receive.topic, receive.brokerGroup, ANY_QUEUE);
        ReceiveMessageRequest.Builder request = ReceiveMessageRequest.newBuilder()
                .setGroup(RouteQueue.resource(signer.namespace(), group))
                .setMessageQueue(queue)
                .setFilterExpression(receive.filter.toProto())
                .setBatchSize(receive.messagesMax)
                .setAutoRenew(receive.invisibleDuration.isEmpty())
                .setLongPollingTimeout(ProtoTimes.toProto(receive.longPollTimeout))
                .setAttemptId(receive.attemptId);
        receive.invisibleDuration.ifPresentOrElse(
                time -> request.setInvisibleDuration(ProtoTimes.toProto(time)),
                () -> RangeDelivery.request(LeaseRenewalTerms.setRenewalFlag(request), receive.bytesMax));
        String what = "receiving from topic " + receive.topic + " for group " + group;
        return ServerStreamingCall.start(
                link,
                receive.brokerGroup,
                RECEIVE_METHOD,
                request.build(),
                signer,
                what,
                receive.longPollTimeout.plus(link.settings().requestTimeout()),
                ResponseCallback.of(parts -> unpackResponses(receive, what, parts, reply), reply::onFailure));
    }

    private static void unpackResponses(
            ReceiveOptions receive,
            String what,
            List<RangeReceiveResponse> parts,
            ResponseCallback<ReceiveResult> reply) {
        Status status = Status.newBuilder()
                .setCode(Code.INTERNAL_SERVER_ERROR)
                .setMessage("the response had no status")
                .build();
        boolean whole = false;
        for (RangeReceiveResponse part : parts) {
            status = part.hasStatus() ? part.getStatus() : status;
            whole |= part.hasDeliveryTimestamp();
        }
        if (status.getCode() == Code.OK && !whole && receive.invisibleDuration.isEmpty()) {
            // The response stream ended early, so report a failure. The caller's retry carries the same attempt ID, by
            // which the broker recognizes it and resends the same messages immediately.
            reply.onFailure(new CallFailure(
                    CallFailure.Kind.UNKNOWN_OUTCOME, 0, what + " ended in the middle of the response"));
        } else if (status.getCode() == Code.OK || status.getCode() == Code.MESSAGE_NOT_FOUND) {
            try {
                reply.onResponse(ReceiveResult.decode(new TopicLocation(receive.topic, receive.brokerGroup), parts));
            } catch (FetchedRangeDecoder.CorruptRangeException e) {
                reply.onFailure(new CallFailure(
                        CallFailure.Kind.REFUSED, 0, what + " returned invalid data: " + e.getMessage()));
            }
        } else {
            reply.onFailure(StatusCodeClassifier.toCallFailure(status, what));
        }
    }

    /** Acknowledges one or more messages of one topic in one broker group. Each response entry has its own status. */
    CompletableFuture<AckMessageResponse> ack(List<MessageHandle> messages) {
        return ack(messages.get(0).location, messages.stream().map(ReceiveAndAckRpcs::ackEntry));
    }

    /** Acknowledges ranges of one topic in one broker group. Fails if the broker rejects the whole request. */
    CompletableFuture<Void> ackRanges(List<LeasedRange.Slice> slices) {
        TopicLocation location = slices.get(0).range().location();
        return ack(
                        location,
                        slices.stream().map(slice -> RangeDelivery.setCount(ackEntry(slice.handle()), slice.count())))
                .thenCompose(response -> {
                    if (response.getEntriesCount() > 0 && slices.stream().anyMatch(slice -> slice.count() > 1)) {
                        // An older replica has become the leader since the delivery, and has ignored the counts.
                        return ackRanges(slices.stream()
                                .flatMap(LeasedRange.Slice::singles)
                                .toList());
                    }
                    return StatusCodeClassifier.isSuccess(response.getStatus().getCode())
                            ? CompletableFuture.completedFuture(null)
                            : CompletableFuture.failedFuture(
                                    StatusCodeClassifier.toCallFailure(response.getStatus(), describeAck(location)));
                });
    }

    private CompletableFuture<AckMessageResponse> ack(TopicLocation location, Stream<AckMessageEntry.Builder> entries) {
        AckMessageRequest.Builder request = AckMessageRequest.newBuilder()
                .setGroup(RouteQueue.resource(signer.namespace(), group))
                .setTopic(RouteQueue.resource(signer.namespace(), location.topic));
        entries.forEach(request::addEntries);
        CompletableFuture<AckMessageResponse> result = new CompletableFuture<>();
        link.call(
                new RequestTarget.Group(location.brokerGroup),
                MessagingServiceGrpc.getAckMessageMethod(),
                request.build(),
                signer,
                describeAck(location),
                link.nanoTime() + timeout.toNanos(),
                AckMessageResponse::getStatus,
                ResponseCallback.of(result::complete, result::completeExceptionally));
        return result;
    }

    private static AckMessageEntry.Builder ackEntry(MessageHandle message) {
        return AckMessageEntry.newBuilder().setMessageId(message.messageId).setReceiptHandle(message.receiptHandle);
    }

    private static String describeAck(TopicLocation location) {
        return "acknowledging messages of topic " + location.topic;
    }

    /**
     * Asks the broker to extend this consumer's leases (temporary claims) on the given messages. There must be 1 to
     * {@link LeaseRenewalTerms#RECEIPT_HANDLES_MAX} messages, all of one topic in one broker group.
     */
    CompletableFuture<RenewLeasesResponse> renewLeases(List<MessageHandle> messages, Duration requestTimeout) {
        TopicLocation location = messages.get(0).location;
        RenewLeasesRequest.Builder request = RenewLeasesRequest.newBuilder()
                .setGroup(RouteQueue.resource(signer.namespace(), group))
                .setTopic(RouteQueue.resource(signer.namespace(), location.topic));
        messages.forEach(message -> request.addReceiptHandles(message.receiptHandle));
        return link.request(
                new RequestTarget.Group(location.brokerGroup),
                CallsGrpc.getRenewLeasesMethod(),
                request.build(),
                signer,
                "renewing leases of topic " + location.topic,
                requestTimeout,
                RenewLeasesResponse::getStatus);
    }

    /**
     * Hides a received message from its consumer group for the given duration from now, after which it is redelivered.
     * Stores the broker's new receipt handle in the message.
     */
    CompletableFuture<ChangeInvisibleDurationResponse> changeInvisibleDuration(
            ReceivedMessage message, Duration invisible) {
        return changeInvisibleDuration(MessageHandle.of(message), invisible, "").thenApply(response -> {
            if (!response.getReceiptHandle().isEmpty()) {
                message.receiptHandle(response.getReceiptHandle());
            }
            return response;
        });
    }

    /**
     * Changes how long a received message stays hidden from its consumer group before it is redelivered.
     *
     * @param failure the reason for a push consumer's negative acknowledgement, formatted by
     *     {@link ConsumerFailureText}; may be empty
     */
    CompletableFuture<ChangeInvisibleDurationResponse> changeInvisibleDuration(
            MessageHandle message, Duration invisible, String failure) {
        ChangeInvisibleDurationRequest.Builder request = ChangeInvisibleDurationRequest.newBuilder()
                .setGroup(RouteQueue.resource(signer.namespace(), group))
                .setTopic(RouteQueue.resource(signer.namespace(), message.location.topic))
                .setReceiptHandle(message.receiptHandle())
                .setMessageId(message.messageId())
                .setInvisibleDuration(ProtoTimes.toProto(invisible));
        ConsumerFailureText.addTo(request, failure);
        return link.request(
                new RequestTarget.Group(message.location.brokerGroup),
                MessagingServiceGrpc.getChangeInvisibleDurationMethod(),
                request.build(),
                signer,
                "changing the invisible duration of a message of topic " + message.location.topic,
                timeout,
                ChangeInvisibleDurationResponse::getStatus);
    }
}
