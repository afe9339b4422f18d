package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.api.ShareSessionApi.ClosedBy;
import io.argosy.server.listener.ByteBudget;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The share session of one connection: its member, its next epoch, and the partitions that its requests need not repeat. It ends with
 * the connection. Its partitions count against the memory for sessions. Thread-safe.
 */
final class ShareSession {

    static final int OPEN_EPOCH = 0;
    static final int CLOSE_EPOCH = -1;

    /** One response must be able to name an error for each. */
    private static final int PARTITIONS_MAX = 30_000;

    /** The estimated heap of a session, and of each topic and partition while a request waits. */
    private static final int SESSION_BYTES = 4096;

    private static final int TOPIC_BYTES = 512;
    private static final int PARTITION_BYTES = 128;

    private final Map<UUID, Set<Integer>> partitions = new LinkedHashMap<>();
    private @Nullable Member member;
    private int nextEpoch;
    private long reservedBytes;
    private boolean isDisconnected;

    private record Member(String group, String id, ShareSessionApi.Session leases, ByteBudget memory) {}

    private ShareSession() {}

    static ShareSession of(KafkaCall<?> call) {
        return call.connectionState(ShareSession.class, () -> {
            var session = new ShareSession();
            call.onDisconnected(isShutdown -> session.onDisconnected(isShutdown ? ClosedBy.BROKER : ClosedBy.CONSUMER));
            return session;
        });
    }

    /**
     * Replaces the connection's session.
     *
     * @throws BrokerError if the caller may not use the share group
     */
    synchronized ShareSessionApi.Session open(ShareSessionApi api, String group, String memberId, KafkaCall<?> call) {
        close();
        if (isDisconnected) {
            throw notFound();
        }
        ShareSessionApi.Session leases = api.openSession(call.context(), group, memberId, call.clientId());
        ByteBudget memory = MemoryShares.of(
                        call.connection(), call.context().identity().user())
                .sessions();
        member = new Member(group, memberId, leases, memory);
        nextEpoch = 1;
        return leases;
    }

    /** @throws ShareRejection unless the request is the next one of the open session, or closes it */
    synchronized ShareSessionApi.Session resume(String group, String memberId, int epoch) {
        Member open = member;
        if (open == null || !open.group.equals(group) || !open.id.equals(memberId)) {
            throw notFound();
        }
        if (epoch != nextEpoch && epoch != CLOSE_EPOCH) {
            throw new ShareRejection(
                    KafkaError.INVALID_SHARE_SESSION_EPOCH,
                    "the share session expects epoch " + nextEpoch + ", not " + epoch);
        }
        nextEpoch = nextEpoch == Integer.MAX_VALUE ? 1 : nextEpoch + 1;
        return open.leases;
    }

    private static ShareRejection notFound() {
        return new ShareRejection(
                KafkaError.SHARE_SESSION_NOT_FOUND, "the connection has no share session of this member");
    }

    /** @throws ShareRejection if there are too many partitions, or no memory for them, in which case the session is closed */
    synchronized void update(List<ShareAcknowledge.RequestTopic> added, List<ShareFetch.ForgottenTopic> forgotten) {
        Member open = member;
        if (open == null) {
            throw notFound();
        }
        for (ShareAcknowledge.RequestTopic topic : added) {
            topic.partitions()
                    .forEach(partition -> partitions
                            .computeIfAbsent(topic.topicId(), absent -> new HashSet<>())
                            .add(partition.partitionIndex()));
        }
        for (ShareFetch.ForgottenTopic topic : forgotten) {
            partitions.computeIfPresent(topic.topicId(), (same, indexes) -> {
                topic.partitions().forEach(indexes::remove);
                return indexes.isEmpty() ? null : indexes;
            });
        }
        int count = partitions.values().stream().mapToInt(Set::size).sum();
        if (count > PARTITIONS_MAX) {
            close();
            throw new ShareRejection(
                    KafkaError.SHARE_SESSION_LIMIT_REACHED,
                    "a share session can have at most " + PARTITIONS_MAX + " partitions");
        }
        long bytes = SESSION_BYTES + (long) TOPIC_BYTES * partitions.size() + (long) PARTITION_BYTES * count;
        if (bytes > reservedBytes) {
            if (!open.memory.tryReserve(bytes - reservedBytes)) {
                close();
                throw new ShareRejection(
                        KafkaError.SHARE_SESSION_LIMIT_REACHED,
                        "the memory for sessions has no room for this share session");
            }
            reservedBytes = bytes;
        }
    }

    /** Returns a copy of the partition numbers, by topic ID. */
    synchronized Map<UUID, List<Integer>> partitions() {
        Map<UUID, List<Integer>> copy = new LinkedHashMap<>();
        partitions.forEach((topic, indexes) -> copy.put(topic, List.copyOf(indexes)));
        return copy;
    }

    void close() {
        close(ClosedBy.CONSUMER);
    }

    private synchronized void close(ClosedBy closedBy) {
        if (member != null) {
            member.leases.close(closedBy);
            member.memory.release(reservedBytes);
        }
        member = null;
        reservedBytes = 0;
        partitions.clear();
    }

    private synchronized void onDisconnected(ClosedBy closedBy) {
        isDisconnected = true;
        close(closedBy);
    }
}
