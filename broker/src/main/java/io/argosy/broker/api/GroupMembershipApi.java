package io.argosy.broker.api;

import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v1.FilterSummary;
import io.argosy.proto.v1.SoughtPlaces;
import java.time.Duration;
import java.util.List;

/** Tracks the members of consumer groups whose clients divide the queues among themselves, as remoting consumers do. */
public interface GroupMembershipApi {

    /**
     * Long-polls the member list of a group. Completes when the list differs from the one that the caller knows, or on
     * timeout. The request also acts as a heartbeat: a consumer is a member while its request is pending, and for a few
     * seconds afterwards.
     */
    void watch(CallContext context, WatchRequest request, Completion<WatchResult> completion);

    /**
     * A request for the members of a consumer group.
     *
     * @param member the caller's member ID; empty if the caller only looks up the members
     * @param connection identifies one of the member's connections, of which it has one per replica
     * @param known the members in the previous result
     * @param filters the member's filter for each of the topics; empty if an older replica forwarded the request
     * @param replicaId the replica that holds the connection; 0 if it is unknown
     * @param changedConnection a connection whose subscription has changed, so that its pending request must complete
     */
    record WatchRequest(
            String group,
            String member,
            String connection,
            List<String> known,
            List<String> topics,
            List<FilterSummary> filters,
            ConsumerMode mode,
            int replicaId,
            String address,
            Duration waitMax,
            String changedConnection) {

        /** Returns a request that completes immediately and does not make the caller a member. */
        public static WatchRequest lookup(String group, List<String> topics, String changedConnection) {
            ConsumerMode none = ConsumerMode.getDefaultInstance();
            return new WatchRequest(
                    group, "", "", List.of(), topics, List.of(), none, 0, "", Duration.ZERO, changedConnection);
        }
    }

    /**
     * The current members.
     *
     * @param members the sorted IDs of the members with which the caller shares queues
     * @param resets the offset resets by an operator that this member has not been told about yet
     */
    record WatchResult(List<String> members, List<SoughtPlaces> resets) {}
}
