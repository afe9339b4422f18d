package io.argosy.broker.api;

import io.argosy.broker.api.GroupCoordinatorApi.ReconcileResult;
import io.argosy.broker.state.group.MemberState.Partition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Tracks the members of Kafka's share groups, on the coordinator (docs/adr/0149). Each member is assigned all partitions whose
 * broker group has stored where the consumer group starts. Every outcome goes to the completion; no method throws.
 */
public interface ShareGroupApi {

    Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(5);
    Duration SESSION_TIMEOUT = Duration.ofSeconds(45);

    /** The delivery attempts of a consumer group that is created as a share group, as in Kafka. */
    int DELIVERY_ATTEMPTS_DEFAULT = 5;

    /** Adds, renews or removes a member. A new consumer group gets Kafka's defaults. */
    void heartbeat(CallContext context, Heartbeat request, GroupCompletion<ReconcileResult> completion);

    /** Makes a consumer group a share group, and creates it if necessary. */
    void create(CallContext context, String group, GroupCompletion<EmptyResult> completion);

    /** Returns those of the consumer groups that share consumers use, or were the last to use. Checks no permission. */
    CompletableFuture<Map<String, ShareGroup>> inspect(Set<String> names);

    /**
     * @param epoch {@link GroupCoordinatorApi#JOIN_EPOCH} to join, and {@link GroupCoordinatorApi#NO_GENERATION} to leave
     * @param topics empty if they are unchanged
     */
    record Heartbeat(
            String group,
            String memberId,
            int epoch,
            String clientName,
            Optional<String> rack,
            Optional<List<String>> topics) {}

    /** @param epoch rises with each change of a member */
    record ShareGroup(int epoch, List<ShareMember> members) {}

    /** A member as its last response has left it. */
    record ShareMember(
            String id,
            int epoch,
            String clientName,
            String address,
            Optional<String> rack,
            List<String> topics,
            Set<Partition> assignment) {}
}
