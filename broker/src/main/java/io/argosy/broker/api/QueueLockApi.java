package io.argosy.broker.api;

import java.util.List;

/** Gives a consumer exclusive use of queues whose messages it must process in order. Locks expire unless renewed. */
public interface QueueLockApi {

    /** Acquires, renews or releases queue locks. The result lists the locked queues by position in the request. */
    void lock(CallContext context, LockRequest request, Completion<List<Integer>> completion);

    /** A request of one member of a consumer group to lock or unlock queues. */
    record LockRequest(String group, String member, List<QueueName> queues, boolean unlock) {}
}
