package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.protocol.kafka.AdminRejection.Kind;
import io.argosy.broker.protocol.kafka.ResourceBatch.Outcome;
import io.argosy.broker.state.topic.PartTable;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the changes of one admin request, and retries those that fail temporarily until the request's timeout (ADR 125). Only
 * some clients would retry them, and none can tell whether an unconfirmed change took effect. Each round looks up the topics again.
 */
final class TopicChanges {
    /** For a request without a timeout. It is the default request timeout of Kafka's clients. */
    static final int DEFAULT_TIMEOUT_MILLIS = 30_000;

    /** Bounds how long a request holds its memory. */
    private static final Duration TIMEOUT_MAX = Duration.ofMinutes(5);

    /** A replica without a leader may be isolated, so its clients should try another one. */
    private static final Duration WAIT_WITHOUT_LEADER_MAX = Duration.ofSeconds(10);

    private static final Duration DELAY_MIN = Duration.ofMillis(50);
    private static final Duration DELAY_MAX = Duration.ofSeconds(1);

    /** More changes would share fences, and overtake each other. {@link AdminExchange} limits the calls to each broker group. */
    private static final int CONCURRENT_CHANGES = PartTable.FENCES;

    /** Keeps the next batch of each broker group full while one is in flight. */
    private static final int CONCURRENT_BATCHED_CHANGES = 4 * PartTable.FENCES;

    /** @param beforeUnconfirmed the topics before the first attempt that may have taken effect, if there was one */
    record Attempt(TopicLookup topics, Optional<TopicLookup> beforeUnconfirmed) {}

    private final AdminExchange exchange;
    private final List<String> names;
    private final List<UUID> ids;

    /** The time after the request's arrival from which no round starts. The rest is left for the response. */
    private final long roundsEndNanos;

    private volatile boolean isConnectionClosing;
    private int concurrency = CONCURRENT_CHANGES;

    TopicChanges(AdminExchange exchange, int timeoutMillis, Stream<String> names, List<UUID> ids) {
        this.exchange = exchange;
        this.names = names.toList();
        this.ids = ids;
        Duration timeout = Duration.ofMillis(timeoutMillis > 0 ? timeoutMillis : DEFAULT_TIMEOUT_MILLIS);
        this.roundsEndNanos = Math.min(timeout.toNanos(), TIMEOUT_MAX.toNanos()) / 10 * 9;
    }

    /** Starts more actions at a time, because they wait for their batch. */
    TopicChanges inBatches() {
        concurrency = CONCURRENT_BATCHED_CHANGES;
        return this;
    }

    /** Returns a result for each distinct key, in order. The action may throw an {@link AdminRejection}, or fail with one. */
    <T, V> CompletableFuture<List<V>> apply(
            List<T> resources,
            Function<T, String> key,
            BiFunction<T, Attempt, CompletableFuture<V>> action,
            BiFunction<T, AdminRejection, V> rejected) {
        List<Change<T, V>> changes =
                resources.stream()
                        .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
                        .values()
                        .stream()
                        .map(same -> new Change<>(same, action))
                        .toList();
        if (!exchange.reserveResults(changes.size(), AdminExchange.RESULT_BYTES)) {
            return completedFuture(List.of());
        }
        exchange.extendStepsTo(roundsEndNanos);
        exchange.call.onDrain(() -> isConnectionClosing = true);
        var done = new CompletableFuture<Void>();
        runRound(changes, DELAY_MIN.toNanos(), done);
        return done.thenApply(ended -> exchange.toResults(
                changes,
                changes.stream().map(change -> change.outcome).toList(),
                (change, rejection) -> rejected.apply(change.resources.get(0), rejection)));
    }

    private <T, V> void runRound(List<Change<T, V>> changes, long delayNanos, CompletableFuture<Void> done) {
        exchange.forgetFailedConfigs();
        var _ = exchange.withTopics(
                        names.stream(),
                        ids,
                        topics -> ResourceBatch.run(
                                        changes, concurrency, change -> change.attempt(topics), exchange.call::execute)
                                .thenAccept(outcomes -> {
                                    for (int i = 0; i < changes.size(); i++) {
                                        changes.get(i).accept(outcomes.get(i), topics);
                                    }
                                    continueOrEnd(
                                            changes.stream()
                                                    .filter(Change::isPending)
                                                    .toList(),
                                            topics,
                                            delayNanos,
                                            done);
                                }))
                .exceptionally(failure -> {
                    done.completeExceptionally(failure);
                    return null;
                });
    }

    private <T, V> void continueOrEnd(
            List<Change<T, V>> pending, TopicLookup topics, long delayNanos, CompletableFuture<Void> done) {
        long elapsedNanos = exchange.call.elapsedNanos();
        boolean lacksLeader = topics.cluster.leader().isEmpty() && elapsedNanos > WAIT_WITHOUT_LEADER_MAX.toNanos();
        if (pending.isEmpty() || exchange.call.isCancelled() || isConnectionClosing || lacksLeader) {
            pending.stream()
                    .filter(change -> change.beforeUnconfirmed.isPresent())
                    .forEach(Change::timeOut);
            done.complete(null);
        } else if (elapsedNanos + delayNanos > roundsEndNanos) {
            pending.forEach(Change::timeOut);
            done.complete(null);
        } else {
            long nextDelayNanos = Math.min(2 * delayNanos, DELAY_MAX.toNanos());
            exchange.call.executeAfter(delayNanos, () -> runRound(pending, nextDelayNanos, done));
        }
    }

    /** The change of one resource. Its rounds follow each other, so it needs no lock. */
    private static final class Change<T, V> {
        /** More than one if the request repeats the resource. */
        final List<T> resources;

        private final BiFunction<T, Attempt, CompletableFuture<V>> action;
        Optional<TopicLookup> beforeUnconfirmed = Optional.empty();
        Outcome<V> outcome = new Outcome<>(null, null);

        Change(List<T> resources, BiFunction<T, Attempt, CompletableFuture<V>> action) {
            this.resources = resources;
            this.action = action;
        }

        CompletableFuture<V> attempt(TopicLookup topics) {
            if (resources.size() > 1) {
                throw new AdminRejection(KafkaError.INVALID_REQUEST, "a request must name each resource only once");
            }
            return action.apply(resources.get(0), new Attempt(topics, beforeUnconfirmed));
        }

        void accept(Outcome<V> latest, TopicLookup topics) {
            outcome = latest;
            AdminRejection rejection = latest.rejection();
            if (rejection != null && rejection.kind == Kind.UNCONFIRMED && beforeUnconfirmed.isEmpty()) {
                beforeUnconfirmed = Optional.of(topics);
            }
        }

        boolean isPending() {
            AdminRejection rejection = outcome.rejection();
            return rejection != null && rejection.kind != Kind.PERMANENT;
        }

        /** The Java client would retry NOT_CONTROLLER, and then report a timeout without the reason. */
        void timeOut() {
            AdminRejection last = Objects.requireNonNull(outcome.rejection());
            String prefix = beforeUnconfirmed.isPresent() ? "the change may still take effect: " : "";
            outcome = Outcome.rejected(new AdminRejection(KafkaError.REQUEST_TIMED_OUT, prefix + last.reason));
        }
    }
}
