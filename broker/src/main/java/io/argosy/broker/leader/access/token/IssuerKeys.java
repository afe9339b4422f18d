package io.argosy.broker.leader.access.token;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.argosy.proto.v1.IssuerStatus;
import io.argosy.proto.v1.TokenIssuer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.text.ParseException;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the signing keys of one issuer current, in memory and on disk. Thread-safe; no method blocks. */
final class IssuerKeys implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(IssuerKeys.class);

    /** A key that the provider has withdrawn stays valid for at most this time, while the provider is up. */
    private static final long REFRESH_INTERVAL_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** How long the keys stay valid while the provider is down. */
    private static final long KEYS_LIFETIME_MILLIS = TimeUnit.HOURS.toMillis(24);

    /** The pause between fetches, which anyone can cause with a forged token. */
    private static final long PAUSE_MILLIS = 1_000;

    private static final String FETCHED = "fetched";

    record Snapshot(JWKSet keys, long fetchedMillis) {
        boolean isCurrent(long nowMillis) {
            return nowMillis - fetchedMillis < KEYS_LIFETIME_MILLIS;
        }
    }

    private final TokenIssuer issuer;
    private final Path file;
    private final Map<String, String> environment;
    private final InstantSource clock;
    private final ScheduledExecutorService thread;
    private volatile Snapshot snapshot = new Snapshot(new JWKSet(), 0);
    private volatile String problem = "";

    // Guarded by this, because network threads request fetches.
    private @Nullable CompletableFuture<Boolean> requestedFetch;
    private boolean fetchingOrPausing;

    IssuerKeys(TokenIssuer issuer, Path directory, Map<String, String> environment, InstantSource clock) {
        this.issuer = issuer;
        // The keys that were saved for another key address must not serve this one.
        String source = issuer.getUrl() + (issuer.getKeysUrl().isEmpty() ? "" : " " + issuer.getKeysUrl());
        this.file = directory.resolve(UUID.nameUUIDFromBytes(source.getBytes(UTF_8)) + ".json");
        this.environment = environment;
        this.clock = clock;
        this.thread = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread created = new Thread(task, "token-keys");
            created.setDaemon(true);
            return created;
        });
        thread.execute(this::load);
        var _ = thread.scheduleWithFixedDelay(this::requestFetch, 0, REFRESH_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns whether the changed settings of this issuer would fetch the keys in the same way. */
    boolean hasSourceOf(TokenIssuer changed) {
        return changed.getCaCertificates().equals(issuer.getCaCertificates())
                && changed.getKeysUrl().equals(issuer.getKeysUrl());
    }

    Snapshot snapshot() {
        return snapshot;
    }

    /** Returns why the last fetch failed, or an empty string. */
    String problem() {
        return problem;
    }

    IssuerStatus status() {
        Snapshot now = snapshot;
        return IssuerStatus.newBuilder()
                .setUrl(issuer.getUrl())
                .setKeys(now.isCurrent(clock.millis()) ? now.keys.size() : 0)
                .setFetchedMillis(now.fetchedMillis)
                .setProblem(problem)
                .build();
    }

    /** Requests a fetch that begins after this call. The result says whether it has succeeded. */
    synchronized CompletableFuture<Boolean> refresh() {
        if (thread.isShutdown()) {
            return CompletableFuture.completedFuture(false);
        }
        if (requestedFetch == null) {
            requestedFetch = new CompletableFuture<>();
        }
        if (!fetchingOrPausing) {
            fetchingOrPausing = true;
            thread.execute(this::fetchIfRequested);
        }
        return requestedFetch;
    }

    /** Like {@link #refresh}, for a caller that does not wait for the result. */
    void requestFetch() {
        var _ = refresh();
    }

    private void fetchIfRequested() {
        CompletableFuture<Boolean> request;
        synchronized (this) {
            request = requestedFetch;
            requestedFetch = null;
            fetchingOrPausing = request != null;
        }
        if (request == null) {
            return;
        }
        request.complete(fetch());
        synchronized (this) {
            if (!thread.isShutdown()) {
                var _ = thread.schedule(this::fetchIfRequested, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    private boolean fetch() {
        try {
            JWKSet keys = KeySetFetcher.fetch(issuer, environment);
            if (!problem.isEmpty() || !keys.getKeys().equals(snapshot.keys.getKeys())) {
                log.info("fetched the keys of a token issuer issuer={} keys={}", issuer.getUrl(), keys.size());
            }
            snapshot = new Snapshot(keys, clock.millis());
            problem = "";
            save(snapshot);
            return true;
        } catch (IOException | RuntimeException e) {
            String reason =
                    TokenClaims.printable(e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString());
            if (!reason.equals(problem)) {
                log.warn("cannot fetch the keys of a token issuer issuer={} reason={}", issuer.getUrl(), reason);
            }
            problem = reason;
            return false;
        }
    }

    private void load() {
        try {
            if (Files.exists(file)) {
                Map<String, Object> saved = JSONObjectUtils.parse(Files.readString(file));
                snapshot = new Snapshot(JWKSet.parse(saved), JSONObjectUtils.getLong(saved, FETCHED));
            }
        } catch (IOException | ParseException e) {
            log.warn("ignoring the saved keys of a token issuer file={} reason={}", file, e.toString());
        }
    }

    private void save(Snapshot fetched) {
        Path next = file.resolveSibling(file.getFileName() + ".next");
        String json = new JWKSet(fetched.keys.getKeys(), Map.of(FETCHED, fetched.fetchedMillis)).toString();
        try {
            if (thread.isShutdown()) {
                return; // The data directory may be gone, or in use by another process.
            }
            Files.createDirectories(file.resolveSibling(""));
            Files.writeString(
                    next,
                    json,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.DSYNC);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            log.warn(
                    "cannot save the keys of a token issuer; a restart needs the provider file={} reason={}",
                    file,
                    e.toString());
        }
    }

    @Override
    public void close() {
        CompletableFuture<Boolean> request;
        synchronized (this) {
            thread.shutdownNow();
            request = requestedFetch;
        }
        if (request != null) {
            request.complete(false);
        }
    }
}
