package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.leader.quota.Direction;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.leader.quota.UserQuota.UsedUp;
import io.argosy.broker.leader.quota.UserQuotas;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the users' rate quotas to the calls that send or receive messages. A call above the quota is delayed until
 * its deadline at most, so that the application slows down without an error: some RocketMQ clients do not retry a
 * rejected send. A call is rejected if it would miss its deadline, or if too many bytes of its user are waiting.
 */
public final class LimitedCalls {

    private static final Logger log = LoggerFactory.getLogger(LimitedCalls.class);

    /**
     * The number of the repeated field that holds a request's messages. In BuryCopy, which has one message, it is the
     * consumer group.
     */
    private static final int MESSAGES = 1;

    /** The time reserved before the deadline for processing a delayed call and returning its response. */
    private static final long ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final UserQuotas quotas;
    private final Timers timers;
    private final long waitingBytesMax;

    private LimitedCalls(UserQuotas quotas, Timers timers, long waitingBytesMax) {
        this.quotas = quotas;
        this.timers = timers;
        this.waitingBytesMax = waitingBytesMax;
    }

    /**
     * Returns the methods with their handlers wrapped in quota checks.
     *
     * @param calls the methods by bare name
     * @param waitingBytesMax the limit on the total size of one user's throttled sends
     */
    public static Map<String, ClientCall> of(
            Map<String, ClientCall> calls, UserQuotas quotas, Timers timers, long waitingBytesMax) {
        LimitedCalls limited = new LimitedCalls(quotas, timers, waitingBytesMax);
        Map<String, ClientCall> all = new HashMap<>(calls);
        all.replaceAll((method, call) -> switch (call.messages()) {
            case NONE -> call;
            case IN, OUT -> call.with((context, request, sink) -> limited.throttle(call, context, request, sink));
        });
        return all;
    }

    private void throttle(ClientCall call, CallContext context, ByteString request, ResponseSink sink) {
        Optional<UserQuota> quota = quotas.of(context);
        if (quota.isEmpty()) {
            call.answers().handle(context, request, sink);
        } else if (call.messages() == ClientCall.Messages.IN) {
            bring(quota.get(), call.answers(), context, request, sink);
        } else {
            fetch(quota.get(), call.answers(), context, request, sink);
        }
    }

    private void bring(UserQuota quota, LeaderCall call, CallContext context, ByteString request, ResponseSink sink) {
        long nowNanos = timers.nanoTime();
        Optional<UsedUp> usedUp = quota.usedUp(Direction.IN, nowNanos);
        if (usedUp.isPresent()
                && (usedUp.get().nanos() > patienceNanos(context, nowNanos)
                        || !quota.mayWait(request.size(), waitingBytesMax))) {
            sink.reject(quota.refuse(usedUp.get().quota()));
            return;
        }
        // Charge before waiting, so that the next call waits longer than this one and the calls keep their order.
        quota.take(Direction.IN, messages(request), request.size(), nowNanos);
        if (usedUp.isEmpty()) {
            call.handle(context, request, sink);
            return;
        }
        quota.slowed(usedUp.get().quota());
        timers.schedule(usedUp.get().nanos(), () -> {
            quota.waited(request.size());
            handle(call, context, request, sink);
        });
    }

    private void fetch(UserQuota quota, LeaderCall call, CallContext context, ByteString request, ResponseSink sink) {
        long nowNanos = timers.nanoTime();
        ResponseSink counting = new CountingSink(sink, quota, timers::nanoTime);
        Optional<UsedUp> usedUp = quota.usedUp(Direction.OUT, nowNanos);
        if (usedUp.isEmpty()) {
            call.handle(context, request, counting);
            return;
        }
        quota.slowed(usedUp.get().quota());
        Runnable serve = () ->
                handle(call, context.waited(context.waitedNanos() + timers.nanoTime() - nowNanos), request, counting);
        fetchLater(quota, usedUp.get(), nowNanos + patienceNanos(context, nowNanos), serve, sink);
    }

    /**
     * Serves the call once the quota allows it; other calls may go first. The call is rejected only at its deadline,
     * because a rejected consumer retries immediately.
     */
    private void fetchLater(UserQuota quota, UsedUp usedUp, long endNanos, Runnable serve, ResponseSink sink) {
        long leftNanos = endNanos - timers.nanoTime();
        if (leftNanos <= 0) {
            sink.reject(quota.refuse(usedUp.quota()));
            return;
        }
        timers.schedule(Math.min(usedUp.nanos(), leftNanos), () -> {
            if (!sink.cancelled()) {
                quota.usedUp(Direction.OUT, timers.nanoTime())
                        .ifPresentOrElse(still -> fetchLater(quota, still, endNanos, serve, sink), serve);
            }
        });
    }

    /** Returns how long the call can be delayed without missing its deadline. */
    private static long patienceNanos(CallContext context, long nowNanos) {
        return Math.max(0, context.deadlineNanos() - nowNanos - ANSWER_NANOS);
    }

    private static void handle(LeaderCall call, CallContext context, ByteString request, ResponseSink sink) {
        try {
            call.handle(context, request, sink);
        } catch (RuntimeException e) {
            log.error("throttled leader request failed clientId={}", context.clientId(), e);
            sink.reject(ErrorCode.INTERNAL_ERROR, "see the server's log");
        }
    }

    private static int messages(ByteString request) {
        int messages = 0;
        try {
            CodedInputStream in = request.newCodedInput();
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                messages += tag >>> 3 == MESSAGES ? 1 : 0;
                in.skipField(tag);
            }
        } catch (IOException e) {
            return Math.max(1, messages); // The handler reports the malformed request.
        }
        return messages;
    }
}
