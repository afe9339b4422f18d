package io.argosy.broker.api;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;

/** Divides the queues of a topic among the members of a consumer group that read by offset, on the leader. */
public interface QueueAssignmentApi {

    /**
     * Returns the IDs of the queues that the member may read. The request is also the member's heartbeat. It completes
     * when the result differs from the queues that the member holds, or when the waiting time is over.
     */
    void assign(CallContext context, AssignmentRequest request, Completion<BitSet> completion);

    /** How queues are divided. The numbers of queues of two members differ by at most one. */
    enum Strategy {
        /** Members keep their queues as far as possible. */
        STICKY,
        /** Round-robin, in the order of the members' names. */
        EVEN,
        /** Consecutive queues, in the order of the members' names. */
        RANGE
    }

    /**
     * @param sequence increases with each request of the member, so that a delayed request changes nothing
     * @param held the IDs of the queues that the member is reading
     * @param leaving whether the member leaves the group and releases all its queues
     */
    record AssignmentRequest(
            String group,
            String topic,
            String member,
            long sequence,
            Strategy strategy,
            List<Integer> held,
            Duration waitMax,
            boolean leaving) {}
}
