package io.argosy.broker.simulation.leader;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.protocol.rocketmq.RetriedSendResponseRewriter;
import io.argosy.proto.v2.Status;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.protocol.ClientRpcMethod;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A client's connection to one replica, which replaces the gRPC protocol handler. Requests go to the leader in arrival
 * order, wait while there is none, and are retried at the next leader if their outcome is unknown.
 */
final class Connection {

    private static final long LEADER_WAIT_NANOS = 2_500 * VirtualTime.MILLI;
    private static final long DEADLINE_MARGIN_NANOS = 500 * VirtualTime.MILLI;
    private static final long RETRY_DELAY_NANOS = 50 * VirtualTime.MILLI;

    /** The arrival of a request at the replica that has responded to it. */
    record Arrival(long millis, boolean leaderWasDeposed) {}

    interface ResponseListener {
        /** A leader has sent the response. It may never arrive. */
        void onSent(List<ByteString> responses, boolean connectionIsOpen, Arrival arrival);

        void onResponse(List<ByteString> responses);

        /** The response is dropped, and the connection stays open. */
        void onDropped(List<ByteString> responses);

        /** Messages came, and the client had stopped to wait for them. */
        void onLateResponse(List<ByteString> responses);

        /** The leader sent messages when the connection was closed already, or after the call was given up. */
        void onSentAfterCallEnded(List<ByteString> responses);

        /** The connection broke, no answer came in time, or no leader was found; the call may have had its effect. */
        void onFailure();

        /** Decides the fate of a response that the replica passes on to the client. */
        Transit chooseResponseDeliveryOutcome();
    }

    /** The outcome of sending a response from the replica to the client. */
    enum Transit {
        ARRIVES,
        /** The client waits until its request times out. */
        DROPPED,
        /** The client's connection to a relay breaks. Its request fails at once, and the broker notices nothing. */
        DROPPED_BY_RELAY
    }

    private final class Call {
        final String method;
        final ByteString request;
        final long deadlineNanos;
        final long leaderWaitDeadlineNanos;
        final ResponseListener response;
        final long arrivalNanos = simulation.time().nanos();
        final List<Runnable> onCancel = new ArrayList<>();
        Optional<BrokerProcess> targetLeader = Optional.empty();
        int attempt;
        /** A leader may have carried it out. */
        boolean outcomeUnknown;

        /** On its way to the client: no leader is asked any more. */
        boolean answered;

        boolean finished;
        boolean cancelled;

        Call(String method, ByteString request, long timeoutNanos, ResponseListener response) {
            this.method = method;
            this.request = request;
            this.deadlineNanos = arrivalNanos + timeoutNanos;
            this.leaderWaitDeadlineNanos = method.equals("ReceiveMessage")
                    ? deadlineNanos - DEADLINE_MARGIN_NANOS
                    : Math.min(deadlineNanos, arrivalNanos + LEADER_WAIT_NANOS);
            this.response = response;
        }
    }

    private final BrokerSimulation simulation;
    private final BrokerProcess broker;
    private final String clientId;
    private final String language;
    private final String version;
    private final String userAgent;
    private final Runnable onBroken;
    /** Identifies the connection at other replicas. */
    private final Object forwardedConnectionKey = new Object();

    private final List<Call> calls = new ArrayList<>();
    private boolean open = true;
    private long lastArrivalNanos;
    private long latencyNanos;

    /** @param onBroken told to the client if the other end is gone */
    Connection(
            BrokerSimulation simulation,
            BrokerProcess broker,
            String clientId,
            String language,
            String version,
            String userAgent,
            Runnable onBroken) {
        this.simulation = simulation;
        this.broker = broker;
        this.clientId = clientId;
        this.language = language;
        this.version = version;
        this.userAgent = userAgent;
        this.onBroken = onBroken;
        simulation.connections().onOpened(this);
    }

    BrokerProcess broker() {
        return broker;
    }

    boolean isOpen() {
        return open;
    }

    /** Answers take so much longer from now on. */
    void slowDown(long nanos) {
        latencyNanos = nanos;
    }

    void call(String method, MessageLite request, long timeoutNanos, ResponseListener response) {
        Call call = new Call(method, request.toByteString(), timeoutNanos, response);
        calls.add(call);
        broker.runAfter(simulation.group().networkDelayNanos(), () -> {
            broker.leader().clients().touch(clientId, this);
            forwardPendingCalls();
        });
        broker.runAfter(call.leaderWaitDeadlineNanos - simulation.time().nanos(), () -> {
            if (call.targetLeader.isEmpty() && !call.finished) {
                finishCall(call);
                simulation.time().schedule(simulation.group().networkDelayNanos(), response::onFailure);
            }
        });
        simulation.time().schedule(timeoutNanos, () -> {
            if (!call.finished && open) {
                finishCall(call);
                cancel(call);
                response.onFailure();
            }
        });
    }

    private void finishCall(Call call) {
        call.finished = true;
        calls.remove(call);
    }

    /** Hands on what can be handed on now. */
    void forwardPendingCalls() {
        if (!open) {
            return;
        }
        LeadershipView.View view = broker.leadershipView();
        Optional<BrokerProcess> leader = view.isLeader()
                ? Optional.of(broker)
                : view.leader().flatMap(id -> simulation.reachableProcess(broker.machine(), id));
        boolean known = view.isLeader() || view.leader().isPresent();
        for (Call call : pendingCalls()) {
            if (known && call.targetLeader.isPresent() && !call.targetLeader.equals(leader)) {
                call.outcomeUnknown = true;
                requeue(call);
            }
            if (leader.isPresent() && call.targetLeader.isEmpty()) {
                send(call, leader.get());
            }
        }
    }

    private List<Call> pendingCalls() {
        return calls.stream().filter(call -> !call.answered).toList();
    }

    private void requeue(Call call) {
        call.targetLeader = Optional.empty();
        call.attempt++;
    }

    private void send(Call call, BrokerProcess leader) {
        call.targetLeader = Optional.of(leader);
        int attempt = ++call.attempt;
        long now = simulation.time().nanos();
        lastArrivalNanos = Math.max(
                lastArrivalNanos + 1,
                now + (leader == broker ? 0 : simulation.group().networkDelayNanos()));
        Sink sink = new Sink(call, attempt, leader);
        leader.runAfter(lastArrivalNanos - now, () -> {
            if (call.cancelled) {
                return;
            }
            if (leader != broker) {
                leader.leader().clients().touch(clientId, forwardedConnectionKey);
            }
            if (!leader.leadershipView().isLeader()) {
                sink.notLeader();
                return;
            }
            sink.termAtArrival = simulation.group().term();
            sink.arrivalMillis = simulation.time().millis();
            if (call.method.equals("ReceiveMessage")) {
                simulation.checker().onReceiveArrived(clientId);
            }
            leader.handlerFor(call.method)
                    .handle(
                            new CallContext(
                                    clientId,
                                    AuthenticationResult.NONE,
                                    "",
                                    language,
                                    version,
                                    "",
                                    userAgent,
                                    leader.nanoTime()
                                            + call.deadlineNanos
                                            - simulation.time().nanos(),
                                    simulation.time().nanos() - call.arrivalNanos),
                            call.request,
                            sink);
        });
    }

    private void cancel(Call call) {
        call.targetLeader.ifPresent(leader -> leader.runAfter(simulation.group().networkDelayNanos(), () -> {
            call.cancelled = true;
            List<Runnable> actions = List.copyOf(call.onCancel);
            call.onCancel.clear();
            actions.forEach(Runnable::run);
        }));
    }

    /** The client is gone, or its network is: no call of it gets an answer. */
    void close() {
        if (!open) {
            return;
        }
        open = false;
        simulation.connections().onClosed(this);
        List<Call> left = List.copyOf(calls);
        calls.clear();
        left.forEach(call -> {
            call.finished = true;
            cancel(call);
        });
        broker.runAfter(
                simulation.group().networkDelayNanos(),
                () -> broker.leader().clients().onConnectionEnded(clientId, this));
        closeForwardedConnections();
        simulation
                .time()
                .schedule(
                        simulation.group().networkDelayNanos(), () -> left.forEach(call -> call.response.onFailure()));
    }

    private void closeForwardedConnections() {
        for (Machine machine : simulation.group().machines()) {
            machine.process()
                    .filter(process -> process != broker)
                    .ifPresent(process -> process.runAfter(
                            simulation.group().networkDelayNanos(),
                            () -> process.leader().clients().onConnectionEnded(clientId, forwardedConnectionKey)));
        }
    }

    void onBrokerDied(BrokerProcess process) {
        if (process == broker) {
            close();
            simulation.time().schedule(2 * simulation.group().networkDelayNanos(), onBroken);
        } else {
            pendingCalls().stream()
                    .filter(call -> call.targetLeader.equals(Optional.of(process)))
                    .forEach(call -> {
                        call.outcomeUnknown = true;
                        requeue(call);
                    });
            broker.runAfter(RETRY_DELAY_NANOS, this::forwardPendingCalls);
        }
    }

    private final class Sink implements ResponseSink {
        private final Call call;
        private final int attempt;
        private final BrokerProcess leader;
        private final List<ByteString> responses = new ArrayList<>();
        /** The term of the broker group when the request reached the leader. */
        private long termAtArrival;

        private long arrivalMillis;

        Sink(Call call, int attempt, BrokerProcess leader) {
            this.call = call;
            this.attempt = attempt;
            this.leader = leader;
        }

        @Override
        public void next(ByteString response) {
            responses.add(response);
        }

        @Override
        public List<ByteString> errorResponses(Status status) {
            return ClientRpcMethod.findByName(call.method)
                    .orElseThrow()
                    .errorResponse(
                            status,
                            call.request,
                            Instant.ofEpochMilli(leader.machine().millis()));
        }

        @Override
        public void complete() {
            call.response.onSent(
                    responses, open, new Arrival(arrivalMillis, leader.log().lastTermAsLeader() < termAtArrival));
            long back = leader == broker ? 0 : simulation.group().networkDelayNanos();
            broker.runAfter(back, () -> {
                boolean arrives = leader == broker
                        || simulation
                                .reachableProcess(
                                        broker.machine(), leader.machine().id())
                                .filter(leader::equals)
                                .isPresent();
                if (arrives && call.attempt == attempt && !call.finished) {
                    call.answered = true;
                    simulation.time().schedule(simulation.group().networkDelayNanos() + latencyNanos, this::onResponse);
                } else if (call.attempt == attempt && !call.finished) {
                    // The stream that it was to come on has broken.
                    call.outcomeUnknown = true;
                    requeue(call);
                    scheduleRetry();
                } else if (call.attempt == attempt) {
                    call.response.onSentAfterCallEnded(responses);
                }
            });
        }

        private void scheduleRetry() {
            broker.runAfter(RETRY_DELAY_NANOS, () -> {
                forwardPendingCalls();
                if (call.targetLeader.isEmpty() && !call.finished && open) {
                    scheduleRetry();
                }
            });
        }

        private void onResponse() {
            if (call.finished || !open) {
                call.response.onLateResponse(responses);
                return;
            }
            switch (call.response.chooseResponseDeliveryOutcome()) {
                case ARRIVES -> {
                    finishCall(call);
                    boolean maybeStored = call.outcomeUnknown && call.method.equals("SendMessage");
                    call.response.onResponse(
                            maybeStored
                                    ? responses.stream()
                                            .map(RetriedSendResponseRewriter::rewrite)
                                            .toList()
                                    : responses);
                }
                case DROPPED -> call.response.onDropped(responses);
                case DROPPED_BY_RELAY -> {
                    finishCall(call);
                    call.response.onDropped(responses);
                    call.response.onFailure();
                }
            }
        }

        @Override
        public void outcomeUnknown() {
            call.outcomeUnknown = true;
            notLeader();
        }

        @Override
        public void notLeader() {
            broker.runAfter(RETRY_DELAY_NANOS, () -> {
                if (call.attempt == attempt && !call.finished) {
                    requeue(call);
                    forwardPendingCalls();
                }
            });
        }

        @Override
        public boolean isCancelled() {
            return call.cancelled || call.attempt != attempt;
        }

        @Override
        public void onCancel(Runnable action) {
            if (call.cancelled) {
                action.run();
            } else {
                call.onCancel.add(action);
            }
        }
    }
}
