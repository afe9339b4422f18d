package io.argosy.broker.protocol.remoting;

import io.argosy.proto.v2.Settings;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.remoting.RemotingResponseCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Accounts for the memory of the groups and subscriptions that one connection has registered with heartbeats. The
 * memory counts against the user's part of the broker-wide limit for client sessions. Runs on the connection's thread.
 *
 * <p>A group stays charged for its largest heartbeat until it is unregistered, because calls in flight still refer to
 * its earlier subscriptions. A heartbeat that adds nothing is therefore never rejected.
 */
final class SessionMemoryBudget {

    /** The memory of a session with its two pending calls. */
    private static final int GROUP_BYTES = 4 << 10;

    /** The estimated memory of the objects of one subscription. */
    private static final int SUBSCRIPTION_BYTES = 256;

    /** An upper bound on the ratio of a string's size in memory to its serialized size. */
    private static final int TEXT_FACTOR = 2;

    /** The number of copies of a client ID in memory; the headers of each call contain one. */
    private static final int ID_COPIES = 4;

    /** The bytes that are charged for each session, by its client ID. */
    private final Map<String, Long> charged = new HashMap<>();

    private Optional<ByteBudget> share = Optional.empty();

    /**
     * Reserves memory for all groups of a heartbeat, or for none.
     *
     * @param from the budget to charge, which must not change until {@link #releaseAll}
     * @throws RemotingResponseCode.RejectedException if the memory is not available
     */
    void reserve(ByteBudget from, String client, Map<String, Settings> byGroup) {
        Map<String, Long> increases = new HashMap<>();
        byGroup.forEach((group, settings) -> {
            String id = RemotingClientSessions.clientId(client, group);
            increases.put(id, Math.max(0, sizeBytes(id, settings) - charged.getOrDefault(id, 0L)));
        });
        long bytes = increases.values().stream().mapToLong(Long::longValue).sum();
        if (bytes > 0 && !from.take(bytes)) {
            throw new RemotingResponseCode.RejectedException(
                    RemotingResponseCode.BUSY,
                    "the groups and subscriptions of this caller have used up its share of the broker's session"
                            + " memory: close clients, shorten their filters, or give the broker a larger heap");
        }
        share = Optional.of(from);
        increases.forEach((id, increase) -> charged.merge(id, increase, Long::sum));
    }

    private static long sizeBytes(String id, Settings settings) {
        return GROUP_BYTES
                + (long) ID_COPIES * id.length()
                + (long) TEXT_FACTOR * settings.getSerializedSize()
                + (long) SUBSCRIPTION_BYTES * settings.getSubscription().getSubscriptionsCount();
    }

    void release(String id) {
        Long bytes = charged.remove(id);
        if (bytes != null) {
            share.orElseThrow().release(bytes);
        }
    }

    void releaseAll() {
        Map.copyOf(charged).keySet().forEach(this::release);
    }
}
