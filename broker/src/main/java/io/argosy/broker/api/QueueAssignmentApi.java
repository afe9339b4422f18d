package io.argosy.broker.api;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;

/**
 * Assigns the queues of a topic to the members of a consumer group, for consumers that read by offset. Works only on
 * the leader.
 */
public interface QueueAssignmentApi {

    /**
     * Long-polls the IDs of the queues that are assigned to a consumer group member. The request lists the queues that
     * the member is reading now. It completes when the assignment differs from that list, or on timeout. It is also the
     * member's heartbeat.
     */
    void assign(CallContext context, AssignmentRequest request, Completion<BitSet> completion);

    /**
     * How a topic's queues are divided among the members of a consumer group. With every strategy, the members' queue
     * counts differ by at most one.
     */
    enum Strategy {
        /** Members keep their queues as far as possible. */
        STICKY,
        /** Round-robin, in the order of the members' names. */
        EVEN,
        /** Each member gets a contiguous range of queues, in the order of the members' names. */
        RANGE
    }

    /**
     * A consumer group member's request for its queue assignment.
     *
     * @param sequence a number that increases with each request of the member, so that a request that arrives out of
     *     order changes nothing
     * @param ownedQueues the IDs of the queues that the member is currently reading
     * @param leaving whether the member leaves the group and releases all its queues
     */
    record AssignmentRequest(
            String group,
            String topic,
            String member,
            long sequence,
            Strategy strategy,
            List<Integer> ownedQueues,
            Duration waitMax,
            boolean leaving) {}
}
