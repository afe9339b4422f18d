package io.argosy.server.listener;

import static io.argosy.server.listener.ConnectionAcceptThrottle.PENDING_LIMIT_CHECKS_MAX;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.netty.shaded.io.netty.channel.ChannelConfig;
import io.grpc.netty.shaded.io.netty.channel.RecvByteBufAllocator.ExtendedHandle;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ConnectionAcceptThrottleTest {
    private final AtomicLong checkedCount = new AtomicLong();
    private final ExtendedHandle throttle = new ConnectionAcceptThrottle(checkedCount::get).newHandle();
    private final ChannelConfig port = new EmbeddedChannel().config();

    @Test
    void checkedConnectionsCauseNoPause() {
        for (int i = 0; i < 2 * PENDING_LIMIT_CHECKS_MAX; i++) {
            assertThat(accept()).isTrue();
            checkedCount.incrementAndGet();
        }
    }

    @Test
    void uncheckedConnectionsPauseAcceptingButNotForever() {
        for (int i = 0; i < PENDING_LIMIT_CHECKS_MAX; i++) {
            assertThat(accept()).isTrue();
        }
        assertThat(accept()).isFalse();

        await().until(port::isAutoRead);
        assertThat(accept()).isTrue();
    }

    /** Accepts one connection as Netty does, and returns whether the port still accepts more. */
    private boolean accept() {
        throttle.reset(port);
        throttle.incMessagesRead(1);
        return port.isAutoRead();
    }
}
