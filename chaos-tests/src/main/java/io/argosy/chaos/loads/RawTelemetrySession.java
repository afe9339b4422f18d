package io.argosy.chaos.loads;

import static io.grpc.stub.MetadataUtils.newAttachHeadersInterceptor;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.MessagingServiceGrpc.MessagingServiceStub;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.TelemetryCommand;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A minimal RocketMQ gRPC client, connected to one replica. It declares its settings (client type and
 * subscriptions) and sends heartbeats and messages.
 */
final class RawTelemetrySession implements AutoCloseable {

    private static final Metadata.Key<String> CLIENT_ID =
            Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER);

    private static final Executor RETRY_EXECUTOR =
            CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS, Runnable::run);

    private final ManagedChannel channel;
    private final MessagingServiceStub stub;
    private final HeartbeatRequest heartbeat;
    private final CompletableFuture<TelemetryCommand> response = new CompletableFuture<>();
    private final AtomicInteger transactionCheckCount = new AtomicInteger();
    private volatile boolean ended;

    RawTelemetrySession(String address, String clientId, Settings settings) {
        // With a resolved address and a direct executor, thousands of sessions need no additional threads.
        URI server = URI.create("//" + address);
        channel = NettyChannelBuilder.forAddress(new InetSocketAddress(server.getHost(), server.getPort()))
                .directExecutor()
                .disableRetry()
                .usePlaintext()
                .build();
        Metadata headers = new Metadata();
        headers.put(CLIENT_ID, clientId);
        stub = MessagingServiceGrpc.newStub(channel).withInterceptors(newAttachHeadersInterceptor(headers));
        heartbeat = HeartbeatRequest.newBuilder()
                .setClientType(settings.getClientType())
                .setGroup(settings.getSubscription().getGroup())
                .build();
        stub.telemetry(new ResponseObserver<>(this::onCommand, () -> ended = true))
                .onNext(TelemetryCommand.newBuilder().setSettings(settings).build());
    }

    private void onCommand(TelemetryCommand command) {
        if (command.hasRecoverOrphanedTransactionCommand()) {
            transactionCheckCount.incrementAndGet();
        } else {
            response.complete(command);
        }
    }

    /** Waits for the broker's response to the client settings that this session sent when it connected. */
    TelemetryCommand awaitResponse() throws Exception {
        return response.get(30, TimeUnit.SECONDS);
    }

    /** Returns how many times the broker has asked this client for the status of an open transaction. */
    int transactionCheckCount() {
        return transactionCheckCount.get();
    }

    boolean isConnecting() {
        return !ended && !response.isDone();
    }

    boolean isOpen() {
        return !ended && response.isDone() && response.join().hasSettings();
    }

    /** Sends a message with the RocketMQ clients' timeout, and retries until it is stored or the session is closed. */
    void sendUntilStored(Message message, Runnable onStored) {
        AtomicBoolean stored = new AtomicBoolean();
        Runnable onEnd = () -> {
            if (stored.get()) {
                onStored.run();
            } else if (!channel.isShutdown()) {
                RETRY_EXECUTOR.execute(() -> sendUntilStored(message, onStored));
            }
        };
        stub.withDeadlineAfter(3, TimeUnit.SECONDS)
                .sendMessage(
                        SendMessageRequest.newBuilder().addMessages(message).build(),
                        new ResponseObserver<>(
                                response -> stored.set(response.getStatus().getCode() == Code.OK), onEnd));
    }

    void heartbeat() {
        stub.withDeadlineAfter(10, TimeUnit.SECONDS)
                .heartbeat(heartbeat, new ResponseObserver<>(alive -> {}, () -> {}));
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    /** A stream observer that treats an error as the end of the call, because {@link ReplicaProcessMonitor} detects a failed replica. */
    private record ResponseObserver<T>(java.util.function.Consumer<T> handler, Runnable onEnd)
            implements StreamObserver<T> {
        @Override
        public void onNext(T message) {
            handler.accept(message);
        }

        @Override
        public void onError(Throwable failure) {
            onEnd.run();
        }

        @Override
        public void onCompleted() {
            onEnd.run();
        }
    }
}
