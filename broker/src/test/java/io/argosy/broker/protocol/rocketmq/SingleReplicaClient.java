package io.argosy.broker.protocol.rocketmq;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.util.concurrent.TimeUnit;

/** A client of one connection to one replica, without retries. */
final class SingleReplicaClient {

    private static final int TIMEOUT_SECONDS = 60;

    final ManagedChannel channel;
    private final String clientId;

    SingleReplicaClient(int port, String clientId) {
        this.channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        this.clientId = clientId;
    }

    MessagingServiceGrpc.MessagingServiceBlockingStub blockingStub() {
        return MessagingServiceGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers()))
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    MessagingServiceGrpc.MessagingServiceFutureStub futureStub() {
        return MessagingServiceGrpc.newFutureStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers()))
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    MessagingServiceGrpc.MessagingServiceStub asyncStub() {
        return MessagingServiceGrpc.newStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers()));
    }

    /** On the same connection, as another client. */
    MessagingServiceGrpc.MessagingServiceBlockingStub stubAs(String another) {
        return MessagingServiceGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(another)))
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Uses the same connection, as the RocketMQ gRPC client for that language. */
    MessagingServiceGrpc.MessagingServiceBlockingStub stubForLanguage(String language) {
        Metadata told = new Metadata();
        told.put(Metadata.Key.of("x-mq-language", Metadata.ASCII_STRING_MARSHALLER), language);
        return blockingStub().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(told));
    }

    private Metadata headers() {
        return headers(clientId);
    }

    private static Metadata headers(String clientId) {
        Metadata headers = new Metadata();
        if (!clientId.isEmpty()) {
            headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), clientId);
        }
        return headers;
    }

    static SendMessageRequest newSendRequest(String id) {
        return newSendRequest(id, ByteString.copyFromUtf8("body of " + id));
    }

    static SendMessageRequest newSendRequest(String id, ByteString body) {
        return sendRequest(Message.newBuilder()
                .setTopic(resource("known"))
                .setSystemProperties(propertiesWithId(id))
                .setBody(body));
    }

    void close() throws InterruptedException {
        channel.shutdownNow().awaitTermination(60, TimeUnit.SECONDS);
    }

    static Code sendAndGetStatusCode(MessagingServiceGrpc.MessagingServiceBlockingStub stub, String id) {
        return stub.sendMessage(newSendRequest(id)).getStatus().getCode();
    }
}
