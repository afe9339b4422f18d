package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import java.util.List;
import java.util.UUID;

/**
 * The time at which a share group starts in all hosts of one topic. The coordinator replicates it until each host has confirmed it.
 * Meanwhile, it also replicates which hosts have, because such a host without a position shows that the offsets were deleted since.
 *
 * @param groupCreatedMillis keeps a later consumer group of the same name from using the time
 */
record ShareStartTime(ConsumerMetadataReplicator records, String group, long groupCreatedMillis, String topic) {

    /** Returns the time in epoch milliseconds, or 0 if there is none. */
    long millis() {
        return records.get(key("share start"));
    }

    void set(String user, long millis) {
        records.put(user, key("share start"), millis);
    }

    /** Returns the time that the part's host has confirmed, or 0. */
    long confirmedMillis(Part part) {
        return records.get(confirmationKey(part));
    }

    void setConfirmed(String user, Part part, long millis) {
        records.put(user, confirmationKey(part), millis);
    }

    /** Returns whether all hosts have confirmed a start before. The offsets may have been deleted since. */
    boolean wasCompleted() {
        return records.get(key("share started")) != 0;
    }

    /** Replaces the time and the confirmations with a mark. */
    void complete(String user, List<Part> parts) {
        records.put(user, key("share started"), 1);
        records.remove(key("share start"));
        parts.forEach(part -> records.remove(confirmationKey(part)));
    }

    private UUID confirmationKey(Part part) {
        return key("share start in " + part.brokerGroup()
                + part.peerUuid().map(uuid -> " " + uuid).orElse(""));
    }

    private UUID key(String kind) {
        return PerUserLruCache.key(kind, group, Long.toString(groupCreatedMillis), topic)
                .digest();
    }
}
