package io.argosy.admin;

import static io.grpc.stub.ClientCalls.blockingUnaryCall;

import com.google.protobuf.Message;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.client.internal.AdminCalls;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.error.ErrorReasons;
import io.argosy.wire.protocol.ClientHeaders;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Sends admin requests to the replicas of a cluster, and retries them. Requests go to the admin ports if there is a
 * cluster secret, and otherwise to the client ports as a user.
 */
public final class AdminClient implements AutoCloseable {

    private static final long RETRY_DELAY_NANOS = Duration.ofMillis(200).toNanos();

    /** Together they outlast a broker's pause between two fetches of keys, and an ordinary fetch. */
    private static final int TOKEN_ATTEMPTS_MAX = (int) (TimeUnit.SECONDS.toNanos(3) / RETRY_DELAY_NANOS);

    private static final Duration RETRY_NOTICE_DELAY = Duration.ofSeconds(1);

    private final ClusterConnectionConfig config;
    private final Duration timeout;
    private final RequestTimeBudget timeBudget;
    private final AdminTransport transport;
    private final Optional<ClusterSecret> secret;
    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

    AdminClient(
            ClusterConnectionConfig config,
            Duration timeout,
            AdminTransport transport,
            Optional<ClusterSecret> secret,
            LongSupplier nanoClock) {
        this.timeBudget = new RequestTimeBudget(timeout, nanoClock);
        this.config = config;
        this.timeout = timeout;
        this.transport = transport;
        this.secret = secret;
    }

    /**
     * Opens an admin client.
     *
     * @param config must have the cluster secret or a user
     * @param timeout how long each request is retried
     */
    public static AdminClient open(ClusterConnectionConfig config, Duration timeout) {
        Optional<Path> file = config.secretFile();
        if (file.isEmpty()) {
            var transport = new UserAuthTransport(config.clientSettings());

            return new AdminClient(config, timeout, transport, Optional.empty(), System::nanoTime);
        }
        try {
            ClusterSecret secret = ClusterSecret.load(file.get());
            var transport = new ClusterSecretTransport(secret, config.peerTlsFiles(), timeout);
            return new AdminClient(config, timeout, transport, Optional.of(secret), System::nanoTime);
        } catch (IOException e) {
            throw CommandFailure.usage(
                    "cannot read the cluster secret in " + file.get() + ": " + FileErrorText.describe(e));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the cluster secret; fails if the caller authenticates as a user. */
    public ClusterSecret secret() {
        return secret.orElseThrow(() -> CommandFailure.usage(
                "this command requires the cluster secret: pass --secret-file or set ARGOSY_SECRET_FILE"));
    }

    /** Whether requests authenticate with the cluster secret instead of a user. */
    public boolean hasClusterSecret() {
        return secret.isPresent();
    }

    /** Returns a sealer that encrypts users' secrets locally with the cluster secret, or else through a broker. */
    public UserSecretSealer secretSealer() {
        return transport instanceof UserAuthTransport user
                ? UserSecretSealer.viaBroker(this, user)
                : UserSecretSealer.local(secret(), new SecureRandom());
    }

    /** Returns how long each request is retried. */
    public Duration timeout() {
        return timeout;
    }

    public ClusterConnectionConfig config() {
        return config;
    }

    /** Returns the named broker group, or fails if it does not exist. */
    public Group group(String name) {
        return groups(List.of(name)).get(0);
    }

    /** Returns the only broker group in the list that can be chosen. If there are several, fails and asks for {@code --broker-group}. */
    public static Group requireSingleGroup(List<Group> candidates) {
        List<Group> groups = withoutAbsent(candidates);
        CommandFailure.throwUsageErrorIf(
                groups.size() > 1,
                "there are several broker groups, choose one with --broker-group: " + formatGroupNames(groups));
        return groups.get(0);
    }

    /** Omits the {@linkplain KnownOutages#isAbsent absent} broker groups. Fails if that leaves none. */
    public static List<Group> withoutAbsent(List<Group> groups) {
        List<Group> listed =
                groups.stream().filter(group -> !KnownOutages.isAbsent(group)).toList();
        if (listed.isEmpty()) {
            throw CommandFailure.unreachable(KnownOutages.absenceText(groups.get(0)));
        }
        return listed;
    }

    private static Group groupNamed(List<Group> groups, String name) {
        return groups.stream()
                .filter(group -> group.name().equals(name))
                .findFirst()
                .orElseThrow(() -> CommandFailure.rejected(
                        "there is no broker group '" + name + "'; the broker groups are: " + formatGroupNames(groups)));
    }

    /** Returns all broker groups. Fails if there are none, so that an outage does not look like an empty cluster. */
    public List<Group> groups() {
        return groups(List.of());
    }

    private List<Group> fetchGroups() {
        try (RetryingClusterClient client = config.client()) {
            List<Group> groups = client.describe(timeout).groups();
            if (groups.isEmpty()) {
                throw CommandFailure.unreachable(MissingTopicErrors.noGroupMessage(config.endpoints()));
            }
            return groups;
        }
    }

    /** Returns the named broker groups, or all broker groups if no names are given. */
    public List<Group> groups(List<String> names) {
        List<Group> all = fetchGroups();
        List<Group> selected = names.isEmpty()
                ? all
                : names.stream().distinct().map(name -> groupNamed(all, name)).toList();
        return KnownOutages.mark(config, selected);
    }

    /**
     * Runs a request against each broker group in parallel. A broker group that is not connected to the name servers is
     * probably down, so it gets only one short attempt. If no broker group is connected, all of them get the normal
     * timeout.
     *
     * @return one supplier per broker group that waits for its result, as in {@link ParallelRequests#start}
     */
    public <T> List<Supplier<T>> requestInParallel(List<Group> groups, Function<Group, T> request) {
        List<Group> up = BrokerGroupChooser.availableGroups(groups);
        return ParallelRequests.start(
                groups,
                group -> up.contains(group)
                        ? request.apply(group)
                        : timeBudget.runSingleAttempt(() -> request.apply(group)));
    }

    private static String formatGroupNames(List<Group> groups) {
        return String.join(", ", BrokerGroupChooser.names(groups));
    }

    /**
     * Runs the request, and retries it until the timeout if no replica responds or there is no leader. After one second
     * of retries, notifies the retry listener so that the user learns why the command waits.
     */
    public <T> T withRetries(Supplier<T> request) {
        return withRetries(request, CommandFailure::isRetryable);
    }

    /** Retries the request until the timeout, as long as its failures match {@code retryable}. */
    public <T> T withRetries(Supplier<T> request, Predicate<CommandFailure> retryable) {
        return timeBudget.runWithTimeout(() -> retry(request, retryable));
    }

    /** Runs several requests under one shared timeout. */
    public <T> T withSharedTimeout(Supplier<T> steps) {
        return timeBudget.runWithTimeout(steps);
    }

    private <T> T retry(Supplier<T> request, Predicate<CommandFailure> retryable) {
        boolean reported = false;
        while (true) {
            try {
                return request.get();
            } catch (CommandFailure e) {
                Duration tried = timeout.minus(timeBudget.remaining());
                if (!retryable.test(e)
                        || timeBudget.isExpired()
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (!reported && tried.compareTo(RETRY_NOTICE_DELAY) >= 0) {
                    reported = true;
                    config.listener().onRetry(e.getMessage());
                }
                LockSupport.parkNanos(RETRY_DELAY_NANOS);
            }
        }
    }

    public static DescribeReplicaResponse describeReplica(AdminBlockingStub stub) {
        return stub.describeReplica(DescribeReplicaRequest.getDefaultInstance());
    }

    /** Returns each replica's own status, or the error that prevented its response. */
    public List<ReplicaResult<DescribeReplicaResponse>> describeEachReplica(Group group) {
        return requestReplicas(group.replicas(), tokenAttemptsIn(group), AdminClient::describeReplica);
    }

    public DescribeReplicaResponse describeReplicaAt(String address) {
        return sendRequestTo(address, AdminClient::describeReplica);
    }

    /** Returns the leader's view of the broker group, or any replica's view if there is no leader. */
    public DescribeReplicaResponse describeBrokerGroup(Group group) {
        return request(group, AdminClient::describeReplica);
    }

    /**
     * Like {@link #describeBrokerGroup}, but returns empty if the user has no permission on the cluster. Checks the permission
     * first, because the audit log would record a rejected request that the user did not ask for.
     */
    public Optional<DescribeReplicaResponse> describeIfPermitted(Group group) {
        return hasClusterSecret() || hasClusterPermission(group)
                ? CommandFailure.emptyOnFailure(CommandFailure::isRejected, () -> describeBrokerGroup(group))
                : Optional.empty();
    }

    private boolean hasClusterPermission(Group group) {
        var caller = request(group, stub -> stub.describeCaller(DescribeCallerRequest.getDefaultInstance()));
        return caller.getSuperuser()
                || caller.getGrantsList().stream()
                        .anyMatch(grant -> grant.getResource().equals("cluster"));
    }

    /**
     * Sends the request to one replica of the broker group after another, the leader first, until one responds. Retries
     * if none responds. Does not retry a "no leader" error, because a change may have been applied before the leader
     * was lost. A read-only client does not retry at a broker group that is known to be down.
     */
    public <T extends Message> T request(Group group, Function<AdminBlockingStub, T> call) {
        return request(group, call, AdminCalls::statusOf);
    }

    /**
     * Sends a request to a broker group with retries, and lets the caller decide which responses count as success.
     *
     * @param status extracts the status from a response; any status other than OK is thrown as a failure
     */
    public <T> T request(Group group, Function<AdminBlockingStub, T> call, Function<T, AdminStatus> status) {
        return withRetries(
                () -> requestOnce(group, call, status),
                failure -> failure.isRetryable() && failure.code().isEmpty() && !isDown(group));
    }

    private boolean isDown(Group group) {
        return config.readOnly() && KnownOutages.isDown(group);
    }

    /** A replica that has lost its leader checks no token until it has one again. */
    private int tokenAttemptsIn(Group group) {
        return isDown(group) ? 1 : TOKEN_ATTEMPTS_MAX;
    }

    /** Returns the replicas that a read skips, because they are disconnected and connections to them hang. */
    private Set<Replica> replicasToSkip(List<Replica> replicas) {
        return config.readOnly() ? config.unresponsiveReplicas().among(replicas, this::connectionTimesOut) : Set.of();
    }

    private boolean connectionTimesOut(Replica replica) {
        return timeBudget.probeTimesOut(
                time -> transport.connect(transport.address(replica), time).shutdownNow());
    }

    private CommandFailure skipFailure(Replica replica) {
        return transport.toCommandFailure(transport.address(replica), Status.DEADLINE_EXCEEDED);
    }

    /** Tries each replica once until one responds, for callers that have their own retry policy. */
    public <T extends Message> T requestOnce(Group group, Function<AdminBlockingStub, T> call) {
        return requestOnce(group, call, AdminCalls::statusOf);
    }

    public <T> T requestOnce(Group group, Function<AdminBlockingStub, T> call, Function<T, AdminStatus> status) {
        return timeBudget.runWithTimeout(() -> tryReplicas(group, call, status));
    }

    private <T> T tryReplicas(Group group, Function<AdminBlockingStub, T> call, Function<T, AdminStatus> status) {
        List<Replica> order = new ArrayList<>(KnownOutages.replicasOf(group));
        order.removeIf(replica -> transport.address(replica).isEmpty());
        Set<Replica> skipped = isDown(group) ? replicasToSkip(order) : Set.of();
        if (!skipped.isEmpty() && skipped.containsAll(order)) {
            throw skipFailure(order.get(0));
        }
        order.removeAll(skipped);
        // Determine the unresponsive replicas before sorting, because other threads may mark more of them and sort keys
        // must not change.
        List<Replica> unresponsive = order.stream()
                .filter(replica -> timeBudget.wasUnresponsive(transport.address(replica)))
                .toList();
        order.sort(Comparator.<Replica, Boolean>comparing(unresponsive::contains)
                .thenComparing(replica ->
                        group.leaderId().filter(id -> id == replica.replicaId()).isEmpty()));
        CommandFailure failure = CommandFailure.unreachable("cannot find an admin address for broker group "
                + group.name() + ": check the 'admin' addresses under 'replicas' in the broker configuration");
        int failureWeight = 0;
        for (int i = 0; i < order.size(); i++) {
            String address = transport.address(order.get(i));
            T response;
            try {
                response = call(address, i + 1 < order.size(), tokenAttemptsIn(group), call);
            } catch (CommandFailure e) {
                if (transport.isRejectionFinal() && e.isRejected()) {
                    throw e;
                }
                // Move on to the next replica, and remember the most informative error. From most to least informative:
                // no leader, cluster secret rejected, replica unreachable.
                int weight = e.isRetryable() ? 1 : 2;
                if (weight > failureWeight) {
                    failure = e;
                    failureWeight = weight;
                }
                if (timeBudget.isExpired() && timeBudget.wasUnresponsive(address)) {
                    break;
                }
                continue;
            }
            AdminStatus said = status.apply(response);
            if (said.getCode() != AdminCode.ADMIN_CODE_NO_LEADER) {
                return requireOk(response, said);
            }
            failure = failure(said);
            failureWeight = 3;
        }
        throw failure;
    }

    /** The response of one replica, or the error that prevented it. */
    public record ReplicaResult<T>(Replica replica, Optional<T> response, Optional<CommandFailure> failure) {

        /** Returns whether the replica rejected the request, for example for a wrong secret or a missing permission. */
        public boolean isRejected() {
            return failure.filter(failure -> failure.isRejected()).isPresent();
        }
    }

    /** Sends the request to all replicas of a broker group. An absent one yields one failure, for a replica with the address "NAME/*". */
    public <T extends Message> List<ReplicaResult<T>> requestEachReplica(
            Group group, Function<AdminBlockingStub, T> call) {
        if (KnownOutages.isAbsent(group)) {
            var unknown = new Replica(0, group.name() + "/*", "", false);
            var failure = CommandFailure.unreachable(KnownOutages.absenceText(group));
            return List.of(new ReplicaResult<>(unknown, Optional.empty(), Optional.of(failure)));
        }
        return requestReplicas(group.replicas(), call);
    }

    /** Sends the request to the replicas in parallel, and returns their results in the same order. */
    public <T extends Message> List<ReplicaResult<T>> requestReplicas(
            List<Replica> replicas, Function<AdminBlockingStub, T> call) {
        return requestReplicas(replicas, TOKEN_ATTEMPTS_MAX, call);
    }

    private <T extends Message> List<ReplicaResult<T>> requestReplicas(
            List<Replica> replicas, int tokenAttempts, Function<AdminBlockingStub, T> call) {
        return ParallelRequests.start(replicas, replica -> requestReplica(replica, tokenAttempts, call)).stream()
                .map(Supplier::get)
                .toList();
    }

    private <T extends Message> ReplicaResult<T> requestReplica(
            Replica replica, int tokenAttempts, Function<AdminBlockingStub, T> call) {
        try {
            if (transport.address(replica).isEmpty()) {
                throw CommandFailure.unreachable(
                        "the replica advertises no admin address; check its 'admin' address under 'replicas' in"
                                + " the broker configuration");
            }
            if (replicasToSkip(List.of(replica)).contains(replica)) {
                throw skipFailure(replica);
            }
            // Put the target replica's ID in a request header, because a load balancer can route the request to any
            // replica of the broker group.
            Metadata target = new Metadata();
            target.put(ClientHeaders.TARGET_REPLICA, Integer.toString(replica.replicaId()));
            T response = sendRequestTo(
                    transport.address(replica),
                    tokenAttempts,
                    stub -> call.apply(stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(target))));
            return new ReplicaResult<>(replica, Optional.of(response), Optional.empty());
        } catch (CommandFailure e) {
            return new ReplicaResult<>(replica, Optional.empty(), Optional.of(e));
        }
    }

    /** Returns typed admin operations for one broker group, which are sent and retried as by {@link #request}. */
    public BrokerGroupAdmin forGroup(Group group) {
        return new BrokerGroupAdmin() {
            @Override
            public <Q, R extends Message> R call(MethodDescriptor<Q, R> method, Q request) {
                return request(
                        group, stub -> blockingUnaryCall(stub.getChannel(), method, stub.getCallOptions(), request));
            }
        };
    }

    /** Sends the request to the given address, and fails unless the status is OK. */
    public <T extends Message> T sendRequestTo(String address, Function<AdminBlockingStub, T> call) {
        return sendRequestTo(address, TOKEN_ATTEMPTS_MAX, call);
    }

    private <T extends Message> T sendRequestTo(
            String address, int tokenAttempts, Function<AdminBlockingStub, T> call) {
        T response = timeBudget.runWithTimeout(() -> call(address, false, tokenAttempts, call));
        return requireOk(response, AdminCalls.statusOf(response));
    }

    private <T> T call(String address, boolean othersFollow, int tokenAttempts, Function<AdminBlockingStub, T> call) {
        secret.ifPresent(
                ClusterSecret::reload); // Reload the secret, which may be rotated during a long-running command.
        boolean reused = channels.containsKey(address);
        ManagedChannel channel = channelTo(address, timeBudget.connectTimeout(address, othersFollow));
        try {
            return callOnceTokenIsChecked(channel, tokenAttempts, call);
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED && channels.remove(address, channel)) {
                timeBudget.markUnresponsive(address);
                channel.shutdown(); // Reconnecting detects the replica's recovery sooner than another request would.
            }
            // Authentication with the cluster secret is valid for one connection only. After a broker restart, the
            // cached channel is either unauthenticated or still waiting to reconnect.
            Status.Code code = e.getStatus().getCode();
            if (hasClusterSecret() && (code == Status.Code.UNAUTHENTICATED || code == Status.Code.UNAVAILABLE)) {
                channels.remove(address, channel);
                channel.shutdown();
                if (reused && code == Status.Code.UNAUTHENTICATED) {
                    return call(address, othersFollow, tokenAttempts, call);
                }
            }
            if (isTokenUnchecked(e)) {
                throw CommandFailure.noResponse(
                        e.getStatus().getDescription() + " (reported by broker " + address + ")");
            }
            throw transport.toCommandFailure(address, e.getStatus());
        }
    }

    /** Returns whether a broker has rejected the request before executing it, because it cannot check the token now. */
    private static boolean isTokenUnchecked(StatusRuntimeException failure) {
        String name =
                failure.getTrailers() == null ? null : failure.getTrailers().get(ErrorReasons.TRAILER);
        String text = String.valueOf(failure.getStatus().getDescription());
        return ErrorReasons.ofLogin(name == null ? "" : name, text) == ErrorReason.TOKEN_UNCHECKED;
    }

    /** After a key rotation, a broker needs a moment to fetch the key. Commands that ask only once must survive that. */
    private <T> T callOnceTokenIsChecked(ManagedChannel channel, int attemptsMax, Function<AdminBlockingStub, T> call) {
        for (int attempt = 1; ; attempt++) {
            try {
                return call.apply(transport.withCredentials(AdminGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(timeBudget.responseTimeout().toNanos(), TimeUnit.NANOSECONDS)));
            } catch (StatusRuntimeException e) {
                if (attempt == attemptsMax || timeBudget.isExpired() || !isTokenUnchecked(e)) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_DELAY_NANOS);
            }
        }
    }

    private ManagedChannel channelTo(String address, Duration within) {
        ManagedChannel known = channels.get(address);
        if (known != null) {
            return known;
        }
        ManagedChannel created =
                timeBudget.runConnectionAttempt(address, within, () -> transport.connect(address, within));
        ManagedChannel first = channels.putIfAbsent(address, created);
        if (first == null) {
            return created;
        }
        created.shutdownNow();
        return first;
    }

    private static <T> T requireOk(T response, AdminStatus status) {
        if (status.getCode() != AdminCode.ADMIN_CODE_OK) {
            throw failure(status);
        }
        return response;
    }

    private static CommandFailure failure(AdminStatus status) {
        // A broker's error is one line, but can quote a filter or a client ID with line breaks.
        String message = ControlCharEscaper.escape(status.getMessage());
        var failure =
                new CommandFailure(exitCode(status.getCode()), status.getCode(), ErrorReasons.of(status), message);
        return status.getUnsupported() ? failure.asUnsupported() : failure;
    }

    private static int exitCode(AdminCode code) {
        return switch (code) {
            case ADMIN_CODE_OK -> CliExitCodes.OK;
            case ADMIN_CODE_INVALID_ARGUMENT,
                    ADMIN_CODE_NOT_FOUND,
                    ADMIN_CODE_ALREADY_EXISTS,
                    ADMIN_CODE_FAILED_PRECONDITION -> CliExitCodes.REJECTED;
            case ADMIN_CODE_NO_LEADER -> CliExitCodes.NOT_REACHABLE;
            case ADMIN_CODE_UNKNOWN_OUTCOME, ADMIN_CODE_INTERNAL, UNRECOGNIZED -> CliExitCodes.FAILED;
        };
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }

    /** Returns the descriptions of the replicas that respond. */
    public List<DescribeReplicaResponse> describeRespondingReplicas(Group group) {
        return describeEachReplica(group).stream()
                .flatMap(said -> said.response().stream())
                .toList();
    }

    /** Fails unless all the broker groups pass the check. */
    public void requireSupported(FeatureLevelCheck check, Collection<Group> brokerGroups) {
        brokerGroups.forEach(group -> CommandFailure.rejectIfPresent(check.problemIn(group.name(), forGroup(group))));
    }
}
