package io.argosy.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.change.TopicRouteWaiter;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.proto.v2.Status;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class TopicRouteWaiterTest {

    @ParameterizedTest
    @EnumSource(names = {"UNAUTHORIZED", "FORBIDDEN"})
    void deniedRouteLookupIsNotRepeated(Code denial) throws IOException {
        AtomicInteger lookups = new AtomicInteger();
        Server broker = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new MessagingServiceGrpc.MessagingServiceImplBase() {
                    @Override
                    public void queryRoute(QueryRouteRequest request, StreamObserver<QueryRouteResponse> response) {
                        lookups.incrementAndGet();
                        response.onNext(QueryRouteResponse.newBuilder()
                                .setStatus(Status.newBuilder().setCode(denial))
                                .build());
                        response.onCompleted();
                    }
                })
                .build()
                .start();
        try {
            Group group = new Group("g1", "", 1, Optional.empty(), List.of());
            TopicRouteWaiter.awaitRoute(
                    ClusterConnectionConfig.local("127.0.0.1:" + broker.getPort(), Path.of("unused")),
                    "orders",
                    new GroupResult<>(
                            group, TopicInfo.newBuilder().setQueueCount(1).build()));
        } finally {
            broker.shutdownNow();
        }
        // On a busy machine, the lookup can time out before it arrives.
        assertThat(lookups).hasValueLessThanOrEqualTo(1);
    }
}
