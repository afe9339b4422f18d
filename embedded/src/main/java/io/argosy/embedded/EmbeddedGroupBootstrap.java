package io.argosy.embedded;

import io.argosy.raft.RaftNode;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Bootstraps a broker group from replicas that run in this process. */
final class EmbeddedGroupBootstrap {

    private static final Logger log = LoggerFactory.getLogger(EmbeddedGroupBootstrap.class);

    /**
     * The timeout for all attempts to bootstrap the broker group. It is long because, on a busy machine, newly started
     * replicas are slow to respond to each other.
     */
    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(30);
    private static final long RETRY_DELAY_MILLIS = 200;

    private EmbeddedGroupBootstrap() {}

    /** Bootstraps the broker group if its replicas have no data yet, or completes an interrupted bootstrap. */
    static void create(List<RaftNode> replicas) {
        long without = replicas.stream()
                .filter(replica -> replica.status().groupUuid().isEmpty())
                .count();
        if (without == 0) {
            return;
        }
        boolean works = without <= replicas.size() / 2;
        try {
            create(replicas.get(0)::bootstrap, works ? Duration.ZERO : BOOTSTRAP_TIMEOUT);
        } catch (ServerStartException e) {
            if (!works) {
                throw e;
            }
            log.warn("the broker group continues without {} of its replicas: {}", without, e.getMessage());
        }
    }

    /**
     * Bootstraps the broker group, with at least one attempt and retries until the timeout. An attempt may fail because
     * newly started replicas respond slowly, and repeating it is harmless.
     *
     * @param bootstrap starts one attempt, like {@link RaftNode#bootstrap}
     */
    static void create(Supplier<CompletableFuture<UUID>> bootstrap, Duration timeout) {
        long endNanos = System.nanoTime() + timeout.toNanos();
        try {
            while (true) {
                try {
                    bootstrap.get().get(ATTEMPT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                    return;
                } catch (ExecutionException | TimeoutException e) {
                    if (System.nanoTime() - endNanos >= 0) {
                        throw new ServerStartException(
                                ExitCode.START_FAILED,
                                "the broker group could not be created: " + describeFailure(e),
                                e);
                    }
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ServerStartException(ExitCode.START_FAILED, "interrupted", e);
        }
    }

    private static String describeFailure(Exception failure) {
        Throwable cause = failure.getCause();
        return cause instanceof RaftNode.BootstrapException && cause.getMessage() != null
                ? cause.getMessage()
                : failure instanceof TimeoutException
                        ? "its replicas did not respond in time; try again when the machine is less busy"
                        : String.valueOf(cause);
    }
}
