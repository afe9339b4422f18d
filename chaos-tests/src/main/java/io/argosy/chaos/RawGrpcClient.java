package io.argosy.chaos;

import static io.grpc.Metadata.ASCII_STRING_MARSHALLER;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc.MessagingServiceBlockingStub;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Calls the RocketMQ gRPC service directly, without a client library, so that tests can send invalid requests. */
public final class RawGrpcClient implements AutoCloseable {

    private static final Metadata.Key<String> CLIENT_ID = Metadata.Key.of("x-mq-client-id", ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> LANGUAGE = Metadata.Key.of("x-mq-language", ASCII_STRING_MARSHALLER);

    private final ManagedChannel channel;
    private final String clientId;

    public RawGrpcClient(String address, String clientId) {
        this.channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
        this.clientId = clientId;
    }

    MessagingServiceBlockingStub stub() {
        Metadata headers = new Metadata();
        headers.put(CLIENT_ID, clientId);
        // Declare the client's language. Protobuf encodes queue ID 0 like an unset queue ID, and the server uses the
        // language to decide which of the two the client means.
        headers.put(LANGUAGE, "JAVA");
        return anonymousStub().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    MessagingServiceBlockingStub anonymousStub() {
        return MessagingServiceGrpc.newBlockingStub(channel).withDeadlineAfter(ProcessCluster.REQUEST_TIMEOUT);
    }

    static Resource resource(String name) {
        return Resource.newBuilder().setName(name).build();
    }

    /** Returns a builder for a valid message, which a test can then make invalid. */
    public static Message.Builder message(String topic, String id, String body) {
        return Message.newBuilder()
                .setTopic(resource(topic))
                .setSystemProperties(SystemProperties.newBuilder()
                        .setMessageId(id)
                        .setMessageType(MessageType.NORMAL)
                        .setQueueId(0))
                .setBody(ByteString.copyFromUtf8(body));
    }

    public SendMessageResponse send(Message message) {
        return stub().sendMessage(
                        SendMessageRequest.newBuilder().addMessages(message).build());
    }

    /** Reads all messages of a queue, starting at its first offset. */
    List<Message> readQueue(String topic, int queueId) {
        List<Message> messages = new ArrayList<>();
        long offset = 0;
        while (true) {
            Iterator<PullMessageResponse> response = stub().pullMessage(PullMessageRequest.newBuilder()
                    .setGroup(resource("reader"))
                    .setMessageQueue(io.argosy.proto.v2.MessageQueue.newBuilder()
                            .setTopic(resource(topic))
                            .setId(queueId))
                    .setOffset(offset)
                    .setBatchSize(32)
                    .setLongPollingTimeout(Duration.getDefaultInstance())
                    .build());
            int before = messages.size();
            long asked = offset;
            while (response.hasNext()) {
                PullMessageResponse part = response.next();
                if (part.hasMessage()) {
                    messages.add(part.getMessage());
                } else if (part.hasNextOffset()) {
                    offset = part.getNextOffset();
                }
            }
            // An empty response means the end of the queue only if the offset did not advance. A pull from an offset
            // that retention has deleted is also empty, but advances the offset.
            if (messages.size() == before && offset == asked) {
                return messages;
            }
        }
    }

    List<String> readBodies(String topic, int queueId) {
        return readQueue(topic, queueId).stream()
                .map(message -> message.getBody().toStringUtf8())
                .toList();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
