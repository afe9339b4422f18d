package io.argosy.wire.auth;

import io.argosy.wire.name.HostPortFormat;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs rejected peers at most once a second, so that a caller in a retry loop cannot fill the disk. */
final class PeerRejectionLog {

    private static final Logger log = LoggerFactory.getLogger(PeerRejectionLog.class);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;
    private final BiConsumer<String, String> listener;
    private long nextLogNanos;
    private long suppressedCount;

    /**
     * Creates a rate-limited log of rejected peers.
     *
     * @param listener a listener that is called for every rejection, logged or not, with the peer's address (empty if
     *     unknown) and the reason
     */
    PeerRejectionLog(LongSupplier nanoClock, BiConsumer<String, String> listener) {
        this.nanoClock = nanoClock;
        this.listener = listener;
        this.nextLogNanos = nanoClock.getAsLong();
    }

    /**
     * Reports a rejected peer to the listener, and logs it unless another rejection was logged within the last second.
     *
     * @param address the peer's address, or null if the transport does not provide it
     */
    void onRejected(@Nullable SocketAddress address, String reason) {
        listener.accept(address instanceof InetSocketAddress from ? HostPortFormat.format(from) : "", reason);
        write(address, reason);
    }

    private synchronized void write(@Nullable SocketAddress address, String reason) {
        long now = nanoClock.getAsLong();
        if (now - nextLogNanos < 0) {
            suppressedCount++;
            return;
        }
        log.warn("rejected a peer address={} reason={} refusedSinceLastLine={}", address, reason, suppressedCount);
        nextLogNanos = now + INTERVAL_NANOS;
        suppressedCount = 0;
    }
}
