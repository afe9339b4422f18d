package io.argosy.broker.state.offsetcopy;

import io.argosy.broker.state.group.CommittedOffset;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * What the coordinator knows about a consumer group's offset in one partition of a host.
 *
 * @param confirmed the value that the host has last reported or accepted. With a pending commit, the lowest value that this may replace
 * @param pending a commit that the coordinator has acknowledged, and has yet to send to the host
 * @param firstPendingOffset the first of the pending commits of members that have found no offset
 */
public record CopiedOffset(
        String topic, Optional<CommittedOffset> confirmed, Optional<Pending> pending, OptionalLong firstPendingOffset) {

    /** A partition, of a topic that can be told from an earlier one of the same name. */
    public record Key(UUID topicUuid, int partition) {}

    /** A commit, with the client whose permissions the host checks. */
    public record Pending(CommittedOffset offset, String user, String address) {}

    public static CopiedOffset confirmed(String topic, CommittedOffset offset) {
        return new CopiedOffset(topic, Optional.of(offset), Optional.empty(), OptionalLong.empty());
    }

    /** Returns a pending commit that may replace the given offset, or a higher one. */
    public static CopiedOffset pendingAfter(String topic, CommittedOffset lowest, Pending commit) {
        return new CopiedOffset(topic, Optional.of(lowest), Optional.of(commit), OptionalLong.empty());
    }

    static CopiedOffset pendingWithoutOffset(String topic, long firstPendingOffset, Pending commit) {
        return new CopiedOffset(topic, Optional.empty(), Optional.of(commit), OptionalLong.of(firstPendingOffset));
    }

    /** Returns the value that a lookup gets. */
    public Optional<CommittedOffset> latest() {
        return pending.map(Pending::offset).or(() -> confirmed);
    }
}
