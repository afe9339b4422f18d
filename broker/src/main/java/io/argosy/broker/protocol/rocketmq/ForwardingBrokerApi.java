package io.argosy.broker.protocol.rocketmq;

import static io.argosy.proto.v2.MessagingServiceGrpc.getPullMessageMethod;
import static io.argosy.proto.v2.MessagingServiceGrpc.getQueryOffsetMethod;
import static io.argosy.server.remoting.RemotingRequest.toGrpcResource;
import static io.argosy.wire.protocol.ProtoTimes.toProto;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ConsumerOffsetApi.GroupQueue;
import io.argosy.broker.api.ConsumerOffsetApi.OffsetQuery;
import io.argosy.broker.api.DeadLetterWriteApi.CopyRequest;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.broker.api.GroupMembershipApi.WatchResult;
import io.argosy.broker.api.Publisher.SendRequest;
import io.argosy.broker.api.Publisher.SendResult;
import io.argosy.broker.api.PullByOffsetApi.FollowerPermit;
import io.argosy.broker.api.PullByOffsetApi.PullMode;
import io.argosy.broker.api.PullByOffsetApi.PullRequest;
import io.argosy.broker.api.PullByOffsetApi.PullResult;
import io.argosy.broker.api.QueueLockApi.LockRequest;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.protocol.common.ErrorStatusMapper;
import io.argosy.broker.protocol.remoting.BrokerApi;
import io.argosy.broker.state.message.DeliveryMetadata;
import io.argosy.proto.v1.BuryCopyRequest;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.EnsureTopicRequest;
import io.argosy.proto.v1.LockQueuesRequest;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.QueryOffsetPolicy;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.wire.protocol.Statuses;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Implements the broker API on any replica, for one request of RocketMQ's remoting (TCP) protocol. Each API call is
 * encoded in the format that replicas use to forward gRPC requests, and the response is decoded (ADR 45). The
 * {@link ClientCallRouter} runs the call on the leader, which may be this replica. Admission, quotas, memory limits,
 * metrics and retries after a failover therefore apply as they do to gRPC clients.
 *
 * <p>If a call gets no response, because of a timeout or a closed connection, the remoting request fails directly.
 *
 * @param originalRequest the remoting request, whose connection and user the calls are attributed to
 * @param nanoClock the clock of the calls' deadlines
 */
public record ForwardingBrokerApi(RemotingRequest originalRequest, LongSupplier nanoClock) implements BrokerApi {

    /**
     * The number of an extra protobuf field that replicas add to gRPC messages on behalf of remoting clients. In a send
     * request, it holds the sender ID. In a send response, it holds the message's location. In a consumer's request, it
     * marks the consumer as a remoting client.
     */
    private static final int REMOTING_EXTENSION_FIELD_NUMBER = PullHandlers.REMOTING_EXTENSION_FIELD_NUMBER;

    private static final UnknownFieldSet REMOTING_CONSUMER_MARKER =
            remotingExtensionField(Field.newBuilder().addVarint(1)).build();

    @Override
    public void send(CallContext context, SendRequest request, Completion<SendResult> completion) {
        originalRequest.startInProcessStreamingCall(
                MessagingServiceGrpc.getSendMessageMethod(),
                context.clientId(),
                RemotingSendCodec.encode(request),
                timeout(context),
                responses -> RemotingSendCodec.decode(responses.get(0), completion));
    }

    @Override
    public void pull(CallContext context, PullRequest request, Completion<PullResult> completion) {
        PullMessageRequest.Builder pull = PullMessageRequest.newBuilder()
                .setGroup(toGrpcResource(request.group()))
                .setMessageQueue(toMessageQueue(request.queue()))
                .setOffset(request.offset())
                .setBatchSize(request.messagesMax())
                .setUnknownFields(markerIfRemotingConsumer(request.mode() == PullMode.REMOTING_CONSUMER));
        pull.getFilterExpressionBuilder()
                .setType(request.filter().sql() ? FilterType.SQL : FilterType.TAG)
                .setExpression(request.filter().text());
        pull.setLongPollingTimeout(toProto(request.waitMax()));
        if (request.asksForPermit()) {
            FollowerPermitFields.askForPermit(pull);
        }
        originalRequest.startInProcessStreamingCall(
                getPullMessageMethod(), context.clientId(), pull.build(), timeout(context), responses -> {
                    try {
                        completion.complete(toPullResult(request, responses));
                    } catch (IOException e) {
                        throw new IllegalStateException("the leader's response to a pull cannot be parsed", e);
                    }
                });
    }

    /** Each response holds the status, a message or the next offset. Messages are not fully parsed or copied. */
    private static PullResult toPullResult(PullRequest request, List<ByteString> responses) throws IOException {
        List<DeliveredMessage> messages = new ArrayList<>();
        Status status = Statuses.OK;
        long nextOffset = request.offset();
        Optional<FollowerPermit> permit = Optional.empty();
        for (ByteString response : responses) {
            CodedInputStream in = response.newCodedInput();
            switch (WireFormat.getTagFieldNumber(in.readTag())) {
                case PullMessageResponse.STATUS_FIELD_NUMBER -> status = Status.parseFrom(in.readBytes());
                case PullMessageResponse.NEXT_OFFSET_FIELD_NUMBER -> {
                    PullMessageResponse last = PullMessageResponse.parseFrom(response);
                    nextOffset = last.getNextOffset();
                    permit = FollowerPermitFields.permitOf(last);
                }
                case PullMessageResponse.MESSAGE_FIELD_NUMBER -> {
                    ByteString message = response.substring(response.size() - in.readUInt32());
                    messages.add(new DeliveredMessage(
                            message.asReadOnlyByteBuffer(), deliveryMetadata(request.queue(), in)));
                }
                default -> {}
            }
        }
        return new PullResult(messages, nextOffset, ErrorStatusMapper.toBrokerError(status), permit);
    }

    /** Reads the offset and the store time from the system properties of a message, and skips all other fields. */
    private static DeliveryMetadata deliveryMetadata(QueueName queue, CodedInputStream in) throws IOException {
        long offset = 0;
        Timestamp.Builder stored = Timestamp.newBuilder();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag != lengthDelimitedTag(Message.SYSTEM_PROPERTIES_FIELD_NUMBER)) {
                in.skipField(tag);
                continue;
            }
            int outerLimit = in.pushLimit(in.readUInt32());
            for (int inner = in.readTag(); inner != 0; inner = in.readTag()) {
                if (inner == SystemProperties.QUEUE_OFFSET_FIELD_NUMBER << 3) {
                    offset = in.readInt64();
                } else if (inner == lengthDelimitedTag(SystemProperties.STORE_TIMESTAMP_FIELD_NUMBER)) {
                    stored.mergeFrom(in.readBytes());
                } else {
                    in.skipField(inner);
                }
            }
            in.popLimit(outerLimit);
        }
        return DeliveryMetadata.forPull(
                "", queue.queueId(), offset, stored.getSeconds() * 1000 + stored.getNanos() / 1_000_000);
    }

    private static int lengthDelimitedTag(int field) {
        return field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    }

    @Override
    public void commit(CallContext context, GroupQueue queue, long offset, Completion<EmptyResult> completion) {
        UpdateOffsetRequest update = UpdateOffsetRequest.newBuilder()
                .setGroup(toGrpcResource(queue.group()))
                .setMessageQueue(toMessageQueue(queue.queue()))
                .setOffset(offset)
                .setUnknownFields(markerIfRemotingConsumer(queue.usesRemotingProtocol()))
                .build();
        call(context, MessagingServiceGrpc.getUpdateOffsetMethod(), update, completion, reply -> EmptyResult.DONE);
    }

    @Override
    public void fetchCommitted(CallContext context, GroupQueue queue, Completion<Long> completion) {
        GetOffsetRequest get = GetOffsetRequest.newBuilder()
                .setGroup(toGrpcResource(queue.group()))
                .setMessageQueue(toMessageQueue(queue.queue()))
                .setUnknownFields(markerIfRemotingConsumer(queue.usesRemotingProtocol()))
                .build();
        call(context, MessagingServiceGrpc.getGetOffsetMethod(), get, completion, reply -> reply.getOffset());
    }

    @Override
    public void findOffset(CallContext context, OffsetQuery query, Completion<Long> completion) {
        QueryOffsetRequest.Builder find = QueryOffsetRequest.newBuilder()
                .setMessageQueue(toMessageQueue(query.queue()))
                .setQueryOffsetPolicy(QueryOffsetPolicy.valueOf(query.position().name()));
        query.timestampMillis().ifPresent(millis -> find.setTimestamp(toProto(Instant.ofEpochMilli(millis))));
        call(context, getQueryOffsetMethod(), find.build(), completion, reply -> reply.getOffset());
    }

    @Override
    public void watch(CallContext context, WatchRequest request, Completion<WatchResult> completion) {
        WatchMembersRequest.Builder watch = WatchMembersRequest.newBuilder()
                .setGroup(toGrpcResource(request.group()))
                .setMember(request.member())
                .setConnection(request.connectionId())
                .addAllKnown(request.knownMembers())
                .addAllTopics(request.topics().stream()
                        .map(RemotingRequest::toGrpcResource)
                        .toList())
                .addAllFilters(request.filters())
                .setReplicaId(request.replicaId())
                .setAddress(request.address())
                .setWaitMillis((int) request.waitMax().toMillis())
                .setChangedConnection(request.resubscribedConnectionId());
        if (!request.member().isEmpty()) {
            watch.setMode(request.mode());
        }
        call(
                context,
                ClassicGrpc.getWatchMembersMethod(),
                watch.build(),
                completion,
                response -> new WatchResult(response.getMembersList(), response.getSoughtList()));
    }

    @Override
    public void lock(CallContext context, LockRequest request, Completion<List<Integer>> completion) {
        LockQueuesRequest.Builder lock = LockQueuesRequest.newBuilder()
                .setGroup(toGrpcResource(request.group()))
                .setMember(request.member())
                .setUnlock(request.unlock());
        for (QueueName queue : request.queues()) {
            lock.addQueuesBuilder().setTopic(toGrpcResource(queue.topic())).setQueueId(queue.queueId());
        }
        call(context, ClassicGrpc.getLockQueuesMethod(), lock.build(), completion, reply -> reply.getLockedList());
    }

    @Override
    public void createIfAbsent(CallContext context, String topic, int queueCount, Completion<EmptyResult> completion) {
        EnsureTopicRequest ensure = EnsureTopicRequest.newBuilder()
                .setTopic(toGrpcResource(topic))
                .setQueueCount(queueCount)
                .build();
        call(context, ClassicGrpc.getEnsureTopicMethod(), ensure, completion, reply -> EmptyResult.DONE);
    }

    @Override
    public void copyToDlq(CallContext context, CopyRequest request, Completion<EmptyResult> completion) {
        BuryCopyRequest copy = BuryCopyRequest.newBuilder()
                .setGroup(toGrpcResource(request.group()))
                .setTopic(toGrpcResource(request.source().topic()))
                .setNamedOrigin(toGrpcResource(request.claimedOriginTopic()))
                .setQueueId(request.source().queueId())
                .setOffset(request.offset())
                .setMessage(UnsafeByteOperations.unsafeWrap(request.message()))
                .setAttempts(request.attempts())
                .setReason(request.reason())
                .setSender(request.senderId())
                .build();
        call(context, ClassicGrpc.getBuryCopyMethod(), copy, completion, reply -> EmptyResult.DONE);
    }

    /** Calls a unary gRPC method on the leader. Its response must have a field named "status". */
    private <A extends MessageOrBuilder, R> void call(
            CallContext context,
            MethodDescriptor<?, A> method,
            MessageLite request,
            Completion<R> completion,
            Function<A, R> decoder) {
        originalRequest.callGrpcMethod(method, context.clientId(), request, timeout(context), response -> {
            Object status = response.getField(response.getDescriptorForType().findFieldByName("status"));
            completeWithStatus(completion, (Status) status, decoder.apply(response));
        });
    }

    private Duration timeout(CallContext context) {
        return Duration.ofNanos(Math.max(1, context.deadlineNanos() - nanoClock.getAsLong()));
    }

    private static <R> void completeWithStatus(Completion<R> completion, Status status, R result) {
        ErrorStatusMapper.toBrokerError(status).ifPresentOrElse(completion::reject, () -> completion.complete(result));
    }

    private static MessageQueue toMessageQueue(QueueName queue) {
        return MessageQueue.newBuilder()
                .setTopic(toGrpcResource(queue.topic()))
                .setId(queue.queueId())
                .build();
    }

    private static UnknownFieldSet markerIfRemotingConsumer(boolean remotingConsumer) {
        return remotingConsumer ? REMOTING_CONSUMER_MARKER : UnknownFieldSet.getDefaultInstance();
    }

    private static UnknownFieldSet.Builder remotingExtensionField(Field.Builder value) {
        return UnknownFieldSet.newBuilder().addField(REMOTING_EXTENSION_FIELD_NUMBER, value.build());
    }
}
