package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCompletion;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.ReconcileResult;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.GroupError.Reason;
import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.leader.group.kafka.ShareMembers.Assigned;
import io.argosy.broker.leader.group.kafka.ShareMembers.Member;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.MemberState;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link ShareGroupApi}. */
final class ShareGroupCoordinator implements ShareGroupApi {

    private static final Logger log = LoggerFactory.getLogger(ShareGroupCoordinator.class);

    /** The heartbeat interval of a member that waits for a topic or a host. */
    private static final Duration WAITING_INTERVAL = Duration.ofSeconds(1);

    /** The topics of a member must fit into one batch to a host. */
    private static final int TOPICS_MAX = 2000;

    private final ShareGroupStart.Dependencies dependencies;
    private final ActiveGroups active;
    private final ShareMembers members;
    private final ProgressLog progress;
    private final GroupOffsets groupOffsets;

    ShareGroupCoordinator(ShareGroupStart.Dependencies dependencies) {
        this.dependencies = dependencies;
        this.active = dependencies.active();
        this.members = active.shareMembers;
        this.progress = dependencies.local().progress();
        this.groupOffsets = dependencies.local().groupOffsets();
    }

    @Override
    public void heartbeat(CallContext caller, Heartbeat request, GroupCompletion<ReconcileResult> completion) {
        active.serve(caller, request.group(), completion, sameName -> {
            if (request.epoch() == GroupCoordinatorApi.NO_GENERATION) {
                members.remove(
                        request.group(), members.find(caller, request).orElseThrow(() -> unknownMember(request)));
                completion.complete(new ReconcileResult(request.memberId(), request.epoch(), 0, Optional.empty()));
                return;
            }
            admit(caller, sameName);
            Member member = renew(caller, request);
            withView(
                    member.isUnchecked,
                    caller,
                    request.group(),
                    completion,
                    view -> assign(member, request, view, completion));
        });
    }

    private void admit(Caller caller, KafkaGroup<?> sameName) {
        groupOffsets.features().disabledReason(Feature.SHARE_GROUPS).ifPresent(reason -> {
            throw new GroupError(Reason.UNSUPPORTED_PROTOCOL, reason);
        });
        var _ = groupOffsets.access().authorizeGroup(caller, sameName.name);
        if (sameName.isInUse()) {
            throw sameName.error(
                    Reason.NOT_A_SHARE_GROUP,
                    "has Kafka consumers that commit offsets: stop them first, or use another group.id");
        }
    }

    /** A member of an earlier leader continues without joining again, because it repeats its topics after every error. */
    private Member renew(Caller caller, Heartbeat request) {
        Optional<Member> known = members.find(caller, request);
        if (known.isPresent() && request.epoch() > known.get().epoch && known.get().epoch > 0) {
            throw new GroupError(Reason.FENCED_EPOCH, "the member claims an epoch that it was never given");
        }
        Set<String> topics = new TreeSet<>(
                request.topics().isPresent()
                        ? request.topics().get()
                        : known.orElseThrow(() -> unknownMember(request))
                                .subscribedMillis
                                .keySet());
        if (topics.size() > TOPICS_MAX) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "a share consumer can subscribe to at most " + TOPICS_MAX + " topics, not " + topics.size());
        }
        // Metadata reports an invalid name to the application.
        topics.removeIf(topic -> ResourceNames.topicNameError(topic).isPresent());
        for (String topic : topics) {
            if (!groupOffsets.mayRead(caller, topic)) {
                throw new GroupError(Reason.FORBIDDEN_TOPIC, "this user may not subscribe to topic " + topic);
            }
        }
        Member member = members.subscribe(
                caller, request, topics, progress.context().clock().millis());
        member.lastHeartbeatNanos = progress.loop().nanoTime();
        return member;
    }

    private static GroupError unknownMember(Heartbeat request) {
        return new GroupError(Reason.UNKNOWN_MEMBER, "share group " + request.group() + " has no such member");
    }

    /** @param fresh whether the other broker groups must report first, because an outdated view would lack a new topic */
    private void withView(
            boolean fresh, Caller caller, String group, GroupCompletion<?> completion, Consumer<ClusterView> action) {
        BrokerGroupCluster cluster = active.cluster().orElse(null);
        if (fresh && cluster != null && !cluster.isAlone()) {
            var _ = cluster.survey()
                    .thenAccept(view -> active.serve(caller, group, completion, same -> action.accept(view)));
        } else {
            action.accept(groupOffsets.clusterView());
        }
    }

    private void assign(
            Member member, Heartbeat request, ClusterView view, GroupCompletion<ReconcileResult> completion) {
        var start = new ShareGroupStart(dependencies, member.caller, request.group(), member.subscribedMillis, view);
        if (!member.isUnchecked && !start.isNeededBy(member)) {
            respond(member, request, start, completion);
            return;
        }
        var _ = start.run(member::onStarted).whenComplete((done, failure) -> {
            if (failure == null) {
                member.isUnchecked = false;
                respond(member, request, start, completion);
            } else {
                members.remove(request.group(), member);
                reject(completion, failure);
            }
        });
    }

    private static void reject(GroupCompletion<?> completion, Throwable failure) {
        if (failure.getCause() instanceof BrokerError error) {
            completion.reject(error);
        } else {
            log.error("cannot start a share group", failure);
            completion.reject(ErrorCode.INTERNAL_ERROR, "the share group cannot be started now");
        }
    }

    private void respond(
            Member member, Heartbeat request, ShareGroupStart start, GroupCompletion<ReconcileResult> completion) {
        if (!members.find(member.caller, request).equals(Optional.of(member))) {
            completion.notLeader();
            return;
        }
        Map<String, Assigned> assignment = new TreeMap<>();
        boolean isComplete = true;
        for (TopicLocation location : start.locations()) {
            OptionalInt count = location.partitionCount(/* isReplicaCurrent= */ true);
            Assigned before = member.assignment.get(location.name());
            if (count.isPresent() && location.topicUuid().isPresent()) {
                Assigned started = startedPartitions(member, location, count.getAsInt());
                boolean hasAll = started.partitions().cardinality() == count.getAsInt();
                if (!started.partitions().isEmpty()) {
                    assignment.put(location.name(), started);
                }
                isComplete &= hasAll;
            } else {
                if (before != null && !location.isMissing()) {
                    assignment.put(location.name(), before); // An outage takes no partition away.
                }
                isComplete = false;
            }
        }
        if (member.epoch == 0 || !assignment.equals(member.assignment)) {
            member.assignment = assignment;
            members.raiseEpoch(request.group(), member, request.epoch());
        }
        boolean knowsAssignment =
                request.epoch() == member.epoch && request.topics().isEmpty();
        completion.complete(new ReconcileResult(
                member.id,
                member.epoch,
                (int) (isComplete ? HEARTBEAT_INTERVAL : WAITING_INTERVAL).toMillis(),
                knowsAssignment ? Optional.empty() : Optional.of(member.partitions())));
    }

    private static Assigned startedPartitions(Member member, TopicLocation location, int count) {
        BitSet partitions = new BitSet();
        for (int index = 0; index < count; index++) {
            partitions.set(
                    index,
                    location.partOf(index)
                            .filter(part -> member.hasStarted(location.name(), part))
                            .isPresent());
        }
        return new Assigned(
                new MemberState.Topic(location.name(), location.topicUuid().orElseThrow()), partitions);
    }

    @Override
    public void create(CallContext caller, String group, GroupCompletion<EmptyResult> completion) {
        active.serve(caller, group, completion, sameName -> {
            admit(caller, sameName);
            withView(
                    /* fresh= */ true, caller, group, completion, view -> {
                        var _ = new ShareGroupStart(dependencies, caller, group, Map.of(), view)
                                .run((topic, part) -> {})
                                .whenComplete((done, failure) -> {
                                    if (failure == null) {
                                        completion.complete(EmptyResult.DONE);
                                    } else {
                                        reject(completion, failure);
                                    }
                                });
                    });
        });
    }

    @Override
    public CompletableFuture<Map<String, ShareGroup>> inspect(Set<String> names) {
        return CompletableFuture.supplyAsync(
                () -> {
                    Map<String, ShareGroup> found = new HashMap<>();
                    for (String name : names) {
                        if (members.hasMembers(name)
                                || dependencies.local().registry().isShareGroup(name)) {
                            found.put(name, members.describe(name));
                        }
                    }
                    return found;
                },
                progress.loop()::execute);
    }
}
