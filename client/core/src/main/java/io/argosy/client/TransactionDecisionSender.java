package io.argosy.client;

import static io.argosy.client.internal.CallFailure.unwrap;

import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.CallFailure.Kind;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.RequestTarget;
import io.argosy.client.internal.StatusCodeClassifier;
import io.argosy.client.internal.send.PendingMessageTicket;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.EndTransactionsRequest;
import io.argosy.proto.v1.EndTransactionsResponse;
import io.argosy.proto.v1.TicketRun;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.Status;
import io.argosy.wire.protocol.Statuses;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends a producer's transaction decisions (commit or rollback) to the cluster. Thread-safe.
 *
 * <p>A decision is normally sent immediately in its own request. Decisions are batched in two cases: while the maximum
 * number of requests to the broker group is in flight, and when the application makes them in the send callbacks of one
 * message batch.
 */
final class TransactionDecisionSender {

    private static final int REQUESTS_IN_FLIGHT_MAX = 4;
    private static final int DECISIONS_PER_REQUEST_MAX = 1024;

    /**
     * The maximum number of commits and rollbacks in one request, for transactional messages that were sent in batches.
     * Brokers accept no more. The limit is high so that one request can commit a whole batch, and the broker need not
     * split the batch.
     */
    private static final int BATCHED_MESSAGE_DECISIONS_MAX = 10_000;

    private static final long UNBATCHED_FALLBACK_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * A commit or rollback that waits to be sent. It needs no timer for its deadline while it waits, because it waits
     * only for requests that have earlier deadlines.
     */
    private record PendingDecision<T>(T decision, String topic, long deadlineNanos, CompletableFuture<Void> result) {

        private String description() {
            return "ending a transaction of topic " + topic;
        }
    }

    private record Decision(PendingMessageTicket halfMessageTicket, boolean commit) {}

    private final ClusterLink link;
    private final RequestHeaderSigner signer;
    private final Duration timeout;
    private final Map<String, IdDecisionQueue> idDecisionQueuesByBrokerGroup = new ConcurrentHashMap<>();
    private final Map<String, TicketDecisionQueue> ticketDecisionQueuesByBrokerGroup = new ConcurrentHashMap<>();

    /**
     * Creates the sender for one producer.
     *
     * @param timeout how long each request is retried
     */
    TransactionDecisionSender(ClusterLink link, RequestHeaderSigner signer, Duration timeout) {
        this.link = link;
        this.signer = signer;
        this.timeout = timeout;
    }

    CompletableFuture<Void> endTransaction(String brokerGroup, EndTransactionRequest request) {
        return idDecisionQueuesByBrokerGroup
                .computeIfAbsent(brokerGroup, IdDecisionQueue::new)
                .add(request, request.getTopic().getName());
    }

    /**
     * Commits or rolls back a transactional message that was sent in a batch. The ticket identifies the message to the
     * broker.
     */
    CompletableFuture<Void> endTransaction(QueueRef queue, PendingMessageTicket ticket, boolean commit) {
        return ticketDecisionQueuesByBrokerGroup
                .computeIfAbsent(queue.group(), TicketDecisionQueue::new)
                .add(new Decision(ticket, commit), queue.topic());
    }

    /**
     * The commits and rollbacks that wait to be sent to one broker group. There is one subclass for each request
     * format. Guarded by its own monitor.
     */
    private abstract class DecisionQueue<T> {
        final String brokerGroup;
        private final Deque<PendingDecision<T>> pendingDecisions = new ArrayDeque<>();
        private int requestsInFlight;

        DecisionQueue(String brokerGroup) {
            this.brokerGroup = brokerGroup;
        }

        /** Returns how many commits and rollbacks the next request may carry. Called with this queue's monitor held. */
        abstract int decisionsPerRequestMax(long nowNanos);

        /**
         * Sends the given commits and rollbacks. When the response arrives, an implementation calls {@link #sendNext}
         * before it completes their futures, so that application callbacks cannot delay the next request.
         */
        abstract void send(List<PendingDecision<T>> ends);

        final CompletableFuture<Void> add(T asked, String topic) {
            PendingDecision<T> end =
                    new PendingDecision<>(asked, topic, link.nanoTime() + timeout.toNanos(), new CompletableFuture<>());
            synchronized (this) {
                pendingDecisions.add(end);
                if (requestsInFlight == REQUESTS_IN_FLIGHT_MAX) {
                    return end.result;
                }
                requestsInFlight++;
            }
            CallbackDeadlockGuard.defer(this::sendNext);
            return end.result;
        }

        final void sendNext() {
            List<PendingDecision<T>> ends = new ArrayList<>();
            List<PendingDecision<T>> late = new ArrayList<>(0);
            long now = link.nanoTime();
            synchronized (this) {
                int endsMax = decisionsPerRequestMax(now);
                while (!pendingDecisions.isEmpty() && ends.size() < endsMax) {
                    PendingDecision<T> next = pendingDecisions.remove();
                    (next.deadlineNanos - now > 0 ? ends : late).add(next);
                }
                if (ends.isEmpty()) {
                    requestsInFlight--;
                }
            }
            late.forEach(end -> end.result.completeExceptionally(new CallFailure(
                    Kind.BUSY, 0, end.description() + " was queued for too long: the cluster cannot be reached")));
            if (!ends.isEmpty()) {
                send(ends);
            }
        }

        final CompletableFuture<EndTransactionsResponse> call(
                EndTransactionsRequest request, List<PendingDecision<T>> ends) {
            return link.request(
                    new RequestTarget.Group(brokerGroup),
                    CallsGrpc.getEndTransactionsMethod(),
                    request,
                    signer,
                    ends.size() == 1 ? ends.get(0).description() : "ending " + ends.size() + " transactions",
                    remainingTime(ends.get(0)),
                    EndTransactionsResponse::getStatus);
        }

        final Duration remainingTime(PendingDecision<T> end) {
            return Duration.ofNanos(Math.max(1, end.deadlineNanos - link.nanoTime()));
        }
    }

    /**
     * Sends the commits and rollbacks of transactional messages that were sent in batches. The broker identifies such
     * messages by consecutive numbers (tickets), so a request lists ranges of numbers. The response lists only the
     * failures.
     */
    private final class TicketDecisionQueue extends DecisionQueue<Decision> {

        TicketDecisionQueue(String brokerGroup) {
            super(brokerGroup);
        }

        @Override
        int decisionsPerRequestMax(long nowNanos) {
            return BATCHED_MESSAGE_DECISIONS_MAX;
        }

        @Override
        void send(List<PendingDecision<Decision>> ends) {
            send(ends, this::sendNext);
        }

        private void send(List<PendingDecision<Decision>> ends, Runnable next) {
            var _ = call(buildRequest(ends), ends).whenComplete((response, failure) -> {
                next.run();
                if (failure != null) {
                    ends.forEach(end -> end.result.completeExceptionally(failure));
                    return;
                }
                List<Status> results = new ArrayList<>(Collections.nCopies(ends.size(), Statuses.OK));
                response.getFailuresList().forEach(failed -> results.set(failed.getNumber(), failed.getStatus()));
                completeAll(ends, results, again -> send(again, () -> {}));
            });
        }

        private EndTransactionsRequest buildRequest(List<PendingDecision<Decision>> ends) {
            EndTransactionsRequest.Builder request =
                    EndTransactionsRequest.newBuilder().setBrokerGroup(brokerGroup);
            int begin = 0;
            for (int i = 1; i <= ends.size(); i++) {
                Decision first = ends.get(begin).decision;
                if (i == ends.size() || !isConsecutive(ends.get(i).decision, ends.get(i - 1).decision)) {
                    request.addRuns(TicketRun.newBuilder()
                            .setTopicId(first.halfMessageTicket.topicId())
                            .setFirstTicket(first.halfMessageTicket.number())
                            .setCount(i - begin)
                            .setCommit(first.commit));
                    begin = i;
                }
            }
            return request.build();
        }

        private static boolean isConsecutive(Decision next, Decision before) {
            return next.halfMessageTicket.number() == before.halfMessageTicket.number() + 1
                    && next.halfMessageTicket.topicId() == before.halfMessageTicket.topicId()
                    && next.commit == before.commit;
        }
    }

    /**
     * Sends commits and rollbacks that identify each transaction by its transaction ID, as RocketMQ's gRPC clients do.
     */
    private final class IdDecisionQueue extends DecisionQueue<EndTransactionRequest> {

        /**
         * Until this time, each commit or rollback is sent in its own request. The time is set when a broker turns out
         * not to support the RPC that ends several transactions at once.
         */
        private long unbatchedUntilNanos;

        private boolean batchingDisabled;

        IdDecisionQueue(String brokerGroup) {
            super(brokerGroup);
        }

        @Override
        int decisionsPerRequestMax(long nowNanos) {
            batchingDisabled &= unbatchedUntilNanos - nowNanos > 0;
            return batchingDisabled ? 1 : DECISIONS_PER_REQUEST_MAX;
        }

        @Override
        void send(List<PendingDecision<EndTransactionRequest>> ends) {
            if (ends.size() == 1) {
                sendUnbatched(ends.get(0), this::sendNext);
            } else {
                sendBatch(ends, this::sendNext);
            }
        }

        private void sendUnbatched(PendingDecision<EndTransactionRequest> end, Runnable next) {
            var _ = link.request(
                            new RequestTarget.Group(brokerGroup),
                            MessagingServiceGrpc.getEndTransactionMethod(),
                            end.decision,
                            signer,
                            end.description(),
                            remainingTime(end),
                            EndTransactionResponse::getStatus)
                    .whenComplete((response, failure) -> {
                        next.run();
                        if (failure == null) {
                            end.result.complete(null);
                        } else {
                            end.result.completeExceptionally(failure);
                        }
                    });
        }

        private void sendBatch(List<PendingDecision<EndTransactionRequest>> ends, Runnable next) {
            EndTransactionsRequest.Builder request = EndTransactionsRequest.newBuilder();
            ends.forEach(end -> request.addEnds(end.decision));
            var _ = call(request.build(), ends).whenComplete((response, failure) -> {
                boolean unknown = failure != null && isUnimplemented(failure);
                if (unknown) {
                    synchronized (this) {
                        batchingDisabled = true;
                        unbatchedUntilNanos = link.nanoTime() + UNBATCHED_FALLBACK_NANOS;
                    }
                }
                next.run();
                if (unknown) {
                    ends.forEach(end -> sendUnbatched(end, () -> {}));
                } else if (failure != null) {
                    ends.forEach(end -> end.result.completeExceptionally(failure));
                } else {
                    completeAll(ends, response.getResultsList(), again -> sendBatch(again, () -> {}));
                }
            });
        }
    }

    /**
     * Returns whether the request failed because the broker is too old to support the RPC that ends several
     * transactions at once.
     */
    private static boolean isUnimplemented(Throwable failure) {
        return unwrap(failure) instanceof CallFailure call && call.kind() == Kind.REFUSED && call.code() == 0;
    }

    /**
     * Completes the future of each commit or rollback with its status from the response. Any that the leader was too
     * busy to process are resent immediately, in an extra request.
     *
     * <p>This cannot loop forever, because each such request is smaller than the previous one. If the leader is too
     * busy for all entries, it rejects the whole request, which is then retried with backoff.
     */
    private static <T> void completeAll(
            List<PendingDecision<T>> ends, List<Status> results, Consumer<List<PendingDecision<T>>> askAgain) {
        List<PendingDecision<T>> again = new ArrayList<>(0);
        for (int i = 0; i < ends.size(); i++) {
            PendingDecision<T> end = ends.get(i);
            if (i < results.size()
                    && StatusCodeClassifier.isSuccess(results.get(i).getCode())) {
                end.result.complete(null);
            } else if (i < results.size()
                    && results.get(i).getCode() == Code.TOO_MANY_REQUESTS
                    && again.size() + 1 < ends.size()) { // A retry must be smaller than this request, or it could loop.
                again.add(end);
            } else {
                end.result.completeExceptionally(
                        i < results.size()
                                ? StatusCodeClassifier.toCallFailure(results.get(i), end.description())
                                : new CallFailure(Kind.UNKNOWN_OUTCOME, 0, end.description() + " got no response"));
            }
        }
        if (!again.isEmpty()) {
            askAgain.accept(again);
        }
    }
}
