package io.argosy.broker.api;

import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v1.FilterSummary;
import io.argosy.proto.v1.SoughtPlaces;
import java.time.Duration;
import java.util.List;

/**
 * Tracks the members of consumer groups that assign queues on the client side, as consumers of RocketMQ's remoting
 * protocol do.
 */
public interface GroupMembershipApi {

    /**
     * Long-polls the member list of a consumer group. Completes when the current list differs from the list in the
     * request, or on timeout. The request also acts as a heartbeat: a consumer is a member while its request is
     * outstanding, and for a few seconds afterwards.
     */
    void watch(CallContext context, WatchRequest request, Completion<WatchResult> completion);

    /**
     * A long-poll request for the members of a consumer group.
     *
     * @param member the caller's member ID; empty if the caller only looks up the members and does not join
     * @param connectionId the ID of the client connection that this request is for; a member has one connection per
     *     replica
     * @param knownMembers the member list that the caller received last
     * @param filters the member's filter for each of {@code topics}; empty if a replica of an older version forwarded
     *     the request
     * @param replicaId the replica that holds the connection; 0 if it is unknown
     * @param resubscribedConnectionId the ID of a connection whose subscription has changed; the outstanding long poll of that
     *     connection is completed
     */
    record WatchRequest(
            String group,
            String member,
            String connectionId,
            List<String> knownMembers,
            List<String> topics,
            List<FilterSummary> filters,
            ConsumerMode mode,
            int replicaId,
            String address,
            Duration waitMax,
            String resubscribedConnectionId) {

        /** Returns a request that reads the current members immediately, without joining the consumer group. */
        public static WatchRequest forReadingMembersOnly(String group, List<String> topics, String changedConnection) {
            ConsumerMode none = ConsumerMode.getDefaultInstance();
            return new WatchRequest(
                    group, "", "", List.of(), topics, List.of(), none, 0, "", Duration.ZERO, changedConnection);
        }
    }

    /**
     * The current members of a consumer group, as returned to one of them.
     *
     * @param members the sorted IDs of the members with which the caller shares queues
     * @param offsetResets the offset resets that an operator has made and that the caller has not been told about yet
     */
    record WatchResult(List<String> members, List<SoughtPlaces> offsetResets) {}
}
