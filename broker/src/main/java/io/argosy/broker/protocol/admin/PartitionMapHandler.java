package io.argosy.broker.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.Message;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.Members.Member;
import io.argosy.broker.leader.cluster.PartError;
import io.argosy.broker.leader.cluster.PartitionMapOwner;
import io.argosy.broker.leader.topic.TopicPlan;
import io.argosy.broker.leader.topic.TopicPlan.Step;
import io.argosy.broker.protocol.admin.TopicChangeRun.Mode;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.PartTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DeleteTopicResponse;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.route.PartitionMap;
import io.grpc.MethodDescriptor;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Handles the admin requests that change a partition map, on the leader. {@link PartitionMapOwner} executes them. */
record PartitionMapHandler(AdminDependencies broker, InstantSource clock) {
    private BrokerGroupCluster cluster() {
        return broker.leader().brokerGroups().orElseThrow();
    }

    private PartitionMapOwner maps() {
        return cluster().maps();
    }

    boolean owns(TopicView topic) {
        return topic.partitionMap()
                .filter(map -> map.owner().equals(broker.groupName()))
                .isPresent();
    }

    void create(CreateTopic topic, List<String> groups, AdminCall<CreateTopicResponse> call) {
        after(call, maps().create(call.caller().user(), topic, groups, List.of()), created -> {
            var response = CreateTopicResponse.newBuilder().setTopic(AdminResponses.toProto(created, clock.millis()));
            call.respond(response.setStatus(AdminResponses.OK).build());
        });
    }

    /** See {@link PartitionMapOwner#checkAvailable}. */
    void afterAvailabilityCheck(Predicate<String> isNeeded, AdminCall<?> call, Runnable next) {
        after(call, maps().checkAvailable(isNeeded), done -> next.run());
    }

    /** Runs a step of a plan. A dry run has the owner check it. */
    CompletableFuture<AdminStatus> run(Step step, String name, Mode mode, AdminCall<?> call) {
        TopicView topic = broker.topics().topic(name).orElse(null);
        boolean dryRun = mode != Mode.REAL;
        if (topic == null) {
            return completedFuture(AdminResponses.temporaryFailure("another request has deleted the topic"));
        }
        String user = call.caller().user();
        // In a sequence, each part checks its own quotas and reserves, because earlier changes affect them.
        Optional<String> limitedUser = mode == Mode.SEQUENCE ? Optional.empty() : Optional.of(user);
        if (step instanceof TopicPlan.MapCopies pin) {
            // A growth that is rejected must not leave the pin behind.
            CompletableFuture<Void> checked = dryRun || pin.laterPartitionCount() != 0
                    ? maps().checkPin(limitedUser, topic, pin.laterPartitionCount(), pin.laterGroups())
                    : completedFuture(null);
            return statusOf(dryRun ? checked : checked.thenCompose(done -> maps().pin(topic)));
        }
        if (step instanceof TopicPlan.AddPartitions growth) {
            if (!dryRun) {
                return statusOf(maps().grow(user, topic, growth.count(), growth.groups()));
            }
            // The check of a pin includes the growth that follows it.
            return growth.followsPin() && !topic.pinned()
                    ? completedFuture(AdminResponses.OK)
                    : statusOf(maps().checkGrowth(limitedUser, topic, growth.count(), growth.groups()));
        }
        if (step instanceof TopicPlan.RemoveMap removal) {
            return statusOf(unpin(topic, removal.force(), dryRun, call));
        }
        return mayHaveLostMaps()
                ? statusOf(maps().checkGrowth(Optional.empty(), topic, 0, List.of()))
                : completedFuture(AdminResponses.OK);
    }

    /** A dry run of a growth adopts a map that a restore has undone, before a queue can contradict it. */
    private boolean mayHaveLostMaps() {
        return !broker.state().restores().points().isEmpty()
                && !cluster().isAlone()
                && cluster().isOnEverywhere(Feature.PARTITION_MAPS);
    }

    /** Tools send this change to every part, so the others relay it to the owner, which asks all parts for unread records. */
    private CompletableFuture<?> unpin(TopicView part, boolean force, boolean dryRun, AdminCall<?> call) {
        PartitionMap map = part.partitionMap().orElse(null);
        if (map == null) {
            return completedFuture(null);
        }
        var method = AdminGrpc.getAlterTopicMethod();
        var named = AlterTopicRequest.newBuilder().setName(part.name());
        var unpin = named.clone().setUnpin(true).setForceUnpin(force).build();
        var preview = named.setCheckReserveOnly(true).setPreview(unpin).build();
        return maps().isOrphan(part).thenCompose(orphan -> {
            if (!orphan && !owns(part)) {
                return send(call, dryRun ? List.of() : List.of(map.owner()), method, group -> unpin);
            }
            List<String> otherHosts = cluster().members().list().stream()
                    .map(Member::name)
                    .filter(map.groups()::contains)
                    .toList();
            var checks =
                    PartError.asDryRun(send(call, orphan || force ? List.of() : otherHosts, method, group -> preview));
            Predicate<String> isNeeded = group -> !orphan && map.groups().contains(group);
            return checks.thenCompose(done -> dryRun ? maps().checkAvailable(isNeeded) : maps().unpin(part));
        });
    }

    /**
     * Returns whether a deletion goes through the owner. Tools that know the map ask only the owner. Others delete an independent
     * part in each available broker group.
     */
    boolean deletesAllParts(TopicView topic, boolean relay) {
        if (topic.isIndependentPart()) {
            return relay || (owns(topic) && cluster().view().unavailable().isEmpty());
        }
        return topic.changesAsWhole();
    }

    /** @param relay whether a part that is not the owner passes the request on, for tools that know no owners */
    void delete(TopicView part, long untilMillis, boolean relay, AdminCall<DeleteTopicResponse> call) {
        after(call, deleteParts(part, untilMillis, relay, call), done -> {
            broker.quotas().release(Resource.TOPIC, part.name());
            call.respond(DeleteTopicResponse.newBuilder()
                    .setStatus(AdminResponses.OK)
                    .setUntilMillis(untilMillis)
                    .build());
        });
    }

    private CompletableFuture<Void> deleteParts(TopicView part, long untilMillis, boolean relay, AdminCall<?> call) {
        var deletion = DeleteTopicRequest.newBuilder().setName(part.name()).setForGood(untilMillis == 0);
        var owner = List.of(part.partitionMap().orElseThrow().owner());
        var local = relay && !owns(part) ? maps().isOrphan(part) : completedFuture(true);
        return local.thenCompose(here -> here
                ? maps().delete(part, untilMillis)
                : send(call, owner, AdminGrpc.getDeleteTopicMethod(), group -> deletion.build()));
    }

    /** Restores a topic that this broker group owns, if all parts accept a dry run. */
    void undelete(UndeleteRequest request, TopicView deleted, AdminCall<?> call, Runnable respond) {
        String name = UndeleteHandler.nameAfterUndelete(request);
        var dryRun = request.toBuilder().setDryRun(true).setReplacesAllCopies(true);
        CompletableFuture<?> steps = maps().checkUndelete(call.caller().user(), deleted, name)
                .thenCompose(parts ->
                        PartError.asDryRun(send(call, parts.keySet(), AdminGrpc.getUndeleteTopicMethod(), group -> {
                            int id = Objects.requireNonNull(parts.get(group)).topicId();
                            return dryRun.setId(id).build();
                        })));
        if (!request.getDryRun()) {
            steps = steps.thenCompose(done -> request.getReplace() ? deleteCopies(name, call) : completedFuture(null))
                    .thenCompose(done -> maps().undelete(deleted, name));
        }
        after(call, steps, done -> respond.run());
    }

    /** Prepares the restore of a topic in this broker group alone. It must have no owner, and can replace a topic with a map. */
    void beforeLocalUndelete(UndeleteRequest request, TopicView deleted, AdminCall<?> call, Runnable next) {
        var replaced = broker.topics()
                .topic(UndeleteHandler.nameAfterUndelete(request))
                .filter(topic -> request.getReplace() && topic.changesAsWhole());
        if (deleted.partitionMap().isEmpty() && replaced.isEmpty()) {
            next.run();
            return;
        }
        after(call, deleted.partitionMap().isPresent() ? maps().isOrphan(deleted) : completedFuture(true), alone -> {
            if (alone) {
                long untilMillis = call.restorableUntil(false, clock.millis());
                var deletion = replaced.map(topic -> deleteParts(topic, untilMillis, true, call));
                after(call, deletion.orElse(completedFuture(null)), done -> next.run());
            } else {
                call.end(AdminResponses.failedPrecondition(PartTable.ownerText(deleted)));
            }
        });
    }

    private CompletableFuture<Void> deleteCopies(String name, AdminCall<?> call) {
        var deletion = DeleteTopicRequest.newBuilder().setName(name).setRequireAllGroups(true);
        var hosts = cluster().view().peers().stream()
                .filter(peer -> peer.topics().containsKey(name))
                .map(peer -> peer.listing().name())
                .toList();
        long untilMillis = call.restorableUntil(false, clock.millis());
        var others = send(call, hosts, AdminGrpc.getDeleteTopicMethod(), group -> deletion.build());
        return others.thenCompose(done -> {
            var part = broker.topics()
                    .topic(name)
                    .filter(topic -> topic.partitionMap().isPresent());
            if (part.isPresent()) {
                return deleteParts(part.get(), untilMillis, true, call);
            }
            // If this fails, the restore finds the name taken.
            return TopicChangeRun.of(broker, clock, call, TopicChangeRun.Mode.REAL)
                    .tryCommand(new DeleteTopic(clock.millis(), name, untilMillis));
        });
    }

    /** Sends requests to the other broker groups in turn, as the caller. A missing topic is no error. */
    private <Q, A extends Message> CompletableFuture<Void> send(
            AdminCall<?> call, Collection<String> groups, MethodDescriptor<Q, A> method, Function<String, Q> requests) {
        CompletableFuture<Void> all = completedFuture(null);
        for (String group : groups) {
            if (!group.equals(broker.groupName())) {
                all = all.thenCompose(done -> call.sendTo(group, method, requests.apply(group)))
                        .thenAccept(response -> {
                            AdminStatus status = AuditEventFormatter.outcome(response);
                            if (AdminResponses.isFailure(status)) {
                                throw new PartError(
                                        kindOf(status), "broker group " + group + ": " + status.getMessage());
                            }
                        });
            }
        }
        return all;
    }

    private static PartError.Kind kindOf(AdminStatus failure) {
        if (failure.getCode() != AdminCode.ADMIN_CODE_FAILED_PRECONDITION) {
            return PartError.Kind.UNFINISHED;
        }
        return failure.getTemporary() ? PartError.Kind.UNAVAILABLE : PartError.Kind.REJECTED;
    }

    /** Continues once the name servers know the result, or ends the call with the error. */
    private <T> void after(AdminCall<?> call, CompletableFuture<T> operation, Consumer<T> next) {
        call.after(statusOf(operation), status -> {
            if (AdminResponses.isFailure(status)) {
                call.end(status);
            } else {
                next.accept(operation.join());
            }
        });
    }

    private CompletableFuture<AdminStatus> statusOf(CompletableFuture<?> operation) {
        return operation.handleAsync(
                (result, failure) -> failure == null ? AdminResponses.OK : statusOf(PartError.of(failure)),
                broker.afterTopicRegistrationExecutor());
    }

    private static AdminStatus statusOf(PartError error) {
        return switch (error.kind()) {
            case REJECTED -> AdminResponses.failedPrecondition(error.text());
            case NAME_TAKEN -> AdminResponses.status(AdminCode.ADMIN_CODE_ALREADY_EXISTS, error.text());
            case UNAVAILABLE, OVERTAKEN -> AdminResponses.temporaryFailure(error.text());
            case UNFINISHED -> AdminResponses.status(AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME, error.text());
        };
    }
}
