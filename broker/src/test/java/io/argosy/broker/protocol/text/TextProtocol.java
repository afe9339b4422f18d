package io.argosy.broker.protocol.text;

import static io.grpc.protobuf.ProtoUtils.marshaller;
import static io.grpc.stub.ServerCalls.asyncUnaryCall;

import com.google.protobuf.AbstractMessage;
import com.google.protobuf.Int64Value;
import com.google.protobuf.StringValue;
import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.Publisher;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.ClientProtocol;
import io.argosy.proto.v2.Message;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** A minimal client protocol, which appends strings to one queue and fetches them by offset. */
public record TextProtocol(BrokerServices services) implements ClientProtocol {

    public static final QueueName QUEUE = new QueueName("text", 0);
    public static final MethodDescriptor<StringValue, Int64Value> PUBLISH_METHOD =
            methodDescriptor("Text/Publish", StringValue.of(""), Int64Value.of(0));
    public static final MethodDescriptor<Int64Value, StringValue> FETCH_METHOD =
            methodDescriptor("Text/Fetch", Int64Value.of(0), StringValue.of(""));

    private static <Q extends AbstractMessage, R extends AbstractMessage> MethodDescriptor<Q, R> methodDescriptor(
            String name, Q request, R response) {
        return MethodDescriptor.newBuilder(marshaller(request), marshaller(response))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
    }

    @Override
    public ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder("Text")
                .addMethod(PUBLISH_METHOD, asyncUnaryCall(this::publish))
                .addMethod(FETCH_METHOD, asyncUnaryCall(this::fetch))
                .build();
    }

    private CallContext anonymousCaller() {
        var identity = services.authorizer().identify(ClientHeaders.of(new Metadata()));
        long deadline = services.timers().nanoTime() + TimeUnit.MINUTES.toNanos(1);
        return new CallContext("text-client", identity, "", "", "", "", "", deadline, 0);
    }

    private void publish(StringValue text, StreamObserver<Int64Value> response) {
        Message.Builder message = Message.newBuilder().setBody(text.getValueBytes());
        message.getTopicBuilder().setName(QUEUE.topic());
        message.getSystemPropertiesBuilder().setMessageId(UUID.randomUUID().toString());
        var messages = List.of(message.build().toByteString().asReadOnlyByteBuffer());
        var request = new Publisher.SendRequest(messages, 0, Publisher.QueueSelection.PRODUCER, "", false);
        services.api().publisher().send(anonymousCaller(), request, new Completion<>() {
            @Override
            public void complete(Publisher.SendResult result) {
                Publisher.MessageResult stored = result.messages().get(0);
                respond(response, stored.error(), Int64Value.of(stored.offset()));
            }

            @Override
            public void reject(BrokerError error) {
                respond(response, Optional.of(error), Int64Value.of(0));
            }

            @Override
            public void notLeader() {
                response.onError(Status.UNAVAILABLE.asException());
            }

            @Override
            public boolean isCancelled() {
                return false;
            }

            @Override
            public void onCancel(Runnable action) {}
        });
    }

    private void fetch(Int64Value offset, StreamObserver<StringValue> response) {
        BatchReader.Session session = services.batchReader().openSession();
        session.execute(() -> {
            try {
                read(session, session.open(anonymousCaller(), QUEUE, QUEUE.topic(), offset.getValue()), response);
            } catch (BrokerError error) {
                session.close();
                respond(response, Optional.of(error), StringValue.of(""));
            }
        });
    }

    private static void read(
            BatchReader.Session session, BatchReader.Cursor cursor, StreamObserver<StringValue> response) {
        StringJoiner bodies = new StringJoiner(",");
        Optional<BatchReader.Result> result = cursor.read(BatchReader.READ_BYTES_MAX, (range, entry) -> {
            int before = bodies.length();
            var messages = entry.messages(QUEUE.topic());
            for (int i = 0; i < range.count(); i++) {
                bodies.add(body(messages.apply(range.firstOrdinal() + i)));
            }
            return bodies.length() - before;
        });
        if (result.isEmpty()) {
            session.execute(() -> read(session, cursor, response)); // Repeats the read on a disk thread.
            return;
        }
        session.close();
        respond(response, result.get().error(), StringValue.of(bodies.toString()));
    }

    private static String body(ByteBuffer message) {
        try {
            return Message.parseFrom(message).getBody().toStringUtf8();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static <R> void respond(StreamObserver<R> response, Optional<BrokerError> error, R value) {
        if (error.isPresent()) {
            response.onError(
                    Status.ABORTED.withDescription(error.get().code().name()).asException());
        } else {
            response.onNext(value);
            response.onCompleted();
        }
    }
}
