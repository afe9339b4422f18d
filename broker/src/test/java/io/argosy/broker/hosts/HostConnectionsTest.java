package io.argosy.broker.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class HostConnectionsTest {

    @Test
    void failedHandshakeIsDescribedWithoutTheDiagnosticsThatGrpcAppends() {
        Status failure = Status.UNAUTHENTICATED
                .withDescription("the cluster secrets of the two sides differ")
                .augmentDescription("Channel Pipeline: [SslHandler#0, DefaultChannelPipeline$TailContext#0]");

        assertThat(HostConnections.describeFailure(new ExecutionException(failure.asRuntimeException())))
                .isEqualTo("the cluster secrets of the two sides differ");
    }
}
