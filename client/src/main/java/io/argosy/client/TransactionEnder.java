package io.argosy.client;

import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.Callbacks;
import io.argosy.client.internal.ClientIdentity;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.StatusCodes;
import io.argosy.client.internal.Target;
import io.argosy.client.internal.send.Ticket;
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
 * Sends commit and rollback decisions to the cluster. A single decision is sent immediately. Decisions are batched
 * while the maximum number of requests to their broker group is in flight, and when they come from the callbacks of one
 * sent batch. Thread-safe.
 */
final class TransactionEnder {

    private static final int REQUESTS_MAX = 4;
    private static final int ENDS_MAX = 1024;

    /**
     * The brokers' limit per request. If all decisions of a batch arrive in one request, the batch is released whole.
     */
    private static final int TICKETS_MAX = 10_000;

    private static final long SINGLY_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * A commit or rollback that waits to be sent. Earlier requests have earlier deadlines, so no decision stays queued
     * beyond its own deadline.
     */
    private record End<T>(T asked, String topic, long deadlineNanos, CompletableFuture<Void> result) {

        private String what() {
            return "ending a transaction of topic " + topic;
        }
    }

    private record Decision(Ticket ticket, boolean commit) {}

    private final ClusterLink link;
    private final ClientIdentity identity;
    private final Duration timeout;
    private final Map<String, ByIds> byIds = new ConcurrentHashMap<>();
    private final Map<String, ByTickets> byTickets = new ConcurrentHashMap<>();

    /**
     * Creates the sender for one producer.
     *
     * @param timeout how long each request is retried
     */
    TransactionEnder(ClusterLink link, ClientIdentity identity, Duration timeout) {
        this.link = link;
        this.identity = identity;
        this.timeout = timeout;
    }

    CompletableFuture<Void> end(String brokerGroup, EndTransactionRequest request) {
        return byIds.computeIfAbsent(brokerGroup, ByIds::new)
                .add(request, request.getTopic().getName());
    }

    /** Ends the transaction of a message that was sent in a compact batch. */
    CompletableFuture<Void> end(QueueRef queue, Ticket ticket, boolean commit) {
        return byTickets
                .computeIfAbsent(queue.group(), ByTickets::new)
                .add(new Decision(ticket, commit), queue.topic());
    }

    /** The queue of decisions of one format for one broker group. Guarded by its own monitor. */
    private abstract class Lane<T> {
        final String brokerGroup;
        private final Deque<End<T>> waiting = new ArrayDeque<>();
        private int requests;

        Lane(String brokerGroup) {
            this.brokerGroup = brokerGroup;
        }

        /** Returns the maximum number of decisions in a request that is sent now. Called with the monitor held. */
        abstract int endsMax(long nowNanos);

        /** Sends the decisions. Calls {@link #sendNext} before completing them, so that user code delays no request. */
        abstract void send(List<End<T>> ends);

        final CompletableFuture<Void> add(T asked, String topic) {
            End<T> end = new End<>(asked, topic, link.nanoTime() + timeout.toNanos(), new CompletableFuture<>());
            synchronized (this) {
                waiting.add(end);
                if (requests == REQUESTS_MAX) {
                    return end.result;
                }
                requests++;
            }
            Callbacks.afterwards(this::sendNext);
            return end.result;
        }

        final void sendNext() {
            List<End<T>> ends = new ArrayList<>();
            List<End<T>> late = new ArrayList<>(0);
            long now = link.nanoTime();
            synchronized (this) {
                int endsMax = endsMax(now);
                while (!waiting.isEmpty() && ends.size() < endsMax) {
                    End<T> next = waiting.remove();
                    (next.deadlineNanos - now > 0 ? ends : late).add(next);
                }
                if (ends.isEmpty()) {
                    requests--;
                }
            }
            late.forEach(end -> end.result.completeExceptionally(new CallFailure(
                    CallFailure.Kind.BUSY, 0, end.what() + " was queued for too long: the cluster cannot be reached")));
            if (!ends.isEmpty()) {
                send(ends);
            }
        }

        final CompletableFuture<EndTransactionsResponse> ask(EndTransactionsRequest request, List<End<T>> ends) {
            return link.ask(
                    new Target.Group(brokerGroup),
                    CallsGrpc.getEndTransactionsMethod(),
                    request,
                    identity,
                    ends.size() == 1 ? ends.get(0).what() : "ending " + ends.size() + " transactions",
                    left(ends.get(0)),
                    EndTransactionsResponse::getStatus);
        }

        final Duration left(End<T> end) {
            return Duration.ofNanos(Math.max(1, end.deadlineNanos - link.nanoTime()));
        }
    }

    /** Sends decisions as ranges of tickets. The response lists only the failures. */
    private final class ByTickets extends Lane<Decision> {

        ByTickets(String brokerGroup) {
            super(brokerGroup);
        }

        @Override
        int endsMax(long nowNanos) {
            return TICKETS_MAX;
        }

        @Override
        void send(List<End<Decision>> ends) {
            send(ends, this::sendNext);
        }

        private void send(List<End<Decision>> ends, Runnable next) {
            var unused = ask(request(ends), ends).whenComplete((answer, failure) -> {
                next.run();
                if (failure != null) {
                    ends.forEach(end -> end.result.completeExceptionally(failure));
                    return;
                }
                List<Status> results = new ArrayList<>(Collections.nCopies(ends.size(), Statuses.OK));
                answer.getFailuresList().forEach(failed -> results.set(failed.getNumber(), failed.getStatus()));
                tell(ends, results, again -> send(again, () -> {}));
            });
        }

        private EndTransactionsRequest request(List<End<Decision>> ends) {
            EndTransactionsRequest.Builder request =
                    EndTransactionsRequest.newBuilder().setBrokerGroup(brokerGroup);
            int begin = 0;
            for (int i = 1; i <= ends.size(); i++) {
                Decision first = ends.get(begin).asked;
                if (i == ends.size() || !follows(ends.get(i).asked, ends.get(i - 1).asked)) {
                    request.addRuns(TicketRun.newBuilder()
                            .setTopicId(first.ticket.topicId())
                            .setFirstTicket(first.ticket.number())
                            .setCount(i - begin)
                            .setCommit(first.commit));
                    begin = i;
                }
            }
            return request.build();
        }

        private static boolean follows(Decision next, Decision before) {
            return next.ticket.number() == before.ticket.number() + 1
                    && next.ticket.topicId() == before.ticket.topicId()
                    && next.commit == before.commit;
        }
    }

    /** Sends decisions with their transaction IDs, as the RocketMQ gRPC clients do. */
    private final class ByIds extends Lane<EndTransactionRequest> {

        /** The time until which decisions are sent individually, because the brokers do not support the batch RPC. */
        private long singlyUntilNanos;

        private boolean singly;

        ByIds(String brokerGroup) {
            super(brokerGroup);
        }

        @Override
        int endsMax(long nowNanos) {
            singly &= singlyUntilNanos - nowNanos > 0;
            return singly ? 1 : ENDS_MAX;
        }

        @Override
        void send(List<End<EndTransactionRequest>> ends) {
            if (ends.size() == 1) {
                sendAlone(ends.get(0), this::sendNext);
            } else {
                sendTogether(ends, this::sendNext);
            }
        }

        private void sendAlone(End<EndTransactionRequest> end, Runnable next) {
            var unused = link.ask(
                            new Target.Group(brokerGroup),
                            MessagingServiceGrpc.getEndTransactionMethod(),
                            end.asked,
                            identity,
                            end.what(),
                            left(end),
                            EndTransactionResponse::getStatus)
                    .whenComplete((answer, failure) -> {
                        next.run();
                        if (failure == null) {
                            end.result.complete(null);
                        } else {
                            end.result.completeExceptionally(failure);
                        }
                    });
        }

        private void sendTogether(List<End<EndTransactionRequest>> ends, Runnable next) {
            EndTransactionsRequest.Builder request = EndTransactionsRequest.newBuilder();
            ends.forEach(end -> request.addEnds(end.asked));
            var unused = ask(request.build(), ends).whenComplete((answer, failure) -> {
                boolean unknown = failure != null && isUnknownCall(failure);
                if (unknown) {
                    synchronized (this) {
                        singly = true;
                        singlyUntilNanos = link.nanoTime() + SINGLY_NANOS;
                    }
                }
                next.run();
                if (unknown) {
                    ends.forEach(end -> sendAlone(end, () -> {}));
                } else if (failure != null) {
                    ends.forEach(end -> end.result.completeExceptionally(failure));
                } else {
                    tell(ends, answer.getResultsList(), again -> sendTogether(again, () -> {}));
                }
            });
        }
    }

    /** Returns whether the failure means that an older broker does not support the batch RPC. */
    private static boolean isUnknownCall(Throwable failure) {
        return CallFailure.unwrap(failure) instanceof CallFailure call
                && call.kind() == CallFailure.Kind.REFUSED
                && call.code() == 0;
    }

    /**
     * Completes each decision with its result. Decisions that the leader cannot process now are retried outside the
     * queue, so that they delay no others. A request that has only such decisions is rejected as a whole and retried
     * with backoff, like any other request.
     */
    private static <T> void tell(List<End<T>> ends, List<Status> results, Consumer<List<End<T>>> askAgain) {
        List<End<T>> again = new ArrayList<>(0);
        for (int i = 0; i < ends.size(); i++) {
            End<T> end = ends.get(i);
            if (i < results.size() && StatusCodes.isSuccess(results.get(i).getCode())) {
                end.result.complete(null);
            } else if (i < results.size()
                    && results.get(i).getCode() == Code.TOO_MANY_REQUESTS
                    && again.size() + 1 < ends.size()) { // Each retry is smaller, so this terminates.
                again.add(end);
            } else {
                end.result.completeExceptionally(
                        i < results.size()
                                ? StatusCodes.failure(results.get(i), end.what())
                                : new CallFailure(
                                        CallFailure.Kind.UNKNOWN_OUTCOME, 0, end.what() + " got no response"));
            }
        }
        if (!again.isEmpty()) {
            askAgain.accept(again);
        }
    }
}
