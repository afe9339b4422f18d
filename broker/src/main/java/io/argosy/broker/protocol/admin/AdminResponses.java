package io.argosy.broker.protocol.admin;

import com.google.protobuf.Message;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.wire.route.DescribeClusterService;
import io.argosy.wire.route.OrderedTopics;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletionException;

/** Builds the statuses and other common parts of admin responses. */
public final class AdminResponses {

    public static final AdminStatus OK =
            AdminStatus.newBuilder().setCode(AdminCode.ADMIN_CODE_OK).build();

    private static final int PAGE_SIZE_DEFAULT = 1000;
    private static final int PAGE_SIZE_MAX = 10_000;

    private AdminResponses() {}

    public static AdminStatus status(AdminCode code, String message) {
        return AdminStatus.newBuilder().setCode(code).setMessage(message).build();
    }

    static AdminStatus invalid(String message) {
        return status(AdminCode.ADMIN_CODE_INVALID_ARGUMENT, message);
    }

    static AdminStatus failedPrecondition(String message) {
        return status(AdminCode.ADMIN_CODE_FAILED_PRECONDITION, message);
    }

    static AdminStatus temporaryFailure(String message) {
        return failedPrecondition(message).toBuilder().setTemporary(true).build();
    }

    static AdminStatus notFound(String message) {
        return status(AdminCode.ADMIN_CODE_NOT_FOUND, message);
    }

    /** Returns whether another broker group's response is an error. A missing topic is none. */
    static boolean isFailure(AdminStatus status) {
        return status.getCode() != AdminCode.ADMIN_CODE_OK && status.getCode() != AdminCode.ADMIN_CODE_NOT_FOUND;
    }

    static AdminStatus noLeader(String groupName) {
        return status(
                AdminCode.ADMIN_CODE_NO_LEADER,
                "broker group " + groupName
                        + " has no leader at the moment: try again in a second. If the error persists, run 'argosy"
                        + " cluster status' to see which replicas are down");
    }

    /**
     * Converts the outcome of a consumer group change to a response status.
     *
     * @param command the CLI command with which the operator can check whether the change took effect
     */
    static AdminStatus statusOfGroupChange(Outcome<?> outcome, String command) {
        if (outcome.isDone()) {
            return OK;
        }
        if (outcome instanceof Outcome.Rejected<?> rejected) {
            return failedPrecondition(rejected.reason().text());
        }
        if (outcome instanceof Outcome.NotLeader) {
            return status(
                    AdminCode.ADMIN_CODE_NO_LEADER,
                    "the leader changed, and the request had no effect: try again in a second");
        }
        return status(
                AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                outcome.isBusy()
                        ? "the log is not accepting writes, so the change has not been applied yet. The consumer"
                                + " group waits until the log accepts writes again: run 'argosy cluster status' to see why"
                        : "the leader changed while the request was in flight: run '" + command
                                + "' to see whether it took effect");
    }

    /** Builds a response for the given RPC that contains only a status. */
    @SuppressWarnings("unchecked") // The result is built from the RPC's own response prototype.
    public static <A> A of(MethodDescriptor<?, A> method, AdminStatus status) {
        Message empty = (Message) ((PrototypeMarshaller<A>) method.getResponseMarshaller()).getMessagePrototype();
        return (A) empty.newBuilderForType()
                .setField(empty.getDescriptorForType().findFieldByName("status"), status)
                .build();
    }

    public static <T> void respond(StreamObserver<T> responses, T response) {
        responses.onNext(response);
        responses.onCompleted();
    }

    static MemberInfo toProto(RaftMember member, Membership membership) {
        return MemberInfo.newBuilder()
                .setReplicaId(member.id().value())
                .setStoreUuid(DescribeClusterService.uuidToBytes(member.storeUuid()))
                .setVoter(membership.voter(member.id()).isPresent())
                .setPriority(member.priority())
                .setPeerAddress(member.peerAddress())
                .build();
    }

    static TopicInfo toProto(TopicView topic, long nowMillis) {
        RetentionGracePeriod old = nowMillis < topic.retentionGracePeriod().untilMillis()
                ? topic.retentionGracePeriod()
                : RetentionGracePeriod.NONE;
        RetentionSizeLimit limit = topic.sizeLimit();
        boolean limitIsPending = nowMillis < limit.graceUntilMillis();
        var info = topic.values().writeTo(TopicInfo.newBuilder());
        topic.partitionMap().ifPresent(map -> info.setPartitionMap(map.toProto()));
        if (topic.hasListedHosts()) {
            OrderedTopics.parseHosts(topic.queueList().otherHosts())
                    .forEach(host -> info.putOtherHostQueues(host.getGroup(), host.getQueueCount()));
        }
        return info.setName(topic.name())
                .setTopicId(topic.topicId())
                .setQueueCount(topic.queueCount())
                .setChangedMillis(topic.changedMillis())
                .setPartialChangeMillis(topic.partialChanges().changedMillis())
                .setPinned(topic.pinned())
                .setImporting(topic.isImporting())
                .putAllKafkaSettings(topic.publishSettings().kafka().values())
                .setBrokerNames(topic.queueList().brokerNames())
                .setCompactsFromMillis(zeroIfPast(topic.compaction().compactsFromMillis(), nowMillis))
                .setDeletesFromMillis(zeroIfPast(topic.compaction().deletesFromMillis(), nowMillis))
                .setOldRetentionMillis(old.retention().toMillis())
                .setOldRetentionUntilMillis(old.untilMillis())
                .setOldRetentionBytes(limitIsPending ? RetentionSizeLimit.zeroIfUnlimited(limit.previousBytes()) : 0)
                .setOldRetentionBytesUntilMillis(limitIsPending ? limit.graceUntilMillis() : 0)
                .build();
    }

    private static long zeroIfPast(long millis, long nowMillis) {
        return nowMillis < millis ? millis : 0;
    }

    /** Returns the page size for a requested limit, applying the default and the maximum. */
    static int pageSize(int limit) {
        return limit <= 0 ? PAGE_SIZE_DEFAULT : Math.min(limit, PAGE_SIZE_MAX);
    }

    static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
