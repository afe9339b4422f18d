package io.argosy.client.internal;

import static io.argosy.client.internal.CallFailure.unwrap;

import io.argosy.proto.v2.Code;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Refreshes a topic's route after a broker has responded with {@code TOPIC_NOT_FOUND}. A topic that is deleted and
 * created again, or restored, can be in another broker group. Name servers learn of that shortly after the brokers, so
 * the lookup is repeated for about three seconds. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class StaleRouteRefresher {

    /** The delay before each lookup of a topic's route. The list's length limits the number of lookups. */
    private static final List<Integer> BACKOFF_MILLIS = List.of(0, 100, 200, 400, 800, 1_600);

    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

    private final ClusterLink link;

    /** The lookups in flight, by topic. Requests that are rejected at the same time share one lookup. */
    private final Map<String, CompletableFuture<Boolean>> routeLookupsByTopic = new ConcurrentHashMap<>();

    private final Set<String> topicsBeingRefreshed = ConcurrentHashMap.newKeySet();

    StaleRouteRefresher(ClusterLink link) {
        this.link = link;
    }

    /**
     * Returns whether a failure suggests a stale route and is safe to retry: the broker reported that it does not have
     * the topic or queue, and no attempt of the request can have taken effect.
     */
    public static boolean isStaleRoute(CallFailure failure) {
        return failure.isRejection() && failure.code() == Code.TOPIC_NOT_FOUND_VALUE && !failure.mayHaveTakenEffect();
    }

    /**
     * Refreshes the route for a rejected request. Route listeners have the new route before the future completes.
     *
     * @param retries how often the request has been retried for this reason
     * @return true if the request should be retried; false if the topic does not exist, the retries are used up, the
     *     deadline comes first or the client is closed. The future never fails.
     */
    public CompletableFuture<Boolean> refreshForRetry(String topic, int retries, long deadlineNanos) {
        if (retries >= BACKOFF_MILLIS.size()) {
            return CompletableFuture.completedFuture(false);
        }
        long pauseNanos = TimeUnit.MILLISECONDS.toNanos(BACKOFF_MILLIS.get(retries));
        long leftNanos = deadlineNanos - link.nanoTime();
        CompletableFuture<Boolean> retry = new CompletableFuture<>();
        if (leftNanos <= pauseNanos
                || !link.tryScheduleNanos(pauseNanos, () -> lookUp(topic).thenAccept(retry::complete))) {
            retry.complete(false);
        } else if (leftNanos < pauseNanos + LOOKUP_TIMEOUT.toNanos()) {
            link.schedule(leftNanos, () -> retry.complete(false));
        }
        return retry;
    }

    /**
     * Runs {@code request}, which picks its broker group from the cached routes. If the broker does not have one of the
     * topics, refreshes the topics' routes and runs the request again.
     */
    public <R> CompletableFuture<R> callWithRetry(
            Collection<String> topics, Duration timeout, Supplier<CompletableFuture<R>> request) {
        return callWithRetry(topics, 0, link.nanoTime() + timeout.toNanos(), request);
    }

    private <R> CompletableFuture<R> callWithRetry(
            Collection<String> topics, int retries, long deadlineNanos, Supplier<CompletableFuture<R>> request) {
        return request.get().exceptionallyCompose(thrown -> {
            if (!(unwrap(thrown) instanceof CallFailure failure && isStaleRoute(failure))) {
                return CompletableFuture.failedFuture(thrown);
            }
            CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
            for (String topic : topics) {
                all = all.thenCombine(refreshForRetry(topic, retries, deadlineNanos), Boolean::logicalAnd);
            }
            return all.thenCompose(retry -> retry
                    ? callWithRetry(topics, retries + 1, deadlineNanos, request)
                    : CompletableFuture.failedFuture(thrown));
        });
    }

    /**
     * Refreshes a topic's route several times over about three seconds. Called after a broker has told a consumer that
     * it does not have the topic.
     *
     * <p>A single refresh may come before the name servers know the new route. The consumer cannot rely on a second
     * error to trigger another refresh: a broker that auto-creates topics lets the next receive request wait instead of
     * rejecting it.
     */
    public void refreshRepeatedly(String topic) {
        if (topicsBeingRefreshed.add(topic)) {
            refreshRepeatedly(topic, 0);
        }
    }

    private void refreshRepeatedly(String topic, int round) {
        if (round == BACKOFF_MILLIS.size()
                || !link.trySchedule(
                        BACKOFF_MILLIS.get(round),
                        () -> lookUp(topic).thenRun(() -> refreshRepeatedly(topic, round + 1)))) {
            topicsBeingRefreshed.remove(topic);
        }
    }

    /** Fetches the route again. Yields false only if a server rejected the lookup or the client is closed. */
    private CompletableFuture<Boolean> lookUp(String topic) {
        CompletableFuture<Boolean> lookup = new CompletableFuture<>();
        CompletableFuture<Boolean> shared = routeLookupsByTopic.putIfAbsent(topic, lookup);
        if (shared != null) {
            return shared;
        }
        link.routes().lookUp(topic, LOOKUP_TIMEOUT).whenComplete((route, thrown) -> {
            routeLookupsByTopic.remove(topic);
            boolean rejected = thrown != null && unwrap(thrown) instanceof CallFailure failure && failure.isRejection();
            lookup.complete(!rejected && !link.isClosed());
        });
        return lookup;
    }
}
