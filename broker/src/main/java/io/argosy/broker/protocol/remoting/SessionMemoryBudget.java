package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v2.Settings;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.remoting.RemotingResponseCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Accounts for the memory of one connection's sessions. A session is a producer group or consumer group that the client
 * has registered with heartbeats, together with its subscriptions. The memory counts against the user's share of the
 * broker-wide limit for sessions. Runs on the connection's thread.
 *
 * <p>The memory charged for a session never decreases until the session is unregistered, because calls in flight still
 * refer to its earlier subscriptions. A heartbeat that needs no additional memory is never rejected.
 */
final class SessionMemoryBudget {

    /** The estimated memory per registered producer or consumer group, including its two long-running calls. */
    private static final int ESTIMATED_BYTES_PER_GROUP = 4 << 10;

    /** The estimated memory of the objects of one subscription. */
    private static final int ESTIMATED_BYTES_PER_SUBSCRIPTION = 256;

    /** An upper bound on the ratio of a string's size in memory to its serialized size. */
    private static final int STRING_MEMORY_FACTOR = 2;

    /** An estimate. The headers of each open call contain a copy. */
    private static final int CLIENT_ID_COPIES = 4;

    /** The bytes that are charged for each session, by its client ID. */
    private final Map<String, Long> bytesByClientId = new HashMap<>();

    private Optional<ByteBudget> userBudget = Optional.empty();

    /**
     * Reserves memory for all producer and consumer groups in a heartbeat, or for none of them.
     *
     * @param from the memory limit to charge, which must be the same in every call until {@link #releaseAll}
     * @throws RemotingResponseCode.RejectedException if the memory is not available
     */
    void reserve(ByteBudget from, String client, Map<String, Settings> byGroup) {
        Map<String, Long> increases = new HashMap<>();
        byGroup.forEach((group, settings) -> {
            String id = RemotingClientSessions.clientId(client, group);
            increases.put(id, Math.max(0, sizeBytes(id, settings) - bytesByClientId.getOrDefault(id, 0L)));
        });
        long bytes = increases.values().stream().mapToLong(Long::longValue).sum();
        if (bytes > 0 && !from.tryReserve(bytes)) {
            throw new RemotingResponseCode.RejectedException(
                    RemotingResponseCode.BUSY,
                    "the groups and subscriptions of this caller have used up its share of the broker's session"
                            + " memory: close clients, shorten their filters, or give the broker a larger heap");
        }
        userBudget = Optional.of(from);
        increases.forEach((id, increase) -> bytesByClientId.merge(id, increase, Long::sum));
    }

    private static long sizeBytes(String id, Settings settings) {
        return ESTIMATED_BYTES_PER_GROUP
                + (long) CLIENT_ID_COPIES * id.length()
                + (long) STRING_MEMORY_FACTOR * settings.getSerializedSize()
                + (long) ESTIMATED_BYTES_PER_SUBSCRIPTION
                        * settings.getSubscription().getSubscriptionsCount();
    }

    void release(String id) {
        Long bytes = bytesByClientId.remove(id);
        if (bytes != null) {
            userBudget.orElseThrow().release(bytes);
        }
    }

    void releaseAll() {
        Map.copyOf(bytesByClientId).keySet().forEach(this::release);
    }
}
