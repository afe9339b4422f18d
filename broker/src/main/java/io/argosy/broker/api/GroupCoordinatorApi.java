package io.argosy.broker.api;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Protocol;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Coordinates consumer groups whose members divide the queues among themselves in numbered generations, as Kafka's
 * consumers do, and stores their offsets. Works only on the leader. Requests take effect in the order of the calls.
 * Every outcome goes to the completion; no method throws.
 */
public interface GroupCoordinatorApi {
    int NO_GENERATION = -1;

    /** The limit on the subscriptions and assignments of one consumer group. */
    int GROUP_BYTES_MAX = 4 << 20;

    /** Joins a generation. If that needs a rebalance, completes when the other members have joined or timed out. */
    void join(CallContext context, JoinRequest request, GroupCompletion<JoinResult> completion);

    /** Returns the member's assignment, once the assignor has sent all assignments with its own sync request. */
    void sync(CallContext context, SyncRequest request, GroupCompletion<SyncResult> completion);

    /** Renews the member's session. The rejection {@code REBALANCING} renews it too. */
    void heartbeat(CallContext context, Membership membership, GroupCompletion<EmptyResult> completion);

    /** Removes members, and returns an optional error for each. The instance ID suffices to name a static member. */
    void leave(
            CallContext context,
            String group,
            List<MemberName> members,
            GroupCompletion<List<Optional<GroupError>>> completion);

    /**
     * Stores offsets, and returns the errors of the queues that were left out. A caller with {@link #NO_GENERATION} can
     * commit while the consumer group has no members.
     */
    void commit(
            CallContext context,
            Membership membership,
            Map<QueueName, CommittedOffset> offsets,
            GroupCompletion<Map<QueueName, BrokerError>> completion);

    /**
     * Looks up offsets after a quorum has confirmed the leader. Stores nothing.
     *
     * @param queues empty for all queues of the topics that the caller may read
     */
    void fetchCommitted(
            CallContext context, String group, Optional<Set<QueueName>> queues, GroupCompletion<Offsets> completion);

    /**
     * Returns the current members of existing consumer groups, after a quorum has confirmed the leader. Checks no permission.
     *
     * @param names empty for all consumer groups
     * @return a future that is empty if this replica is not the coordinator
     */
    CompletableFuture<Optional<Map<String, GroupGeneration>>> inspect(Optional<Set<String>> names);

    /**
     * The names of a member.
     *
     * @param memberId chosen by the coordinator; empty if the consumer has none yet
     * @param instanceId configured for a static member, which keeps its queues across a restart; otherwise empty
     */
    record MemberName(String memberId, String instanceId) {}

    /** A consumer's claim to be a member of a generation. */
    record Membership(String group, MemberName member, int generation) {}

    /**
     * A request to join a consumer group.
     *
     * @param clientName the start of a new member ID, by which operators recognize the application
     * @param protocols in order of preference
     * @param confirmsMemberId whether a new member can join in two steps, the first of which only returns its ID
     * @param canSkipAssignment whether the client understands {@link JoinResult#skipAssignment}
     */
    record JoinRequest(
            String group,
            MemberName member,
            String clientName,
            int sessionTimeoutMillis,
            int rebalanceTimeoutMillis,
            String protocolType,
            List<Protocol> protocols,
            boolean confirmsMemberId,
            boolean canSkipAssignment) {}

    /**
     * The generation that a member has joined.
     *
     * @param generation {@link #NO_GENERATION} if the consumer must repeat its request with the member ID
     * @param subscriptions each member's metadata for the protocol; empty unless the caller is the assignor
     * @param skipAssignment whether the caller is the assignor, but the generation already has its assignments
     */
    record JoinResult(
            String memberId,
            int generation,
            String protocol,
            String assignorId,
            Map<MemberName, ByteString> subscriptions,
            boolean skipAssignment) {}

    /** @param assignments by member ID; ignored unless the caller is the assignor */
    record SyncRequest(
            Membership membership,
            Optional<String> protocolType,
            Optional<String> protocol,
            Map<String, ByteString> assignments) {}

    /** A member's assignment, as the assignor has encoded it. */
    record SyncResult(String protocolType, String protocol, ByteString assignment) {}

    /**
     * @param offsets omits the queues that have no offset or do not exist
     * @param unstable the queues for which an open transaction has staged another offset
     */
    record Offsets(
            Map<QueueName, CommittedOffset> offsets, Map<String, BrokerError> errorsByTopic, Set<QueueName> unstable) {}
}
