package io.argosy.client.internal;

import io.argosy.wire.access.BearerTokens;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the application's newest token. Its supplier runs on a separate thread, because it may block. */
public final class TokenRefresher implements Supplier<String>, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TokenRefresher.class);

    /** Far below the time for which brokers still accept an expired token. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private final Supplier<String> source;
    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(1),
            task -> {
                Thread created = new Thread(task, "argosy-token");
                created.setDaemon(true);
                return created;
            },
            new ThreadPoolExecutor.DiscardPolicy());

    private volatile String token;
    private boolean failing;

    /**
     * Gets the first token on the calling thread.
     *
     * @throws IllegalArgumentException if the supplier returns something else than a token
     */
    public TokenRefresher(Supplier<String> source) {
        this.source = source;
        this.token = ask();
    }

    @Override
    public String get() {
        return token;
    }

    /** Asks the supplier again, without waiting for it. A failure leaves the previous token in use. */
    public void refresh() {
        thread.execute(() -> {
            try {
                String next = ask();
                if (!next.equals(token)) { // Streams compare the instance first.
                    token = next;
                }
                failing = false;
            } catch (RuntimeException e) {
                if (!failing && !thread.isShutdown()) {
                    log.warn("cannot get a new token; the previous one stays in use reason={}", e.toString());
                }
                failing = true;
            }
        });
    }

    private String ask() {
        return BearerTokens.normalize(Objects.requireNonNullElse(source.get(), ""));
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
