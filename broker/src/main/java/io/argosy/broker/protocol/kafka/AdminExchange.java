package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.Message;
import io.argosy.broker.api.ClusterMetadataApi.TopicQuery;
import io.argosy.broker.protocol.common.BrokerServices;
import io.argosy.broker.protocol.common.DelegatedAdmin;
import io.argosy.broker.state.topic.PartTable;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CheckChangesRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One admin request, whose resources succeed or fail independently. Every step runs on a worker thread. The response always
 * follows the change, so that the client can use the result at once.
 */
final class AdminExchange {
    private static final int CONCURRENT_RESOURCES = 8;

    /** Lets changes share surveys and fsyncs, without filling the queue of an admin service. */
    private static final int CALLS_PER_BROKER_GROUP_MAX = 80;

    /** No step starts this close to the deadline, because the admin service can take that long. */
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(10);

    static final long RESULT_BYTES = 512;

    private record Creation(CreateTopicRequest request, Function<AdminCode, KafkaError> errors) {}

    final BrokerServices services;
    final DelegatedAdmin admin;
    final AdminAccess access;
    final KafkaCall<?> call;
    private final KafkaError retriableError;
    private final Map<String, CompletableFuture<TopicConfigs>> configsByBrokerGroup = new ConcurrentHashMap<>();
    private final Map<BrokerGroup, CallBatcher<Creation, CreateTopicResponse>> creationsByHost =
            new ConcurrentHashMap<>();

    /** The latest calls to each broker group, oldest first. Guarded by itself. */
    private final Map<String, Deque<CompletableFuture<?>>> callsByBrokerGroup = new HashMap<>();

    /** The time after the request's arrival from which no step starts. */
    private volatile long stepsEndNanos;

    /** @param retriableError the error for a temporary fault that has changed nothing */
    AdminExchange(
            BrokerServices services,
            DelegatedAdmin admin,
            AdminAccess access,
            KafkaCall<?> call,
            KafkaError retriableError) {
        this.services = services;
        this.admin = admin;
        this.access = access;
        this.call = call;
        this.retriableError = retriableError;
        this.stepsEndNanos = call.elapsedNanos()
                + call.context().deadlineNanos()
                - services.timers().nanoTime()
                - STEP_NANOS;
    }

    /** Lets steps start for at least this long after the request's arrival. */
    void extendStepsTo(long elapsedNanos) {
        stepsEndNanos = Math.max(stepsEndNanos, elapsedNanos);
    }

    AdminRejection retriable(String reason) {
        return new AdminRejection(AdminRejection.Kind.TEMPORARY, retriableError, reason);
    }

    <T, V> CompletableFuture<V> after(CompletableFuture<T> step, Function<T, CompletableFuture<V>> next) {
        return step.thenComposeAsync(next, call::execute);
    }

    /** Returns a result for each resource, in order. The action may throw an {@link AdminRejection}, or fail with one. */
    <T, V> CompletableFuture<List<V>> forEach(
            List<T> resources, Function<T, CompletableFuture<V>> action, BiFunction<T, AdminRejection, V> rejected) {
        return forEach(resources, RESULT_BYTES, action, rejected);
    }

    <T, V> CompletableFuture<List<V>> forEach(
            List<T> resources,
            long resultBytes,
            Function<T, CompletableFuture<V>> action,
            BiFunction<T, AdminRejection, V> rejected) {
        if (!reserveResults(resources.size(), resultBytes)) {
            return completedFuture(List.of());
        }
        return ResourceBatch.run(resources, CONCURRENT_RESOURCES, action, call::execute)
                .thenApply(outcomes -> toResults(resources, outcomes, rejected));
    }

    /** Like {@link #reserveOrClose}. The request's own memory covers a few results. */
    boolean reserveResults(int count, long resultBytes) {
        return count <= CONCURRENT_RESOURCES || reserveOrClose(resultBytes * count);
    }

    /** Converts the final outcomes, and logs the rejections. */
    <T, V> List<V> toResults(
            List<T> resources, List<ResourceBatch.Outcome<V>> outcomes, BiFunction<T, AdminRejection, V> rejected) {
        boolean anySucceeded = outcomes.stream().anyMatch(outcome -> outcome.rejection() == null);
        List<V> results = new ArrayList<>();
        for (int i = 0; i < resources.size(); i++) {
            AdminRejection rejection = outcomes.get(i).rejection();
            results.add(
                    rejection == null
                            ? Objects.requireNonNull(outcomes.get(i).value())
                            : rejected.apply(resources.get(i), report(rejection, anySucceeded)));
        }
        return results;
    }

    /** Reserves memory for results. If there is none, closes the connection, because errors would need as much. */
    boolean reserveOrClose(long bytes) {
        boolean reserved = call.tryReserveSessionMemory(bytes);
        if (!reserved) {
            call.closeConnection("there is no memory for the results; name fewer resources per request");
        }
        return reserved;
    }

    private AdminRejection report(AdminRejection rejection, boolean othersSucceeded) {
        // After NOT_CONTROLLER, clients repeat the whole request, whose completed parts would then fail.
        AdminRejection reported = othersSucceeded && rejection.error == KafkaError.NOT_CONTROLLER
                ? new AdminRejection(KafkaError.REQUEST_TIMED_OUT, rejection.reason)
                : rejection;
        // Applications create their topics at every start.
        if (reported.error != KafkaError.TOPIC_ALREADY_EXISTS) {
            call.rejected(reported.error, reported.reason);
        }
        return reported;
    }

    /** Looks up topics as Metadata does, so the result includes every change that was acknowledged before. */
    <V> CompletableFuture<V> withTopics(
            Stream<String> names, List<UUID> ids, Function<TopicLookup, CompletableFuture<V>> next) {
        var query = new TopicQuery(/* all= */ false, names.distinct().toList(), ids, /* autoCreate= */ false);
        return services.metadata()
                .describeTopics(call.context(), query, call::execute)
                .thenCompose(found -> next.apply(new TopicLookup(this, found)));
    }

    /** Asks the broker group, because routes have neither its voters nor its flush mode. */
    CompletableFuture<TopicConfigs> configsIn(BrokerGroup group) {
        return configsByBrokerGroup.computeIfAbsent(
                group.name(),
                name -> query(group, AdminGrpc.getDescribeReplicaMethod(), DescribeReplicaRequest.getDefaultInstance())
                        .handle((status, failure) -> {
                            if (failure != null) {
                                // The query changes nothing, so a retry is safe even if its outcome is unknown.
                                throw retriable(AdminRejection.from(failure).reason);
                            }
                            return new TopicConfigs(
                                    admin, group.replicas().size(), status, TieredStorage.of(name, status));
                        }));
    }

    /** Returns the settings of a topic with several hosts. The others are asked only if this one offloads. */
    CompletableFuture<TopicConfigs> configsIn(BrokerGroup group, Supplier<List<BrokerGroup>> allHosts) {
        return configsIn(group).thenCompose(own -> {
            CompletableFuture<TopicConfigs> all = CompletableFuture.completedFuture(own);
            if (own.tiering().allHostsOffload()) {
                for (BrokerGroup host : allHosts.get()) {
                    all = all.thenCombine(configsIn(host), TopicConfigs::withOtherHost);
                }
            }
            return all;
        });
    }

    /** Makes {@link #configsIn} ask again where it has failed. */
    void forgetFailedConfigs() {
        configsByBrokerGroup.values().removeIf(CompletableFuture::isCompletedExceptionally);
    }

    BrokerGroup ownBrokerGroup() {
        return services.routes().localBrokerGroups().get(0);
    }

    /**
     * Calls the admin service, after the permission check.
     *
     * @param errors maps the code of a permanent rejection to its error, or to NONE to get the response anyway
     */
    <Q, A extends Message> CompletableFuture<A> send(
            BrokerGroup target, MethodDescriptor<Q, A> method, Q request, Function<AdminCode, KafkaError> errors) {
        return sendAs(AdminAccess.auditedCaller(call), target, method, request, errors);
    }

    /** Reads without the caller's permissions, so the response is not filtered. */
    <Q, A extends Message> CompletableFuture<A> query(BrokerGroup target, MethodDescriptor<Q, A> method, Q request) {
        return sendAs(PassedOnBy.getDefaultInstance(), target, method, request, any -> retriableError);
    }

    /** Like {@link #query}, on the leader. The response can have the code {@code NOT_FOUND}. */
    <Q, A extends Message> CompletableFuture<A> findOnLeader(
            BrokerGroup target, MethodDescriptor<Q, A> method, Q request) {
        requireTimeForStep();
        return checked(
                target,
                admin.queryLeader(target, method, request),
                code -> code == AdminCode.ADMIN_CODE_NOT_FOUND ? KafkaError.NONE : retriableError);
    }

    private <Q, A extends Message> CompletableFuture<A> sendAs(
            PassedOnBy caller,
            BrokerGroup target,
            MethodDescriptor<Q, A> method,
            Q request,
            Function<AdminCode, KafkaError> errors) {
        var ended = new CompletableFuture<Void>();
        return turnIn(target, ended)
                .thenCompose(turn -> {
                    requireTimeForStep();
                    return checked(target, admin.call(caller, target, method, request), errors);
                })
                .whenComplete((response, failure) -> ended.complete(null));
    }

    /** Like {@link #send}, in a batch with the other topics of this request. */
    CompletableFuture<CreateTopicResponse> createTopic(
            BrokerGroup host, CreateTopicRequest request, Function<AdminCode, KafkaError> errors) {
        return creationsByHost.computeIfAbsent(host, this::newBatcher).send(new Creation(request, errors));
    }

    /** A batch stays within the host's share of the fences, so that its topics do not overtake each other. */
    private CallBatcher<Creation, CreateTopicResponse> newBatcher(BrokerGroup host) {
        int share = PartTable.FENCES / services.routes().allBrokerGroups().size();
        return new CallBatcher<>(Math.max(1, Math.min(share, CALLS_PER_BROKER_GROUP_MAX)), batch -> {
            requireTimeForStep();
            var requests = batch.stream().map(Creation::request).toList();
            var responses = admin.createTopics(AdminAccess.auditedCaller(call), host, requests);
            return IntStream.range(0, batch.size())
                    .mapToObj(i -> checked(host, responses.get(i), batch.get(i).errors))
                    .toList();
        });
    }

    private void requireTimeForStep() {
        if (call.isCancelled() || call.elapsedNanos() > stepsEndNanos) {
            throw retriable("the request ran out of time before this resource; try again");
        }
    }

    private <A extends Message> CompletableFuture<A> checked(
            BrokerGroup target, CompletableFuture<A> adminCall, Function<AdminCode, KafkaError> errors) {
        return adminCall.handleAsync(
                (response, failure) -> {
                    if (failure != null) {
                        throw rejectionOf(target, Status.fromThrowable(failure).getCode());
                    }
                    requireSuccess(response, errors);
                    return response;
                },
                call::execute);
    }

    /** Returns a future that completes when a further call to the broker group may start. */
    private CompletableFuture<?> turnIn(BrokerGroup target, CompletableFuture<?> ended) {
        synchronized (callsByBrokerGroup) {
            var calls = callsByBrokerGroup.computeIfAbsent(target.name(), name -> new ArrayDeque<>());
            calls.add(ended);
            return calls.size() > CALLS_PER_BROKER_GROUP_MAX ? calls.remove() : completedFuture(null);
        }
    }

    private AdminRejection rejectionOf(BrokerGroup target, Status.Code code) {
        String reason = "broker group " + target.name() + " did not complete the request (" + code + "); ";
        return switch (code) {
            case UNAVAILABLE, RESOURCE_EXHAUSTED, UNIMPLEMENTED -> retriable(reason + "try again");
            default -> AdminRejection.unconfirmed(reason + "check whether it took effect");
        };
    }

    private void requireSuccess(Message response, Function<AdminCode, KafkaError> errors) {
        var status =
                (AdminStatus) response.getField(response.getDescriptorForType().findFieldByName("status"));
        switch (status.getCode()) {
            case ADMIN_CODE_OK -> {}
            case ADMIN_CODE_NO_LEADER -> throw retriable(status.getMessage());
            case ADMIN_CODE_UNKNOWN_OUTCOME -> throw AdminRejection.unconfirmed(status.getMessage());
            case ADMIN_CODE_INTERNAL -> throw new AdminRejection(KafkaError.REQUEST_TIMED_OUT, status.getMessage());
            default -> {
                if (status.getTemporary() || status.getUnsupported()) {
                    throw retriable(status.getMessage());
                }
                KafkaError error = errors.apply(status.getCode());
                if (error != KafkaError.NONE) {
                    throw new AdminRejection(error, status.getMessage());
                }
            }
        }
    }

    /** The handlers have validated the values, so another rejection comes from a quota or a limit of the broker group. */
    static KafkaError topicError(AdminCode code) {
        return switch (code) {
            case ADMIN_CODE_NOT_FOUND -> KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
            case ADMIN_CODE_ALREADY_EXISTS -> KafkaError.TOPIC_ALREADY_EXISTS;
            default -> KafkaError.POLICY_VIOLATION;
        };
    }

    /** Describes a topic as its leader knows it. */
    CompletableFuture<DescribeTopicResponse> describeOnLeader(BrokerGroup host, String topic) {
        // A follower forwards this request only if it asks for something that the leader alone knows.
        var request = DescribeTopicRequest.newBuilder()
                .setName(topic)
                .setWithClients(true)
                .build();
        return send(host, AdminGrpc.getDescribeTopicMethod(), request, AdminExchange::topicError);
    }

    /** Applies the quotas and limits to a new or changed topic, without changing anything. */
    CompletableFuture<?> validateTopic(BrokerGroup host, AlterTopicRequest.Builder change) {
        var request = CheckChangesRequest.newBuilder()
                .addChanges(PlannedChange.newBuilder().setTopic(change))
                .build();
        return send(host, AdminGrpc.getCheckChangesMethod(), request, AdminExchange::topicError)
                .thenAccept(response -> {
                    if (response.containsRejections(0)) {
                        throw new AdminRejection(KafkaError.POLICY_VIOLATION, response.getRejectionsOrThrow(0));
                    }
                });
    }

    CompletableFuture<?> alterTopic(BrokerGroup host, AlterTopicRequest.Builder change, boolean validateOnly) {
        return validateOnly
                ? validateTopic(host, change)
                : send(host, AdminGrpc.getAlterTopicMethod(), change.build(), AdminExchange::topicError);
    }
}
