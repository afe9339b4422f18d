package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ConnectionLimitTest {

    private long files = 100;
    private long nowNanos = 12345;
    private final List<Client> open = new ArrayList<>();

    private final ConnectionLimit limit = new ConnectionLimit(
            1000,
            new FileDescriptorCounter() {
                @Override
                public long open() {
                    return files
                            + open.stream().filter(client -> !client.closed).count();
                }

                @Override
                public long max() {
                    return 400;
                }
            },
            () -> nowNanos);

    /** Ended is not closed: that happens on the connection's own thread. */
    private static final class Client implements IdleConnectionTracker.Connection {
        int calls;
        boolean hasActiveCall;
        boolean closed;

        @Override
        public int newestCall() {
            return calls;
        }

        @Override
        public boolean hasCalls() {
            return hasActiveCall;
        }

        @Override
        public void end() {
            closed = true;
        }
    }

    @Test
    void tenthOfTheDescriptorsStaysFreeHoweverManyFilesThereAre() {
        assertThat(openAll()).isEqualTo(400 - 40 - 100);

        files += 30; // The log grows.
        advanceSeconds(2);
        close(20);
        assertThat(openAll()).isZero();
        close(20);
        assertThat(openAll()).isEqualTo(10);
    }

    @Test
    void leastUsedConnectionsAreClosedWhenTheLogNeedsDescriptors() {
        assertThat(openAll()).isEqualTo(260);
        limit.enforce();
        assertThat(ended()).isEmpty();

        files += 3;
        advanceSeconds(2);
        open.forEach(client -> client.calls++);
        open.get(7).calls--;
        open.get(100).calls--;
        open.get(259).calls--;
        limit.enforce();
        assertThat(ended()).containsExactlyInAnyOrder(7, 100, 259);

        advanceSeconds(2);
        limit.enforce();
        assertThat(ended()).hasSize(3);
    }

    @Test
    void idleConnectionIsEventuallyEvicted() {
        openAll();
        open.get(3).hasActiveCall = true;
        limit.enforce();
        advanceSeconds(9);
        open.forEach(client -> client.calls++);
        open.get(3).calls--;
        open.get(4).calls--;
        limit.enforce();
        assertThat(limit.tryOpen(new Client())).isFalse();

        advanceSeconds(2);
        limit.enforce();
        assertThat(limit.tryOpen(new Client())).isTrue();
        assertThat(ended()).containsExactly(4);
        assertThat(limit.tryOpen(new Client())).isFalse();
        assertThat(limit.open()).isEqualTo(260);
    }

    @Test
    void memoryAlsoLimitsConnections() {
        ConnectionLimit small = new ConnectionLimit(3, FileDescriptorCounter.ofProcess(), () -> nowNanos);

        for (int i = 0; i < 3; i++) {
            assertThat(small.tryOpen(new Client())).isTrue();
        }
        assertThat(small.tryOpen(new Client())).isFalse();
        assertThat(small.open()).isEqualTo(3);
        assertThat(small.max()).isEqualTo(3);
    }

    @Test
    void onlyAFewRejectedConnectionsStayOpenToReceiveTheReason() {
        assertThat(limit.mayNotify(client(1, 1001))).isFalse();
        assertThat(limit.mayNotify(client(1, 1002))).isTrue();
        assertThat(limit.mayNotify(client(1, 1003))).isFalse();

        for (int machine = 2; machine <= 10; machine++) {
            assertThat(limit.mayNotify(client(machine, 1001))).isFalse();
            assertThat(limit.mayNotify(client(machine, 1002))).isTrue();
        }
        assertThat(limit.mayNotify(client(11, 1001))).isFalse();
        assertThat(limit.mayNotify(client(11, 1002))).isFalse();

        limit.onNotified();
        assertThat(limit.mayNotify(client(11, 1003))).isFalse();
        assertThat(limit.mayNotify(client(11, 1004))).isTrue();
    }

    private static InetSocketAddress client(int machine, int port) {
        try {
            return new InetSocketAddress(InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) machine}), port);
        } catch (UnknownHostException e) {
            throw new AssertionError("four bytes are an address", e);
        }
    }

    private void advanceSeconds(int seconds) {
        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
    }

    private int openAll() {
        int opened = 0;
        while (true) {
            Client client = new Client();
            if (!limit.tryOpen(client)) {
                return opened;
            }
            open.add(client);
            opened++;
        }
    }

    private void close(int count) {
        for (int i = 0; i < count; i++) {
            limit.closed(open.remove(open.size() - 1));
        }
    }

    private List<Integer> ended() {
        List<Integer> numbers = new ArrayList<>();
        for (int i = 0; i < open.size(); i++) {
            if (open.get(i).closed) {
                numbers.add(i);
            }
        }
        return numbers;
    }
}
