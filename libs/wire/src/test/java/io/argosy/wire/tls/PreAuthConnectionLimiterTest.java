package io.argosy.wire.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PreAuthConnectionLimiterTest {

    private final PreAuthConnectionLimiter limiter = new PreAuthConnectionLimiter();

    private static EmbeddedChannel connect(PreAuthConnectionLimiter.ConnectionGuard caller) {
        EmbeddedChannel connection = new EmbeddedChannel();
        connection.freezeTime();
        connection.pipeline().addFirst(caller);
        return connection;
    }

    private static boolean isOpenAfter(long seconds, EmbeddedChannel connection) {
        connection.advanceTimeBy(seconds, TimeUnit.SECONDS);
        connection.runPendingTasks();
        return connection.isOpen();
    }

    /** A certificate of the authority carries it through the handshake, and users may have one. */
    @Test
    void unauthenticatedConnectionIsClosed() {
        EmbeddedChannel connection = connect(limiter.newGuard());

        assertThat(isOpenAfter(PreAuthConnectionLimiter.AUTH_TIMEOUT_SECONDS - 1, connection))
                .isTrue();
        assertThat(isOpenAfter(1, connection)).isFalse();
    }

    @Test
    void authenticatedConnectionStaysOpen() {
        PreAuthConnectionLimiter.ConnectionGuard caller = limiter.newGuard();
        EmbeddedChannel connection = connect(caller);

        caller.markAuthenticated();

        assertThat(isOpenAfter(2 * PreAuthConnectionLimiter.AUTH_TIMEOUT_SECONDS, connection))
                .isTrue();
    }
}
