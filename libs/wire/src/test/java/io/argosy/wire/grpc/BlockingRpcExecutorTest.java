package io.argosy.wire.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.StringValue;
import io.argosy.wire.testing.Background;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A heartbeat and a long question on one connection, and so on one network thread. */
class BlockingRpcExecutorTest {

    private static final MethodDescriptor<StringValue, StringValue> BLOCKING_METHOD = method("test.Operators/ask");
    private static final MethodDescriptor<StringValue, StringValue> HEARTBEAT = method("test.Peers/beat");
    private static final Context.Key<String> CONTEXT_KEY = Context.key("mark");

    private final BlockingRpcExecutor blockingExecutor = new BlockingRpcExecutor("questions", 2, 1);
    private final CountDownLatch releaseLatch = new CountDownLatch(1);
    private final CountDownLatch startedLatch = new CountDownLatch(2);
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws Exception {
        InetSocketAddress anywhere = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        server = PeerEndpoints.serverBuilder(anywhere, 1 << 20)
                .addService(ServerInterceptors.intercept(
                        service(BLOCKING_METHOD, this::handle), blockingExecutor, new ContextInterceptor()))
                .addService(service(HEARTBEAT, (beat, responses) -> respond(responses, "alive")))
                .build()
                .start();
        channel = PeerEndpoints.channelBuilder(new InetSocketAddress(anywhere.getAddress(), server.getPort()), 1 << 20)
                .build();
    }

    @AfterEach
    void stop() throws Exception {
        releaseLatch.countDown();
        channel.shutdownNow().awaitTermination(60, TimeUnit.SECONDS);
        server.shutdownNow().awaitTermination(60, TimeUnit.SECONDS);
        blockingExecutor.close();
    }

    @Test
    void blockingCallDoesNotDelayHeartbeats() throws Exception {
        CompletableFuture<StringValue> question = call(BLOCKING_METHOD, "wait");

        assertThat(call(HEARTBEAT, "").get(60, TimeUnit.SECONDS).getValue()).isEqualTo("alive");

        assertThat(question).isNotDone();
        releaseLatch.countDown();
        assertThat(question.get(60, TimeUnit.SECONDS).getValue()).isEqualTo("questions-1 marked");
    }

    @Test
    void excessCallsAreRejectedWithTheReason() throws Exception {
        List<CompletableFuture<StringValue>> taken = new ArrayList<>();
        taken.add(call(BLOCKING_METHOD, "wait"));
        taken.add(call(BLOCKING_METHOD, "wait"));
        assertThat(startedLatch.await(60, TimeUnit.SECONDS)).isTrue();
        taken.add(call(BLOCKING_METHOD, "wait"));

        CompletableFuture<StringValue> tooMuch = call(BLOCKING_METHOD, "wait");

        assertThatThrownBy(() -> tooMuch.get(60, TimeUnit.SECONDS))
                .rootCause()
                .satisfies(failure ->
                        assertThat(Status.fromThrowable(failure).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED))
                .hasMessageContaining("2 calls are in flight and 1 waits: nothing was done, try again in a moment");
        releaseLatch.countDown();
        for (CompletableFuture<StringValue> future : taken) {
            assertThat(future.get(60, TimeUnit.SECONDS).getValue()).endsWith("marked");
        }
    }

    /** Each caller may have one of two threads. */
    @Test
    void slowCallsOfOneCallerDoNotBlockOtherCallers() throws Exception {
        List<CompletableFuture<String>> responses = new ArrayList<>();
        CountDownLatch end = new CountDownLatch(1);
        try (BlockingRpcExecutor fair = new BlockingRpcExecutor("fair", 2, 5)) {
            for (String call : List.of("anna 1", "anna 2", "anna 3", "bob 1")) {
                CompletableFuture<String> response = new CompletableFuture<>();
                responses.add(response);
                ServerCall.Listener<StringValue> listener = new Handler(() -> {
                    if (call.startsWith("anna")) {
                        Background.await(end);
                    }
                    response.complete(call);
                });
                BlockingRpcExecutor.callerContext(call.substring(0, call.indexOf(' ')), Context.ROOT)
                        .run(() -> fair.interceptCall(new NoCall(), new Metadata(), (same, headers) -> listener)
                                .onHalfClose());
            }

            assertThat(responses.get(3).get(60, TimeUnit.SECONDS)).isEqualTo("bob 1");
            assertThat(responses.get(0)).isNotDone();
            end.countDown();
            assertThat(responses.get(2).get(60, TimeUnit.SECONDS)).isEqualTo("anna 3");
        }
    }

    private static final class Handler extends ServerCall.Listener<StringValue> {
        private final Runnable work;

        Handler(Runnable work) {
            this.work = work;
        }

        @Override
        public void onHalfClose() {
            work.run();
        }
    }

    private static final class NoCall extends ServerCall<StringValue, StringValue> {
        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(StringValue response) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<StringValue, StringValue> getMethodDescriptor() {
            return BLOCKING_METHOD;
        }
    }

    @Test
    void handlerFailureIsReturnedToTheCaller() {
        assertThatThrownBy(() -> call(BLOCKING_METHOD, "fail").get(60, TimeUnit.SECONDS))
                .rootCause()
                .satisfies(failure ->
                        assertThat(Status.fromThrowable(failure).getCode()).isEqualTo(Status.Code.INTERNAL));
    }

    private void handle(StringValue question, StreamObserver<StringValue> responses) {
        if (question.getValue().equals("fail")) {
            throw new IllegalStateException("as the test wants it");
        }
        startedLatch.countDown();
        Background.await(releaseLatch);
        respond(responses, Thread.currentThread().getName() + " " + CONTEXT_KEY.get());
    }

    private CompletableFuture<StringValue> call(MethodDescriptor<StringValue, StringValue> method, String text) {
        UnaryResponseFuture<StringValue> response = new UnaryResponseFuture<>();
        ClientCalls.asyncUnaryCall(channel.newCall(method, CallOptions.DEFAULT), StringValue.of(text), response);
        return response.future();
    }

    private static void respond(StreamObserver<StringValue> responses, String text) {
        responses.onNext(StringValue.of(text));
        responses.onCompleted();
    }

    private static ServerServiceDefinition service(
            MethodDescriptor<StringValue, StringValue> method,
            ServerCalls.UnaryMethod<StringValue, StringValue> handler) {
        return ServerServiceDefinition.builder(MethodDescriptor.extractFullServiceName(method.getFullMethodName()))
                .addMethod(method, ServerCalls.asyncUnaryCall(handler))
                .build();
    }

    private static MethodDescriptor<StringValue, StringValue> method(String name) {
        return MethodDescriptor.<StringValue, StringValue>newBuilder()
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .setRequestMarshaller(ProtoUtils.marshaller(StringValue.getDefaultInstance()))
                .setResponseMarshaller(ProtoUtils.marshaller(StringValue.getDefaultInstance()))
                .build();
    }

    /** Sets a context value, which must also be visible on the thread that runs the call. */
    private static final class ContextInterceptor implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            return Contexts.interceptCall(Context.current().withValue(CONTEXT_KEY, "marked"), call, headers, next);
        }
    }
}
