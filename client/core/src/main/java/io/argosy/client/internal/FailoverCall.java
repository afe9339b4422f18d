package io.argosy.client.internal;

import io.argosy.client.internal.CallFailure.Kind;
import io.argosy.proto.v2.Code;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A unary RPC that is retried until its deadline, so the request must be idempotent. If a connection fails, the call
 * tries another server at once. If all servers have failed, or one returns a retryable error, the call backs off first.
 * The fields need no lock: attempts never overlap, and gRPC or the timer orders each hand-off between threads.
 */
final class FailoverCall<Q, R> {

    /**
     * The request and its target.
     *
     * @param description the operation, for error messages, such as "sending to topic t"
     * @param statusExtractor extracts the status from a response
     */
    record Spec<Q, R>(
            RequestTarget target,
            MethodDescriptor<Q, R> method,
            Q request,
            RequestHeaderSigner signer,
            String description,
            Function<R, io.argosy.proto.v2.Status> statusExtractor) {}

    private final ClusterLink link;
    private final Spec<Q, R> spec;
    private final long deadlineNanos;
    private final ResponseCallback<R> callback;
    private final Set<HostPort> triedServers = new HashSet<>(4);
    private int retryRound;
    private int timeouts;
    private boolean outcomeUnknown;
    private @Nullable CallFailure lastFailure;

    FailoverCall(ClusterLink link, Spec<Q, R> spec, long deadlineNanos, ResponseCallback<R> callback) {
        this.link = link;
        this.spec = spec;
        this.deadlineNanos = deadlineNanos;
        this.callback = callback;
    }

    void attempt() {
        long leftNanos = deadlineNanos - link.nanoTime();
        if (link.isClosed()) {
            fail(new CallFailure(Kind.CLOSED, 0, spec.description + " ended: the client was closed"));
        } else if (leftNanos <= 0 || callback.isAbandoned()) {
            fail(CallFailure.deadlineExceeded(
                    spec.description,
                    outcomeUnknown && spec.target instanceof RequestTarget.Group,
                    lastFailure,
                    "no server was known"));
        } else {
            Optional<HostPort> server = link.pickServer(spec.target, triedServers);
            if (server.isPresent()) {
                triedServers.add(server.get());
                Duration left = Duration.ofNanos(leftNanos);
                Duration timeout = link.attemptTimeout(timeouts);
                new Attempt(server.get(), left.compareTo(timeout) < 0 ? left : timeout).start();
            } else {
                triedServers.clear();
                retryLater();
            }
        }
    }

    private void retryLater() {
        long leftNanos = Math.max(0, deadlineNanos - link.nanoTime());
        link.schedule(Math.min(leftNanos, link.backoffMillis(retryRound++, lastFailure) * 1_000_000), this::attempt);
    }

    /** Uses the timer thread, so that the callback does not run inside the method that starts the RPC. */
    private void fail(CallFailure failure) {
        link.schedule(0, () -> callback.onFailure(failure));
    }

    private void markOutcomeUnknown() {
        outcomeUnknown = true;
        callback.onUnknownOutcome();
    }

    private final class Attempt implements GrpcCall.Listener<R> {
        private final HostPort server;
        private final GrpcCall<Q, R> call;
        private Optional<UnresponsiveLeaderDetector.WatchedCall> watchedCall = Optional.empty();
        private @Nullable R response;

        Attempt(HostPort server, Duration timeout) {
            this.server = server;
            this.call = new GrpcCall<>(
                    link,
                    new GrpcCall.Spec<>(server, spec.method, link.callOptionsWithDeadline(timeout), spec.signer),
                    this);
        }

        void start() {
            if (spec.target instanceof RequestTarget.Group group) {
                watchedCall = Optional.of(link.unresponsiveLeaderDetector().watch(group.name(), server, this::abandon));
            }
            call.startWithSingleRequest(spec.request);
        }

        /** Abandons this attempt, because the server is unresponsive and another replica has become the leader. */
        private void abandon() {
            // If the leader itself has timed out, this replica is probably just waiting for it.
            boolean leaderIsSlow = timeouts > 0
                    && spec.target instanceof RequestTarget.Group group
                    && link.leader(group.name()).filter(triedServers::contains).isPresent();
            if (!leaderIsSlow) {
                call.cancel(Status.CANCELLED.withDescription("another replica is the leader"));
            }
        }

        @Override
        public void onResponse(R message) {
            response = message;
        }

        @Override
        public void onClosed(Status status) {
            watchedCall.ifPresent(link.unresponsiveLeaderDetector()::unwatch);
            if (status.isOk() && response != null) {
                link.unresponsiveLeaderDetector().recordResponse(server);
                handleResponse(response);
            } else if (status.getCode() == Status.Code.UNAUTHENTICATED) {
                reject(Code.UNAUTHORIZED, status);
            } else if (status.getCode() == Status.Code.PERMISSION_DENIED) {
                reject(Code.FORBIDDEN, status);
            } else {
                onTransportError(status);
            }
        }

        /**
         * Fails the RPC without a retry, after an authentication or permission error. Admin RPCs report these errors as
         * a gRPC status. Unlike other gRPC errors, they do not mean that the server is unhealthy.
         */
        private void reject(Code code, Status status) {
            fail(new CallFailure(
                    Kind.REFUSED,
                    code.getNumber(),
                    spec.description + " was rejected by " + server + ": " + code + " (" + status.getDescription()
                            + ")"));
        }

        private void handleResponse(R message) {
            io.argosy.proto.v2.Status status = spec.statusExtractor.apply(message);
            Code code = status.getCode();
            if (!StatusCodeClassifier.isRetryable(code)) {
                callback.onResponse(message);
                return;
            }
            if (StatusCodeClassifier.isUnknownOutcome(code)) {
                markOutcomeUnknown();
            }
            lastFailure = StatusCodeClassifier.toCallFailure(status, spec.description);
            link.recheckLeader(spec.target);
            // Any server answers a lookup, so another one can succeed while this one lags or lacks a token's key.
            if (spec.target instanceof RequestTarget.Group || code != Code.HA_NOT_AVAILABLE) {
                triedServers.clear();
            }
            retryLater();
        }

        private void onTransportError(Status status) {
            if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
                timeouts++;
            }
            if (lastFailure == null || status.getCode() != Status.Code.DEADLINE_EXCEEDED) {
                // Record this error for the final report. A timeout does not replace an earlier error, which usually
                // says more about the cause.
                lastFailure = link.unreachableFailure(server, status);
            }
            if (status.getCode() != Status.Code.UNIMPLEMENTED) {
                link.invalidateLeader(spec.target, server);
            }
            switch (status.getCode()) {
                case UNIMPLEMENTED, INVALID_ARGUMENT ->
                    fail(new CallFailure(
                            Kind.REFUSED, 0, spec.description + " was rejected: " + lastFailure.getMessage()));
                case FAILED_PRECONDITION ->
                    fail(new CallFailure(
                            Kind.REFUSED, 0, spec.description + " was rejected: " + status.getDescription()));
                case RESOURCE_EXHAUSTED -> retryLater();
                default -> {
                    // The request may already have been sent when the connection failed or the attempt timed out.
                    if (!ErrorExplanations.neverConnected(status)) {
                        markOutcomeUnknown();
                    }
                    attempt();
                }
            }
        }
    }
}
