package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.RecordReader;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.restore.RestorePoints;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link RecordReader}, and holds the dependencies of its requests. Thread-safe. */
public final class RecordReadService implements RecordReader {
    private static final Logger log = LoggerFactory.getLogger(RecordReadService.class);

    final QueueIndex queues;
    final RestorePoints restorePoints;
    final TopicAccessChecker topicAccess;
    final LeadershipView leadership;
    final MonotonicScheduler timers;
    final BooleanSupplier skipsCutOffsets;
    private final BatchLoader loader;
    private final Supplier<CompletableFuture<Long>> quorumRound;

    /** Ordered, so that a simulation is repeatable. */
    private final Set<ReadSession> sessions = Collections.synchronizedSet(new LinkedHashSet<>());

    /** @param quorumRound confirms that this replica is the leader and has applied all committed entries */
    public RecordReadService(
            QueueIndex queues,
            RestorePoints restorePoints,
            BatchLoader loader,
            TopicAccessChecker topicAccess,
            LeadershipView leadership,
            Supplier<CompletableFuture<Long>> quorumRound,
            MonotonicScheduler timers,
            BooleanSupplier skipsCutOffsets) {
        this.queues = queues;
        this.restorePoints = restorePoints;
        this.loader = loader;
        this.topicAccess = topicAccess;
        this.leadership = leadership;
        this.quorumRound = quorumRound;
        this.timers = timers;
        this.skipsCutOffsets = skipsCutOffsets;
        leadership.onChange(
                () -> List.copyOf(sessions).forEach(session -> session.currentFetch.ifPresent(RecordFetch::wake)));
    }

    @Override
    public Session openSession() {
        ReadSession session = new ReadSession();
        sessions.add(session);
        return session;
    }

    @Override
    public int historyEpoch() {
        return restorePoints.epoch();
    }

    /** Runs a quorum round, and tells the callback on any thread whether it has confirmed this leader. */
    void confirmLeadership(Consumer<Boolean> callback) {
        var _ = quorumRound.get().whenComplete((index, failure) -> callback.accept(failure == null));
    }

    /** Throws if the topic was deleted. Call this after reading offsets, because those of a purged topic are 0. */
    void requireTopic(int topicId) {
        if (topicAccess.topics().topic(topicId).isEmpty()) {
            throw new BrokerError(ErrorCode.TOPIC_NOT_FOUND, "the topic was deleted");
        }
    }

    /** Returns the error for a read that has thrown an exception, and logs an unexpected one. */
    static BrokerError errorOf(RuntimeException failure, Caller caller) {
        if (failure instanceof BrokerError error) {
            return error;
        }
        if (failure instanceof TrimmedException
                || failure instanceof CorruptEntryException
                || failure instanceof NotCommittedException
                || failure instanceof StoreClosedException) {
            return new BrokerError(ErrorCode.HA_NOT_AVAILABLE, "messages cannot be read now: " + failure.getMessage());
        }
        log.error("cannot read records clientId={}", caller.clientId(), failure);
        return new BrokerError(ErrorCode.INTERNAL_ERROR, "messages cannot be read now");
    }

    final class ReadSession implements Session {
        final BatchLoader.Reader batches = loader.openReader();
        final FetchReadAhead readAhead = new FetchReadAhead(queues, batches, timers);
        volatile Optional<RecordFetch> currentFetch = Optional.empty();

        /** The first queue left out of the last response, if a limit of the broker ended it. The next fetch reads it first. */
        Optional<QueueName> nextQueue = Optional.empty();

        /** The time since which the requested offsets have been beyond this follower's end. */
        Optional<Long> aheadSinceNanos = Optional.empty();

        @Override
        public Runnable fetch(Caller caller, Request request, Sink sink, Completion<List<QueueResult>> completion) {
            RecordFetch fetch = new RecordFetch(RecordReadService.this, this, caller, request, sink, completion);
            currentFetch = Optional.of(fetch);
            completion.onCancel(fetch::wake);
            readAhead.stop(fetch::wake);
            return fetch::stopWaiting;
        }

        @Override
        public void findOffsets(Caller caller, List<OffsetQuery> queries, Completion<List<OffsetResult>> completion) {
            var lookup = new RecordOffsetLookup(RecordReadService.this, batches, caller, queries, completion);
            confirmLeadership(confirmed -> {
                if (confirmed) {
                    lookup.start();
                } else {
                    completion.notLeader();
                }
            });
        }

        @Override
        public void close() {
            sessions.remove(this);
            readAhead.close();
            batches.close();
        }
    }
}
