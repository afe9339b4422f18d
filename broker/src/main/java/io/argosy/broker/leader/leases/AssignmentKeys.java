package io.argosy.broker.leader.leases;

import io.argosy.broker.api.ReceiveAndAckApi.CacheReport;

/**
 * Encodes a push consumer's assignment in the key of a receive attempt, which leases store, so that the next leader knows
 * it too. Such keys are negative and even. All other keys are odd hashes or positive lease nonces.
 *
 * <pre>
 * bit 63       1
 * bits 62-24   hash of the client and the attempt ID
 * bits 23-6    hash of the assignment
 * bits 5-2     number of the assignment
 * bit 1        1 if the key is detached: the client may have replaced the cache that got the messages
 * bit 0        0
 * </pre>
 */
final class AssignmentKeys {

    private static final long LOW_BITS = (1L << 24) - 1;
    private static final long DETACHED = 2;

    private AssignmentKeys() {}

    static long attach(long attemptKey, CacheReport cache) {
        long assignment = ((long) cache.assignmentHash() << 6) | ((long) cache.assignment() << 2);
        return Long.MIN_VALUE | (attemptKey & ~LOW_BITS) | (assignment & LOW_BITS);
    }

    static boolean hasAssignment(long key) {
        return key < 0 && (key & 1) == 0;
    }

    static boolean isAttached(long key) {
        return hasAssignment(key) && (key & DETACHED) == 0;
    }

    static boolean isAttachedTo(long key, CacheReport cache) {
        return key == attach(key, cache);
    }

    /** Returns any other than an attached key unchanged. */
    static long detach(long key) {
        return isAttached(key) ? key | DETACHED : key;
    }

    static int assignmentOf(long attachedKey) {
        return (int) (attachedKey >> 2) & 0xf;
    }
}
