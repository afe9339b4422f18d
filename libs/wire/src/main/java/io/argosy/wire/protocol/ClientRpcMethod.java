package io.argosy.wire.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.wire.grpc.ProtobufFieldLimit;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A request-response RPC of the RocketMQ gRPC protocol or of {@link CallsGrpc Argosy's extensions}. The bidirectional
 * Telemetry stream is excluded. The methods of {@link ClassicGrpc} are internal: servers call them on behalf of
 * remoting clients.
 *
 * <p>Instances are created from the service descriptors. Constants exist only for the methods that other code refers
 * to.
 */
public final class ClientRpcMethod {

    private static final Map<String, ClientRpcMethod> METHODS_BY_NAME = Stream.of(
                    MessagingServiceGrpc.getServiceDescriptor(),
                    CallsGrpc.getServiceDescriptor(),
                    ClassicGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .filter(method -> method.getType() != MethodType.BIDI_STREAMING)
            .map(ClientRpcMethod::new)
            .collect(Collectors.toUnmodifiableMap(ClientRpcMethod::bareName, Function.identity()));

    public static final ClientRpcMethod QUERY_ROUTE = of(MessagingServiceGrpc.getQueryRouteMethod());
    public static final ClientRpcMethod HEARTBEAT = of(MessagingServiceGrpc.getHeartbeatMethod());
    public static final ClientRpcMethod SEND_MESSAGE = of(MessagingServiceGrpc.getSendMessageMethod());
    public static final ClientRpcMethod QUERY_ASSIGNMENT = of(MessagingServiceGrpc.getQueryAssignmentMethod());
    public static final ClientRpcMethod RECEIVE_MESSAGE = of(MessagingServiceGrpc.getReceiveMessageMethod());
    public static final ClientRpcMethod ACK_MESSAGE = of(MessagingServiceGrpc.getAckMessageMethod());
    public static final ClientRpcMethod PULL_MESSAGE = of(MessagingServiceGrpc.getPullMessageMethod());
    public static final ClientRpcMethod UPDATE_OFFSET = of(MessagingServiceGrpc.getUpdateOffsetMethod());
    public static final ClientRpcMethod GET_OFFSET = of(MessagingServiceGrpc.getGetOffsetMethod());
    public static final ClientRpcMethod END_TRANSACTION = of(MessagingServiceGrpc.getEndTransactionMethod());
    public static final ClientRpcMethod NOTIFY_CLIENT_TERMINATION =
            of(MessagingServiceGrpc.getNotifyClientTerminationMethod());
    public static final ClientRpcMethod CHANGE_INVISIBLE_DURATION =
            of(MessagingServiceGrpc.getChangeInvisibleDurationMethod());
    public static final ClientRpcMethod RECALL_MESSAGE = of(MessagingServiceGrpc.getRecallMessageMethod());
    public static final ClientRpcMethod SEND_TOGETHER = of(CallsGrpc.getSendTogetherMethod());

    private final MethodDescriptor<?, ?> descriptor;
    private final Message requestPrototype;
    private final Message responsePrototype;

    private ClientRpcMethod(MethodDescriptor<?, ?> descriptor) {
        this.descriptor = descriptor;
        this.requestPrototype = prototype(descriptor.getRequestMarshaller());
        this.responsePrototype = prototype(descriptor.getResponseMarshaller());
    }

    private static Message prototype(Marshaller<?> marshaller) {
        return (Message) ((PrototypeMarshaller<?>) marshaller).getMessagePrototype();
    }

    private static ClientRpcMethod of(MethodDescriptor<?, ?> descriptor) {
        return findByName(String.valueOf(descriptor.getBareMethodName())).orElseThrow();
    }

    public static Collection<ClientRpcMethod> all() {
        return METHODS_BY_NAME.values();
    }

    /** Returns the method with the given name, which excludes the service name. */
    public static Optional<ClientRpcMethod> findByName(String bareName) {
        return Optional.ofNullable(METHODS_BY_NAME.get(bareName));
    }

    public MethodDescriptor<?, ?> descriptor() {
        return descriptor;
    }

    /** Returns the name without the service, for example {@code SendMessage}. */
    public String bareName() {
        return String.valueOf(descriptor.getBareMethodName());
    }

    @Override
    public String toString() {
        return bareName();
    }

    /**
     * Returns whether parsing the request would create too many objects. Always false for SendMessage, whose requests
     * the broker scans without parsing them into objects.
     */
    public boolean hasTooManyFields(ByteString bytes) {
        return this != SEND_MESSAGE && ProtobufFieldLimit.isExceeded(requestPrototype.getDescriptorForType(), bytes);
    }

    public Message parseRequest(ByteString bytes) throws InvalidProtocolBufferException {
        return requestPrototype.getParserForType().parseFrom(bytes);
    }

    /**
     * Returns the serialized response messages that reject a request with the given status.
     *
     * @param rejected the rejected request, which may be malformed
     */
    public List<ByteString> errorResponse(Status status, ByteString rejected, Instant now) {
        Message.Builder reply = responsePrototype
                .newBuilderForType()
                .setField(responsePrototype.getDescriptorForType().findFieldByName("status"), status);
        if (this == CHANGE_INVISIBLE_DURATION) {
            copyReceiptHandle(reply, hasTooManyFields(rejected) ? ByteString.EMPTY : rejected);
        }
        ByteString said = reply.build().toByteString();
        return this == RECEIVE_MESSAGE ? List.of(said, deliveryTimestampResponse(now)) : List.of(said);
    }

    private static ByteString deliveryTimestampResponse(Instant now) {
        return ReceiveMessageResponse.newBuilder()
                .setDeliveryTimestamp(ProtoTimes.toProto(now))
                .build()
                .toByteString();
    }

    /**
     * Copies the request's receipt handle, which identifies a delivered message, into the error response. RocketMQ's
     * Java and Go clients replace their handle with the returned one before they check the status. With an empty
     * handle, they could no longer acknowledge the message.
     */
    private static void copyReceiptHandle(Message.Builder response, ByteString rejected) {
        try {
            String handle = ChangeInvisibleDurationRequest.parseFrom(rejected).getReceiptHandle();
            response.setField(response.getDescriptorForType().findFieldByName("receipt_handle"), handle);
        } catch (InvalidProtocolBufferException e) {
            // A malformed request has no handle to copy, and the status already reports the error.
            response.clearField(response.getDescriptorForType().findFieldByName("receipt_handle"));
        }
    }
}
