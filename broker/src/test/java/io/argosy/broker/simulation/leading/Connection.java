package io.argosy.broker.simulation.leading;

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
 * One connection of a client to one replica, and the way of its calls to the leader: in order of arrival, held while
 * there is none, repeated at the next one if their outcome is unknown. It stands for the door of production, whose
 * classes hang on gRPC.
 */
final class Connection {

    private static final long HOLD_NANOS = 2_500 * VirtualTime.MILLI;
    private static final long ANSWER_MARGIN_NANOS = 500 * VirtualTime.MILLI;
    private static final long PAUSE_NANOS = 50 * VirtualTime.MILLI;

    /** What a client hears of its call. */
    interface Answer {
        /** A leader has sent the response. It may never arrive. */
        void sent(List<ByteString> responses, boolean connectionIsOpen);

        void heard(List<ByteString> responses);

        /** The response is dropped, and the connection stays open. */
        void dropped(List<ByteString> responses);

        /** Messages came, and the client had stopped to wait for them. */
        void tooLate(List<ByteString> responses);

        /** The leader sent messages when the connection was closed already, or after the call was given up. */
        void lost(List<ByteString> responses);

        /** The connection broke, no answer came in time, or no leader was found; the call may have had its effect. */
        void failed();

        /** Decides the fate of a response that the replica passes on to the client. */
        Transit transit();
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
        final long holdUntilNanos;
        final Answer answer;
        final long arrivalNanos = world.time().nanos();
        final List<Runnable> onCancel = new ArrayList<>();
        Optional<Life> sentTo = Optional.empty();
        int attempt;
        /** A leader may have carried it out. */
        boolean outcomeUnknown;

        /** On its way to the client: no leader is asked any more. */
        boolean answered;

        boolean over;
        boolean cancelled;

        Call(String method, ByteString request, long timeoutNanos, Answer answer) {
            this.method = method;
            this.request = request;
            this.deadlineNanos = arrivalNanos + timeoutNanos;
            this.holdUntilNanos = method.equals("ReceiveMessage")
                    ? deadlineNanos - ANSWER_MARGIN_NANOS
                    : Math.min(deadlineNanos, arrivalNanos + HOLD_NANOS);
            this.answer = answer;
        }
    }

    private final World world;
    private final Life at;
    private final String clientId;
    private final String language;
    private final String userAgent;
    private final Runnable onBroken;
    /** What another replica knows the connection by. */
    private final Object relay = new Object();

    private final List<Call> calls = new ArrayList<>();
    private boolean open = true;
    private long lastArrivalNanos;
    private long latencyNanos;

    /** @param onBroken told to the client if the other end is gone */
    Connection(World world, Life at, String clientId, String language, String userAgent, Runnable onBroken) {
        this.world = world;
        this.at = at;
        this.clientId = clientId;
        this.language = language;
        this.userAgent = userAgent;
        this.onBroken = onBroken;
        world.doors().opened(this);
    }

    Life at() {
        return at;
    }

    boolean isOpen() {
        return open;
    }

    /** Answers take so much longer from now on. */
    void slowDown(long nanos) {
        latencyNanos = nanos;
    }

    void call(String method, MessageLite request, long timeoutNanos, Answer answer) {
        Call call = new Call(method, request.toByteString(), timeoutNanos, answer);
        calls.add(call);
        at.run(world.group().delay(), () -> {
            at.leading().clients().touch(clientId, this);
            drain();
        });
        at.run(call.holdUntilNanos - world.time().nanos(), () -> {
            if (call.sentTo.isEmpty() && !call.over) {
                over(call);
                world.time().after(world.group().delay(), answer::failed);
            }
        });
        world.time().after(timeoutNanos, () -> {
            if (!call.over && open) {
                over(call);
                cancel(call);
                answer.failed();
            }
        });
    }

    private void over(Call call) {
        call.over = true;
        calls.remove(call);
    }

    /** Hands on what can be handed on now. */
    void drain() {
        if (!open) {
            return;
        }
        LeadershipView.View view = at.view();
        Optional<Life> leader =
                view.self() ? Optional.of(at) : view.leader().flatMap(id -> world.reach(at.machine(), id));
        boolean known = view.self() || view.leader().isPresent();
        for (Call call : unanswered()) {
            if (known && call.sentTo.isPresent() && !call.sentTo.equals(leader)) {
                call.outcomeUnknown = true;
                takeBack(call);
            }
            if (leader.isPresent() && call.sentTo.isEmpty()) {
                send(call, leader.get());
            }
        }
    }

    private List<Call> unanswered() {
        return calls.stream().filter(call -> !call.answered).toList();
    }

    private void takeBack(Call call) {
        call.sentTo = Optional.empty();
        call.attempt++;
    }

    private void send(Call call, Life leader) {
        call.sentTo = Optional.of(leader);
        int attempt = ++call.attempt;
        long now = world.time().nanos();
        lastArrivalNanos = Math.max(
                lastArrivalNanos + 1, now + (leader == at ? 0 : world.group().delay()));
        Sink sink = new Sink(call, attempt, leader);
        leader.run(lastArrivalNanos - now, () -> {
            if (call.cancelled) {
                return;
            }
            if (leader != at) {
                leader.leading().clients().touch(clientId, relay);
            }
            if (!leader.view().self()) {
                sink.notLeader();
                return;
            }
            leader.call(call.method)
                    .handle(
                            new CallContext(
                                    clientId,
                                    AuthenticationResult.NONE,
                                    "",
                                    language,
                                    "5.0.7",
                                    "",
                                    userAgent,
                                    leader.nanoTime()
                                            + call.deadlineNanos
                                            - world.time().nanos(),
                                    world.time().nanos() - call.arrivalNanos),
                            call.request,
                            sink);
        });
    }

    private void cancel(Call call) {
        call.sentTo.ifPresent(leader -> leader.run(world.group().delay(), () -> {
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
        world.doors().closed(this);
        List<Call> left = List.copyOf(calls);
        calls.clear();
        left.forEach(call -> {
            call.over = true;
            cancel(call);
        });
        at.run(world.group().delay(), () -> at.leading().clients().ended(clientId, this));
        endRelay();
        world.time().after(world.group().delay(), () -> left.forEach(call -> call.answer.failed()));
    }

    private void endRelay() {
        for (Machine machine : world.group().machines()) {
            machine.life()
                    .filter(life -> life != at)
                    .ifPresent(life -> life.run(
                            world.group().delay(),
                            () -> life.leading().clients().ended(clientId, relay)));
        }
    }

    void died(Life life) {
        if (life == at) {
            close();
            world.time().after(2 * world.group().delay(), onBroken);
        } else {
            unanswered().stream()
                    .filter(call -> call.sentTo.equals(Optional.of(life)))
                    .forEach(call -> {
                        call.outcomeUnknown = true;
                        takeBack(call);
                    });
            at.run(PAUSE_NANOS, this::drain);
        }
    }

    private final class Sink implements ResponseSink {
        private final Call call;
        private final int attempt;
        private final Life leader;
        private final List<ByteString> responses = new ArrayList<>();

        Sink(Call call, int attempt, Life leader) {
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
            return ClientRpcMethod.named(call.method)
                    .orElseThrow()
                    .errorResponse(
                            status,
                            call.request,
                            Instant.ofEpochMilli(leader.machine().millis()));
        }

        @Override
        public void complete() {
            call.answer.sent(responses, open);
            long back = leader == at ? 0 : world.group().delay();
            at.run(back, () -> {
                boolean arrives = leader == at
                        || world.reach(at.machine(), leader.machine().id())
                                .filter(leader::equals)
                                .isPresent();
                if (arrives && call.attempt == attempt && !call.over) {
                    call.answered = true;
                    world.time().after(world.group().delay() + latencyNanos, this::heard);
                } else if (call.attempt == attempt && !call.over) {
                    // The stream that it was to come on has broken.
                    call.outcomeUnknown = true;
                    takeBack(call);
                    tryOn();
                } else if (call.attempt == attempt) {
                    call.answer.lost(responses);
                }
            });
        }

        private void tryOn() {
            at.run(PAUSE_NANOS, () -> {
                drain();
                if (call.sentTo.isEmpty() && !call.over && open) {
                    tryOn();
                }
            });
        }

        private void heard() {
            if (call.over || !open) {
                call.answer.tooLate(responses);
                return;
            }
            switch (call.answer.transit()) {
                case ARRIVES -> {
                    over(call);
                    boolean maybeStored = call.outcomeUnknown && call.method.equals("SendMessage");
                    call.answer.heard(
                            maybeStored
                                    ? responses.stream()
                                            .map(RetriedSendResponseRewriter::of)
                                            .toList()
                                    : responses);
                }
                case DROPPED -> call.answer.dropped(responses);
                case DROPPED_BY_RELAY -> {
                    over(call);
                    call.answer.dropped(responses);
                    call.answer.failed();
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
            at.run(PAUSE_NANOS, () -> {
                if (call.attempt == attempt && !call.over) {
                    takeBack(call);
                    drain();
                }
            });
        }

        @Override
        public boolean cancelled() {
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
