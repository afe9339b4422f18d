package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.protocol.rocketmq.RoutedCall.Attempt;
import io.argosy.proto.v1.RelayRequest;
import io.argosy.proto.v1.RelayResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.grpc.EventLoops;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A follower's gRPC stream that forwards the calls of one client connection to one leader and returns the responses.
 */
final class RelayStream extends ClientCall.Listener<RelayResponse> {

    private static final Logger log = LoggerFactory.getLogger(RelayStream.class);

    /** How many gRPC messages may arrive before the client has read earlier ones. A batch counts as one. */
    private static final int FLOW_CONTROL_WINDOW_MESSAGES = 8;

    private final ReplicaId leader;
    private final LeaderCallDispatcher dispatcher;
    private final RelayConnection connection;
    private final MonotonicScheduler timers;

    // This object's lock guards the following fields and every use of the gRPC call.
    private final Map<Long, Attempt> inFlightCalls = new HashMap<>();
    private final RelayBatcher<RelayRequest> requests = new RelayBatcher<>(
            this,
            () -> EventLoops.current().orElse(Runnable::run),
            frames -> RelayRequest.newBuilder().addAllBatch(frames).build(),
            this::write);
    private long callIdCounter;
    private boolean ended;
    private int deferredFlowControlCredits;
    private boolean leaderCachesCallerIdentity;
    /** Consecutive calls of the same client send the identity only once. */
    private @Nullable CallContext lastSentIdentity;

    private volatile @Nullable ClientCall<RelayRequest, RelayResponse> call;

    RelayStream(
            ReplicaId leader, LeaderCallDispatcher dispatcher, RelayConnection connection, MonotonicScheduler timers) {
        this.leader = leader;
        this.dispatcher = dispatcher;
        this.connection = connection;
        this.timers = timers;
    }

    ReplicaId leader() {
        return leader;
    }

    void open() {
        var _ = connection.newStream().whenComplete((stream, failure) -> {
            if (failure == null) {
                start(stream);
            } else {
                end(Status.fromThrowable(failure), false);
            }
        });
    }

    private void start(ClientCall<RelayRequest, RelayResponse> started) {
        started.start(this, new Metadata());
        started.request(FLOW_CONTROL_WINDOW_MESSAGES);
        synchronized (this) {
            if (ended) {
                started.cancel("not needed any more", null);
                return;
            }
            // Make the gRPC call visible to other threads only now, because gRPC forbids using a call before it has
            // started.
            call = started;
        }
        dispatcher.dispatchQueuedCalls();
    }

    /** False if sending would buffer. Calls then stay in the dispatcher's queue, unsent and so safe to retry. */
    boolean isReady() {
        ClientCall<RelayRequest, RelayResponse> started = call;
        return started != null && started.isReady();
    }

    void send(Attempt attempt) {
        RoutedCall routed = attempt.routed;
        CallContext context = routed.context;
        long nowNanos = timers.nanoTime();
        long leftMillis = TimeUnit.NANOSECONDS.toMillis(context.deadlineNanos() - nowNanos);
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(routed.waitedNanos(nowNanos));
        RelayRequest.Builder request = RelayRequest.newBuilder()
                .setMethod(routed.call.method().bareName())
                .setDeadlineMillis((int) Math.max(0, Math.min(Integer.MAX_VALUE, leftMillis)))
                .setWaitedMillis((int) Math.min(Integer.MAX_VALUE, waitedMillis))
                .setTellsWhenRead(true)
                .setRequest(routed.request());
        synchronized (this) {
            if (!ended && call != null && !attempt.abandoned) {
                long callId = ++callIdCounter;
                inFlightCalls.put(callId, attempt);
                requests.write(withCaller(request, context).setCallId(callId).build());
                return;
            }
        }
        dispatcher.onNotLeader(attempt, false);
    }

    /** Adds the client's identity, or just a flag if it is unchanged. Most connections have only one client. */
    private synchronized RelayRequest.Builder withCaller(RelayRequest.Builder request, CallContext context) {
        if (leaderCachesCallerIdentity && lastSentIdentity != null && lastSentIdentity.hasSameCaller(context)) {
            return request.setSameCaller(true);
        }
        lastSentIdentity = context;
        return request.setReadsBatches(true)
                .setClientId(context.clientId())
                .setLanguage(context.language())
                .setClientVersion(context.clientVersion())
                .setNamespace(context.namespace())
                .setUserAgent(context.userAgent())
                .setUser(context.identity().user())
                .setUserReason(context.identity().reason().name())
                .setUserProblem(context.identity().failureReason());
    }

    /** Tells the leader to cancel a forwarded call whose response is no longer needed. */
    synchronized void cancel(Attempt attempt) {
        for (Map.Entry<Long, Attempt> entry : inFlightCalls.entrySet()) {
            if (entry.getValue() == attempt) {
                long callId = entry.getKey();
                inFlightCalls.remove(callId);
                sendCancel(callId);
                break;
            }
        }
    }

    private synchronized void sendCancel(long callId) {
        requests.write(
                RelayRequest.newBuilder().setCallId(callId).setCancel(true).build());
    }

    private synchronized void write(RelayRequest message) {
        ClientCall<RelayRequest, RelayResponse> started = call;
        if (!ended && started != null) {
            started.sendMessage(message);
        }
    }

    /** Closes the stream, and returns its unanswered calls to the {@link LeaderCallDispatcher} for a retry. */
    void close(String reason) {
        ClientCall<RelayRequest, RelayResponse> started = call;
        end(Status.CANCELLED.withDescription(reason), true);
        if (started != null) {
            synchronized (this) {
                started.cancel(reason, null);
            }
        }
    }

    @Override
    public void onReady() {
        dispatcher.dispatchQueuedCalls();
    }

    @Override
    public void onMessage(RelayResponse message) {
        List<Attempt> unfinished = new ArrayList<>(1);
        if (message.getBatchCount() == 0) {
            receive(message, unfinished);
        }
        for (ByteString frame : message.getBatchList()) {
            receive(RelayBatcher.unpack(frame, RelayResponse.parser()), unfinished);
        }
        for (Attempt attempt : unfinished) {
            if (!attempt.routed.call.isReady()) {
                grantCreditsWhenReady(attempt);
                return;
            }
        }
        requestMoreResponses(1);
    }

    /** Handles one frame from the leader. {@code unfinished} collects the calls that expect more frames. */
    private void receive(RelayResponse response, List<Attempt> unfinished) {
        Attempt attempt = takeAttempt(response);
        unfinished.remove(attempt);
        if (attempt == null) {
            if (response.getTellWhenRead()) {
                sendCancel(response.getCallId());
            }
        } else if (response.getNotLeader() || response.getOutcomeUnknown()) {
            dispatcher.onNotLeader(attempt, response.getOutcomeUnknown());
        } else if (response.getGrpcStatus() != 0) {
            if (dispatcher.finish(attempt)) {
                attempt.routed.call.fail(
                        Status.fromCodeValue(response.getGrpcStatus()).withDescription(response.getGrpcMessage()));
            }
        } else {
            forwardResponse(attempt, response);
            if (!response.getCompleted()) {
                unfinished.add(attempt);
            }
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        end(status, status.getCode() != Status.Code.UNAUTHENTICATED);
    }

    /** Returns the frame's call, or null if it was abandoned. The call's last frame also unregisters it. */
    private synchronized @Nullable Attempt takeAttempt(RelayResponse response) {
        leaderCachesCallerIdentity |= response.getKeepsCaller();
        if (response.getReadsBatches()) {
            requests.enable();
        }
        boolean last = response.getCompleted()
                || response.getNotLeader()
                || response.getOutcomeUnknown()
                || response.getGrpcStatus() != 0;
        return last ? inFlightCalls.remove(response.getCallId()) : inFlightCalls.get(response.getCallId());
    }

    private void forwardResponse(Attempt attempt, RelayResponse response) {
        RoutedCall routed = attempt.routed;
        if (!response.getResponse().isEmpty() && dispatcher.tryStartResponse(attempt)) {
            routed.respond(response.getResponse());
        }
        if (response.getCompleted()) {
            if (dispatcher.finish(attempt)) {
                routed.call.complete();
            }
            if (response.getTellWhenRead()) {
                routed.call.onResponseRead(() -> sendCancel(response.getCallId()));
            }
            grantCredits();
        }
    }

    /** Waits for the client, so that a slow one stalls only its own stream and no responses accumulate here. */
    private void grantCreditsWhenReady(Attempt attempt) {
        RoutedCall routed = attempt.routed;
        synchronized (this) {
            deferredFlowControlCredits++;
        }
        routed.call.onReady(this::grantCredits);
        routed.call.onCancel(this::grantCredits);
        if (routed.call.isReady() || attempt.abandoned) {
            grantCredits();
        }
    }

    private synchronized void grantCredits() {
        int owed = deferredFlowControlCredits;
        deferredFlowControlCredits = 0;
        requestMoreResponses(owed);
    }

    private synchronized void requestMoreResponses(int messages) {
        ClientCall<RelayRequest, RelayResponse> started = call;
        if (messages > 0 && started != null && !ended) {
            started.request(messages);
        }
    }

    private void end(Status status, boolean reachedLeader) {
        List<Attempt> left;
        synchronized (this) {
            if (ended) {
                return;
            }
            ended = true;
            // The order of the unanswered calls does not matter, because the dispatcher requeues them in arrival order.
            left = new ArrayList<>(inFlightCalls.values());
            inFlightCalls.clear();
        }
        if (status.getCode() != Status.Code.CANCELLED) {
            log.debug("relay stream ended leader={} unanswered={} status={}", leader, left.size(), status);
        }
        dispatcher.onStreamEnded(this, left, reachedLeader);
    }
}
