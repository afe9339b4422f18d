package io.argosy.client.sim;

import io.argosy.client.sim.LoopbackCluster.Arrival;
import io.argosy.client.sim.SimulatedHost.Incoming;
import io.argosy.client.sim.SimulatedHost.MethodHandler;
import io.argosy.client.sim.SimulatedHost.Outgoing;
import io.argosy.wire.route.GroupUuidInterceptor;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A gRPC server on a loopback port that passes every call to one simulated replica. */
final class LoopbackServer extends HandlerRegistry {

    private static final Metadata.Key<String> CLIENT_ID =
            Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER);

    private final LoopbackCluster cluster;
    private final int replica;

    private LoopbackServer(LoopbackCluster cluster, int replica) {
        this.cluster = cluster;
        this.replica = replica;
    }

    static Server start(LoopbackCluster cluster, int replica, InetSocketAddress address) throws IOException {
        return NettyServerBuilder.forAddress(address)
                .directExecutor()
                .maxInboundMessageSize(64 << 20)
                .fallbackHandlerRegistry(new LoopbackServer(cluster, replica))
                .intercept(new GroupUuidInterceptor(name ->
                        Optional.of(GroupUuidInterceptor.withHistory(cluster.groupUuid, cluster.recoveredTerm))))
                .build()
                .start();
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
        synchronized (cluster) {
            return cluster.host(replica).method(name).map(this::bind).orElse(null);
        }
    }

    private <Q, R> ServerMethodDefinition<Q, R> bind(MethodHandler<Q, R> handler) {
        return ServerMethodDefinition.create(handler.method(), (call, headers) -> {
            call.request(Integer.MAX_VALUE);
            return new Call<>(handler, call, Objects.requireNonNullElse(headers.get(CLIENT_ID), ""));
        });
    }

    private final class Call<Q, R> extends ServerCall.Listener<Q> implements Outgoing<R> {
        private final ServerCall<Q, R> call;
        private final String clientId;
        private final Incoming<Q> service;
        private int heldRequests;
        private boolean headersSent;
        private boolean closed;

        Call(MethodHandler<Q, R> handler, ServerCall<Q, R> call, String clientId) {
            this.call = call;
            this.clientId = clientId;
            this.service = handler.service().startCall(this);
        }

        @Override
        public void onMessage(Q request) {
            synchronized (cluster) {
                List<Arrival> sends = cluster.recordRequest(replica, clientId, request);
                heldRequests++;
                runWhen(() -> sends.stream().noneMatch(cluster.isHeld), () -> {
                    heldRequests--;
                    service.onMessage(request);
                });
            }
        }

        @Override
        public void onHalfClose() {
            synchronized (cluster) {
                runWhen(() -> heldRequests == 0, service::onHalfClose);
            }
        }

        private void runWhen(BooleanSupplier ready, Runnable task) {
            if (closed) {
                return;
            }
            if (ready.getAsBoolean()) {
                cluster.host(replica).run(task);
            } else {
                cluster.host(replica).runAfter(1, () -> runWhen(ready, task));
            }
        }

        @Override
        public void onCancel() {
            synchronized (cluster) {
                close(Status.CANCELLED);
            }
        }

        @Override
        public void send(R response) {
            if (closed) {
                return;
            }
            if (!headersSent) {
                headersSent = true;
                call.sendHeaders(new Metadata());
            }
            call.sendMessage(cluster.changeResponse(replica, response));
        }

        @Override
        public void close(Status status) {
            if (!closed) {
                closed = true;
                service.onClosed();
                call.close(status, new Metadata());
            }
        }
    }
}
