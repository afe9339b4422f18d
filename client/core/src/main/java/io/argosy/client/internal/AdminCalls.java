package io.argosy.client.internal;

import com.google.protobuf.Message;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.ListGroupsResponse;
import io.argosy.proto.v1.ListTopicsResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Status;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Sends admin requests to brokers, through the port that ordinary clients use. A request is retried until the timeout,
 * even if an earlier attempt may have taken effect, so it must be idempotent. Futures fail with a {@link CallFailure}.
 * Immutable.
 */
public record AdminCalls(ClusterLink link, RequestHeaderSigner signer, Duration timeout) {

    private static final long RETRY_MILLIS = 20;

    /** How long an operation waits for the routes to show its change. It still succeeds after this timeout. */
    private static final Duration ROUTE_TIMEOUT = Duration.ofSeconds(2);

    public AdminCalls withTimeout(Duration other) {
        return new AdminCalls(link, signer, other);
    }

    public Instant now() {
        return link.settings().clock().instant();
    }

    /** Returns all broker groups. Fails if there are none, so that an outage does not look like an empty cluster. */
    public CompletableFuture<DescribeClusterResponse> brokerGroups() {
        return brokerGroups(link.nanoTime() + timeout.toNanos(), 0);
    }

    private CompletableFuture<DescribeClusterResponse> brokerGroups(long deadlineNanos, int round) {
        Duration left = Duration.ofNanos(deadlineNanos - link.nanoTime());
        Duration usual = link.settings()
                .requestTimeout()
                .multipliedBy(link.settings().accessPoints().size());
        return link.discoverGroups(left.compareTo(usual) < 0 ? left : usual)
                .thenApply(cluster -> {
                    if (cluster.getGroupsCount() + cluster.getAbsentGroupsCount() == 0) {
                        throw new CallFailure(
                                CallFailure.Kind.NOT_REACHABLE, 0, "no broker group is registered; start the brokers");
                    }
                    return cluster;
                })
                .exceptionallyCompose(failure -> {
                    long waitMillis = link.backoffMillis(round);
                    return link.nanoTime() + waitMillis * 1_000_000 - deadlineNanos >= 0
                            ? CompletableFuture.failedFuture(failure)
                            : delay(waitMillis).thenCompose(due -> brokerGroups(deadlineNanos, round + 1));
                });
    }

    /**
     * Sends a request to a broker group. "Not found" and "already exists" are normal responses; see {@link #statusOf}.
     *
     * @param what the operation for error messages, such as "creating topic t"
     */
    public <Q, R extends Message> CompletableFuture<R> request(
            String brokerGroup, MethodDescriptor<Q, R> method, Q request, String what) {
        return link.request(
                new RequestTarget.Group(brokerGroup),
                method,
                request,
                signer,
                what + " in broker group " + brokerGroup,
                timeout,
                AdminCalls::toClientStatus);
    }

    /** Returns the status field, which every admin response has. */
    public static AdminStatus statusOf(Message response) {
        return (AdminStatus) response.getField(response.getDescriptorForType().findFieldByName("status"));
    }

    private static Status toClientStatus(Message response) {
        if (lacksStatistics(response)) {
            return status(Code.HA_NOT_AVAILABLE, "no leader reports the figures");
        }
        AdminStatus status = statusOf(response);
        Code code = switch (status.getCode()) {
            case ADMIN_CODE_OK, ADMIN_CODE_NOT_FOUND, ADMIN_CODE_ALREADY_EXISTS -> Code.OK;
            case ADMIN_CODE_INVALID_ARGUMENT -> Code.BAD_REQUEST;
            case ADMIN_CODE_FAILED_PRECONDITION -> Code.PRECONDITION_FAILED;
            case ADMIN_CODE_NO_LEADER -> Code.HA_NOT_AVAILABLE;
            case ADMIN_CODE_UNKNOWN_OUTCOME -> Code.PROXY_TIMEOUT;
            case ADMIN_CODE_INTERNAL, UNRECOGNIZED -> Code.INTERNAL_ERROR;
        };
        return status(code, status.getMessage());
    }

    /**
     * Returns whether a response that lists topics or consumer groups lacks their statistics, which happens while the
     * broker group has no leader. Using such a response would wrongly report a lag of 0.
     */
    private static boolean lacksStatistics(Message response) {
        return (response instanceof ListTopicsResponse topics && topics.getFiguresCount() < topics.getTopicsCount())
                || (response instanceof ListGroupsResponse groups
                        && groups.getFiguresCount() < groups.getGroupsCount());
    }

    private static Status status(Code code, String message) {
        return Status.newBuilder().setCode(code).setMessage(message).build();
    }

    /**
     * Polls the topic's route until it satisfies {@code wanted}, and gives up without an error after two seconds. The
     * lookups also update the cached route that this client's producers use.
     */
    public CompletableFuture<Void> awaitRoute(String topic, Predicate<TopicRoute> wanted) {
        return awaitRoute(topic, wanted, link.nanoTime() + ROUTE_TIMEOUT.toNanos());
    }

    private CompletableFuture<Void> awaitRoute(String topic, Predicate<TopicRoute> wanted, long deadlineNanos) {
        return link.routes()
                .lookUp(topic, Duration.ofNanos(deadlineNanos - link.nanoTime()))
                .handle((route, notYet) -> Optional.ofNullable(route).filter(wanted))
                .thenCompose(route -> route.isPresent() || link.nanoTime() - deadlineNanos >= 0
                        ? CompletableFuture.completedFuture(null)
                        : delay(RETRY_MILLIS).thenCompose(due -> awaitRoute(topic, wanted, deadlineNanos)));
    }

    private CompletableFuture<Void> delay(long delayMillis) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        link.schedule(delayMillis * 1_000_000, () -> {
            if (link.isClosed()) {
                due.completeExceptionally(new CallFailure(CallFailure.Kind.CLOSED, 0, "the client was closed"));
            } else {
                due.complete(null);
            }
        });
        return due;
    }
}
