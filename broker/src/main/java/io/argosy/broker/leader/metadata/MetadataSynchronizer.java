package io.argosy.broker.leader.metadata;

import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.broker.leader.cluster.MetadataLeader.Confirmation;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.raft.ReplicaId;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets requests wait until a leader has confirmed itself, and this replica has applied that leader's topics. Requests share
 * rounds, of which one runs at a time, so the clients that all ask after a failover cost the new leader little. The state
 * belongs to the timer thread.
 */
final class MetadataSynchronizer {
    private static final Logger log = LoggerFactory.getLogger(MetadataSynchronizer.class);

    /** Covers an election, because an error would start the client's back-off. */
    static final Duration WAIT_MAX = Duration.ofMillis(2500);

    /** After this time without a leader, the broker group is down, and waiting would only delay the other broker groups' clients. */
    static final Duration OUTAGE_AFTER = Duration.ofSeconds(10);

    private static final Duration RETRY_DELAY = Duration.ofMillis(50);
    private static final Duration APPLY_CHECK_INTERVAL = Duration.ofMillis(5);

    private final LeadershipView leadership;
    private final Function<ReplicaId, MetadataLeader> leaders;
    private final TopicCatalog topics;
    private final MonotonicScheduler timers;

    /** The waiting requests, with their timeouts. */
    private final IdentityHashMap<CompletableFuture<Optional<Confirmation>>, MonotonicScheduler.Handle> waiting =
            new IdentityHashMap<>();

    /** The requests that arrived before the running round began; empty if none runs. */
    private List<CompletableFuture<Optional<Confirmation>>> inRound = List.of();

    private long currentRound;

    /** Empty while a leader is known, and before the first one. */
    private OptionalLong leaderlessSinceNanos = OptionalLong.empty();

    MetadataSynchronizer(
            LeadershipView leadership,
            Function<ReplicaId, MetadataLeader> leaders,
            TopicCatalog topics,
            MonotonicScheduler timers) {
        this.leadership = leadership;
        this.leaders = leaders;
        this.topics = topics;
        this.timers = timers;
        // The running round is abandoned, because a frozen leader never responds.
        leadership.onChange(() -> timers.schedule(0, this::onLeadershipChanged));
    }

    private void onLeadershipChanged() {
        if (leadership.view().leader().isPresent()) {
            leaderlessSinceNanos = OptionalLong.empty();
        } else if (leaderlessSinceNanos.isEmpty()) {
            leaderlessSinceNanos = OptionalLong.of(timers.nanoTime());
        }
        startRound();
    }

    private boolean isDown() {
        return leaderlessSinceNanos.isPresent()
                && timers.nanoTime() - leaderlessSinceNanos.getAsLong() >= OUTAGE_AFTER.toNanos();
    }

    /** Returns a future that completes on the timer thread; with an empty value after {@link #WAIT_MAX}. Thread-safe. */
    CompletableFuture<Optional<Confirmation>> synchronize() {
        CompletableFuture<Optional<Confirmation>> request = new CompletableFuture<>();
        timers.schedule(0, () -> {
            if (isDown()) {
                request.complete(Optional.empty());
                return;
            }
            waiting.put(request, timers.schedule(WAIT_MAX.toNanos(), () -> end(request, Optional.empty())));
            if (inRound.isEmpty()) {
                startRound();
            }
        });
        return request;
    }

    private void startRound() {
        long round = ++currentRound;
        Optional<ReplicaId> leader = leadership.view().leader();
        inRound = leader.isEmpty() ? List.of() : List.copyOf(waiting.keySet());
        if (inRound.isEmpty()) {
            return;
        }
        var _ = leaders.apply(leader.orElseThrow()).confirm().whenComplete((confirmation, failure) -> {
            if (failure == null) {
                continueRound(round, Duration.ZERO, () -> endRoundOnceApplied(confirmation));
            } else {
                log.debug("the leader did not confirm its leadership leader={}", leader, failure);
                continueRound(round, RETRY_DELAY, this::startRound);
            }
        });
    }

    private void continueRound(long round, Duration delay, Runnable step) {
        timers.schedule(delay.toNanos(), () -> {
            if (round == currentRound) {
                step.run();
            }
        });
    }

    private void endRoundOnceApplied(Confirmation confirmation) {
        if (topics.version() < confirmation.topicsVersion() && !waiting.isEmpty()) {
            continueRound(currentRound, APPLY_CHECK_INTERVAL, () -> endRoundOnceApplied(confirmation));
            return;
        }
        inRound.forEach(request -> end(request, Optional.of(confirmation)));
        startRound();
    }

    private void end(CompletableFuture<Optional<Confirmation>> request, Optional<Confirmation> result) {
        MonotonicScheduler.Handle timeout = waiting.remove(request);
        if (timeout != null) {
            timeout.cancel();
            request.complete(result);
        }
    }
}
