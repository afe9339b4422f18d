package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.protocol.rocketmq.ClientCall.Messages;
import io.argosy.broker.protocol.rocketmq.ClientCall.WithoutLeader;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.access.Identity;
import io.argosy.wire.protocol.ClientHeaders;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A client's call on its way to the leader. Mutable fields are guarded by the call's {@link ClientLane}. */
final class RoutedCall {

    /** Where it is. */
    enum State {
        /** For a leader, or for room on the way to it. */
        WAITING,
        /** At the leader, which may be here. */
        DISPATCHED,
        /** Answered, or the client is gone. */
        DONE
    }

    /** What a call costs beside its request. */
    private static final int OVERHEAD_BYTES = 512;

    private static final long POLLING_SECONDS_MAX = 3600;

    /** More than any leader waits for messages. */
    private static final long WAITED_ENOUGH_NANOS = TimeUnit.SECONDS.toNanos(POLLING_SECONDS_MAX);

    private static final long POLLING_DEFAULT_NANOS = TimeUnit.SECONDS.toNanos(20);

    final IncomingCall call;
    final CallContext context;
    final ClientCall method;
    /** Of arrival on the connection. */
    final long sequence;

    final long arrivalNanos;

    State state = State.WAITING;

    @Nullable
    Attempt attempt;

    /** Some leader may have carried it out. */
    boolean outcomeUnknown;

    /** The client has got a part of the answer: no other leader can take over. */
    boolean answering;

    /** Its bytes are taken from the budget of held calls. */
    boolean holding;

    /** Its first try came to nothing, or there was no leader. */
    boolean delayed;

    /** The leader must answer at once, even without messages. */
    boolean waitsNoLonger;

    boolean holdBegun;
    long holdUntilNanos;

    Timers.@Nullable Handle holdTimer;

    RoutedCall(IncomingCall call, Identity identity, ClientCall method, long sequence, long arrivalNanos) {
        this.call = call;
        this.method = method;
        this.sequence = sequence;
        this.arrivalNanos = arrivalNanos;
        ClientHeaders headers = call.headers();
        this.context = new CallContext(
                headers.clientId(),
                identity,
                call.connection().address(),
                headers.language(),
                headers.clientVersion(),
                call.namespace(),
                headers.userAgent(),
                call.deadlineNanos(),
                0);
    }

    /** One try at one leader; what comes from an older one is ignored. */
    static final class Attempt {
        final RoutedCall routed;

        /** At this replica itself; otherwise the attempt runs on the lane's relay stream. */
        @Nullable
        LocalSink local;

        /** The client is gone or the call has moved on. Volatile: read without the lane's lock. */
        volatile boolean abandoned;

        Attempt(RoutedCall routed) {
            this.routed = routed;
        }
    }

    ByteString request() {
        return call.request();
    }

    long sizeBytes() {
        return (long) request().size() + OVERHEAD_BYTES;
    }

    /** As the leader here is told: most calls come to it at once. */
    CallContext contextAt(LongSupplier nanoClock) {
        return delayed ? context.waited(waitedNanos(nanoClock.getAsLong())) : context;
    }

    long waitedNanos(long nowNanos) {
        return waitsNoLonger ? WAITED_ENOUGH_NANOS : nowNanos - arrivalNanos;
    }

    /** Asks for messages, which may be long. */
    boolean fetches() {
        return method.messages() == Messages.OUT;
    }

    /** When a hold that begins now ends. */
    long holdEndNanos(long nowNanos, RelayLimits limits) {
        long patience = nowNanos + limits.holdMax().toNanos();
        long latest = call.deadlineNanos() - limits.answerMargin().toNanos();
        if (receives()) {
            patience = arrivalNanos + pollingNanos();
        }
        return latest - patience < 0 ? latest : patience;
    }

    /** One message of the answer; only for the attempt that answers. */
    void answer(ByteString response) {
        if (outcomeUnknown && method.messages() == Messages.IN) {
            call.next(sends() ? UnknownOutcome.of(response) : UnknownOutcome.ofTogether(response));
        } else {
            call.next(response);
        }
    }

    /** Answers a call whose hold is over (client-plane 2). */
    void answerHoldOver() {
        switch (method.withoutLeader()) {
            case NO_MESSAGE -> call.refuse(Code.MESSAGE_NOT_FOUND, "no message while there was no leader");
            case SEND_AGAIN -> {
                if (outcomeUnknown) {
                    call.refuse(
                            Code.PROXY_TIMEOUT,
                            "the leader was lost while the request was in flight, the message may be stored");
                } else {
                    call.refuse(
                            givesUpWhenBusy() ? Code.HA_NOT_AVAILABLE : Code.TOO_MANY_REQUESTS,
                            "no leader now, nothing was stored, send again");
                }
            }
            case REPEAT -> {
                if (outcomeUnknown) {
                    call.refuse(
                            Code.PROXY_TIMEOUT,
                            "the leader was lost while the request was in flight; retry the request");
                } else {
                    call.refuse(Code.HA_NOT_AVAILABLE, "no leader now; retry the request");
                }
            }
        }
    }

    /**
     * The Python client repeats a send after every code but TOO_MANY_REQUESTS, and at once: each attempt is held again.
     */
    private boolean givesUpWhenBusy() {
        return context.language().equals("PYTHON");
    }

    /** Answers a call that another replica may bring to a leader; clients repeat a send at once after this code. */
    void answerElsewhere() {
        if (sends() && !outcomeUnknown) {
            call.refuse(Code.HA_NOT_AVAILABLE, "this replica has no leader, nothing was stored, send again elsewhere");
        } else {
            answerHoldOver();
        }
    }

    /** Answers a call for which there is no room; it has reached no leader. */
    void answerNoRoom() {
        call.refuse(Code.TOO_MANY_REQUESTS, "too many requests are waiting for the leader, nothing was done");
    }

    /** Answers a call whose messages would find no room here. */
    void answerUnread() {
        call.refuse(
                Code.TOO_MANY_REQUESTS,
                "the memory for responses is exhausted by responses that clients have not read; try again");
    }

    boolean receives() {
        return method.withoutLeader() == WithoutLeader.NO_MESSAGE;
    }

    private boolean sends() {
        return method.withoutLeader() == WithoutLeader.SEND_AGAIN;
    }

    /** A receive of a push consumer that the leader knows again, with what it got. */
    boolean mayBeAskedAgain() {
        try {
            ReceiveMessageRequest receive = ReceiveMessageRequest.parseFrom(request());
            return receive.getAutoRenew() && !receive.getAttemptId().isEmpty();
        } catch (InvalidProtocolBufferException e) {
            return false; // The leader refuses it.
        }
    }

    /** Go sends none. A request that is broken waits like the others: the leader says what is wrong with it. */
    private long pollingNanos() {
        try {
            ReceiveMessageRequest receive = ReceiveMessageRequest.parseFrom(request());
            if (receive.hasLongPollingTimeout()) {
                com.google.protobuf.Duration polling = receive.getLongPollingTimeout();
                // Clamped: the client may send any number.
                long seconds = Math.max(0, Math.min(POLLING_SECONDS_MAX, polling.getSeconds()));
                return Duration.ofSeconds(seconds, polling.getNanos()).toNanos();
            }
            return POLLING_DEFAULT_NANOS;
        } catch (InvalidProtocolBufferException e) {
            return POLLING_DEFAULT_NANOS;
        }
    }
}
