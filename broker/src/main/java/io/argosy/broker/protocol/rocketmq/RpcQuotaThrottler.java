package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.LogWriteMeter.Kind;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.broker.leader.quota.UserQuota.Exhaustion;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.wire.protocol.CombinedSends;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the users' rate quotas to the calls that send or receive messages. A call above the quota is delayed instead
 * of rejected, because some RocketMQ clients do not retry a rejected send. The call is rejected only if the delay would
 * exceed its deadline, or if its user's delayed calls already hold too many bytes. The other calls wait only for the
 * user's log writes beyond the quota, and are never rejected.
 */
public final class RpcQuotaThrottler {

    private static final Logger log = LoggerFactory.getLogger(RpcQuotaThrottler.class);

    /**
     * The protobuf field number of the messages in a send request. For the quota, messages are counted as the
     * occurrences of this field. This also works for a request that stores a dead-letter message (BuryCopy): it has
     * exactly one field with this number.
     */
    private static final int MESSAGES_FIELD_NUMBER = 1;

    /** The time reserved before the deadline for processing a delayed call and returning its response. */
    private static final long DEADLINE_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** These methods write at most once for each delivered or sent message, so they never wait. */
    private static final Set<String> FREE_METHODS =
            Set.of("AckMessage", "EndTransaction", "EndTransactions", "LockQueues");

    /** These methods can cause dead-letter messages. */
    private static final Set<String> DELIVERY_METHODS = Set.of("ReceiveMessage", "ForwardMessageToDeadLetterQueue");

    private final UserQuotaRegistry quotas;
    private final MonotonicScheduler timers;
    private final long throttledBytesPerUserMax;

    private RpcQuotaThrottler(UserQuotaRegistry quotas, MonotonicScheduler timers, long throttledBytesPerUserMax) {
        this.quotas = quotas;
        this.timers = timers;
        this.throttledBytesPerUserMax = throttledBytesPerUserMax;
    }

    /**
     * Returns the methods with their handlers wrapped in quota checks.
     *
     * @param calls the methods by bare name
     * @param waitingBytesMax the limit on the total size of one user's throttled sends
     */
    public static Map<String, LeaderOnlyRpcMethod> wrapWithQuotaChecks(
            Map<String, LeaderOnlyRpcMethod> calls,
            UserQuotaRegistry quotas,
            MonotonicScheduler timers,
            long waitingBytesMax) {
        RpcQuotaThrottler limited = new RpcQuotaThrottler(quotas, timers, waitingBytesMax);
        Map<String, LeaderOnlyRpcMethod> all = new HashMap<>(calls);
        all.replaceAll((method, call) -> {
            Kind kind = DELIVERY_METHODS.contains(method) ? Kind.DELIVERY : Kind.PROGRESS;
            return FREE_METHODS.contains(method)
                    ? call
                    : call.withHandler(
                            (context, request, sink) -> limited.throttle(call, kind, context, request, sink));
        });
        return all;
    }

    private void throttle(
            LeaderOnlyRpcMethod call, Kind kind, CallContext context, ByteString request, ResponseSink sink) {
        Optional<UserQuota> quota = quotas.quotaOf(context);
        if (quota.isEmpty()) {
            call.handler().handle(context, request, sink);
        } else if (call.messages() == LeaderOnlyRpcMethod.MessageFlow.IN) {
            throttleSend(quota.get(), call.handler(), context, request, sink);
        } else if (call.messages() == LeaderOnlyRpcMethod.MessageFlow.OUT) {
            throttleFetch(quota.get(), kind, call.handler(), context, request, sink);
        } else {
            quota.get()
                    .runWithinQuota(kind, timers, sink::onCancel, () -> handle(call.handler(), context, request, sink));
        }
    }

    private void throttleSend(
            UserQuota quota, LeaderRpcHandler call, CallContext context, ByteString request, ResponseSink sink) {
        long nowNanos = timers.nanoTime();
        int sendCount = CombinedSends.sendCount(request);
        Optional<Exhaustion> usedUp = quota.exhaustedQuota(TrafficDirection.IN, nowNanos);
        if (usedUp.isPresent()
                && (usedUp.get().waitNanos() > delayMaxNanos(context, nowNanos)
                        || !quota.tryReserveThrottledBytes(request.size(), throttledBytesPerUserMax))) {
            sink.reject(quota.reject(usedUp.get().quota(), sendCount));
            return;
        }
        // Charge the quota before delaying the call, so that the user's next call is delayed longer and the calls keep
        // their order.
        quota.charge(TrafficDirection.IN, countMessages(request), request.size(), nowNanos);
        if (usedUp.isEmpty()) {
            call.handle(context, request, sink);
            return;
        }
        for (int i = 0; i < sendCount; i++) {
            quota.countThrottled(usedUp.get().quota());
        }
        timers.schedule(usedUp.get().waitNanos(), () -> {
            quota.releaseThrottledBytes(request.size());
            handle(call, context, request, sink);
        });
    }

    private Optional<Exhaustion> fetchExhaustion(UserQuota quota, Kind kind) {
        long nowNanos = timers.nanoTime();
        return quota.exhaustedQuota(TrafficDirection.OUT, nowNanos).or(() -> quota.logWriteDebt(kind, nowNanos));
    }

    private void throttleFetch(
            UserQuota quota,
            Kind kind,
            LeaderRpcHandler call,
            CallContext context,
            ByteString request,
            ResponseSink sink) {
        long nowNanos = timers.nanoTime();
        ResponseSink counting = new QuotaChargingSink(sink, quota, timers::nanoTime);
        Optional<Exhaustion> usedUp = fetchExhaustion(quota, kind);
        if (usedUp.isEmpty()) {
            call.handle(context, request, counting);
            return;
        }
        quota.countThrottled(usedUp.get().quota());
        Runnable serve = () -> handle(
                call,
                context.withWaitTime(context.alreadyWaitedNanos() + timers.nanoTime() - nowNanos),
                request,
                counting);
        fetchLater(quota, kind, usedUp.get(), nowNanos + delayMaxNanos(context, nowNanos), serve, sink);
    }

    /**
     * Delays a receive or pull call until its user's quota is available again; other calls may overtake it. The call is
     * rejected only at its deadline, because a rejected consumer would retry immediately.
     */
    private void fetchLater(
            UserQuota quota, Kind kind, Exhaustion usedUp, long endNanos, Runnable serve, ResponseSink sink) {
        long leftNanos = endNanos - timers.nanoTime();
        if (leftNanos <= 0) {
            sink.reject(quota.reject(usedUp.quota()));
            return;
        }
        timers.schedule(Math.min(usedUp.waitNanos(), leftNanos), () -> {
            if (!sink.isCancelled()) {
                fetchExhaustion(quota, kind)
                        .ifPresentOrElse(still -> fetchLater(quota, kind, still, endNanos, serve, sink), serve);
            }
        });
    }

    /** Returns how long the call can be delayed without missing its deadline. */
    private static long delayMaxNanos(CallContext context, long nowNanos) {
        return Math.max(0, context.deadlineNanos() - nowNanos - DEADLINE_MARGIN_NANOS);
    }

    private static void handle(LeaderRpcHandler call, CallContext context, ByteString request, ResponseSink sink) {
        try {
            call.handle(context, request, sink);
        } catch (RuntimeException e) {
            log.error("throttled leader request failed clientId={}", context.clientId(), e);
            sink.reject(ErrorCode.INTERNAL_ERROR, "see the server's log");
        }
    }

    private static int countMessages(ByteString request) {
        int messages = 0;
        try {
            CodedInputStream in = request.newCodedInput();
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                messages += tag >>> 3 == MESSAGES_FIELD_NUMBER ? 1 : 0;
                in.skipField(tag);
            }
        } catch (IOException e) {
            return Math.max(1, messages); // The handler reports the malformed request.
        }
        return messages;
    }
}
