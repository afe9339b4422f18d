package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The division of the {@link ReservePool} at one moment. A topic is <i>protected</i> if the pool has room for all its
 * unread messages, so that no trim by size deletes them. Immutable.
 *
 * <p>Reserves are set aside in full, whether or not they are used. Unread bytes beyond a reserve compete for the rest of
 * the pool ({@link FairShares}). A deleted topic has no reserve and does not compete.
 *
 * <p>A {@code refuse} topic does not compete either, because space that it has taken cannot be taken back. Its unread
 * bytes beyond its reserve are protected in the <i>overflow space</i> outside the pool, so that they neither block trims
 * nor take the protection of another topic.
 */
public final class ReserveAllocation {

    /**
     * What one topic asks of the pool.
     *
     * @param reserveBytes the reserve that is in effect
     * @param neededBytes the space that all its unread messages need
     */
    record TopicSpaceDemand(
            TopicBacklog backlog, String namespace, long reserveBytes, long neededBytes, boolean hasSavedMessages) {
        TopicView topic() {
            return backlog.topic();
        }

        int topicId() {
            return topic().topicId();
        }

        long bytesNeededBeyondReserve() {
            return Math.max(0, neededBytes - reserveBytes);
        }

        /**
         * Returns whether the log must keep the unread messages if the pool cannot. A topic that nobody reads would block
         * the log until its messages expire, so it does that only if it has a reserve.
         */
        boolean blocksTrim() {
            return topic().rejectsWhenFull() && (backlog.slowestGroup().isPresent() || topic().reserveBytes() > 0);
        }
    }

    private static final Comparator<TopicSpaceDemand> SMALLEST_FIRST = Comparator.comparingLong(
                    TopicSpaceDemand::bytesNeededBeyondReserve)
            .thenComparingInt(TopicSpaceDemand::topicId);

    /** The allocation of a replica that has not computed one. It knows no topics. */
    public static final ReserveAllocation NONE = withoutReservePool(List.of());

    private final boolean enabled;
    private final long poolBytes;
    private final long reservedBytes;
    private final Map<Integer, TopicSpaceDemand> demands = new LinkedHashMap<>();
    private final FairShares shares;
    private final Map<Integer, Long> sendRejectionThresholdsByTopic;
    private final Set<Integer> protectedTopicIds = new HashSet<>();

    /** @param enabled whether the feature level allows messages to be saved */
    ReserveAllocation(
            boolean enabled,
            long poolBytes,
            long overflowBytes,
            Map<Integer, Long> sendRejectionThresholdsByTopic,
            List<TopicSpaceDemand> all) {
        this.sendRejectionThresholdsByTopic = sendRejectionThresholdsByTopic;
        this.enabled = enabled;
        this.poolBytes = poolBytes;
        all.forEach(demand -> demands.put(demand.topicId(), demand));
        reservedBytes = all.stream().mapToLong(TopicSpaceDemand::reserveBytes).sum();
        List<TopicSpaceDemand> live = all.stream()
                .filter(demand -> enabled && !demand.topic().isDeleted())
                .toList();
        shares = new FairShares(
                poolBytes - reservedBytes,
                live.stream()
                        .filter(demand -> !demand.topic().rejectsWhenFull())
                        .map(demand -> new FairShares.Claim(
                                demand.topicId(), demand.namespace, demand.bytesNeededBeyondReserve()))
                        .toList());
        live.stream()
                .map(TopicSpaceDemand::topicId)
                .filter(shares::isClaimGranted)
                .forEach(protectedTopicIds::add);
        List<TopicSpaceDemand> rejecting = live.stream()
                .filter(demand -> demand.topic().rejectsWhenFull())
                .sorted(SMALLEST_FIRST)
                .toList();
        demandsThatFit(rejecting, overflowBytes).forEach(demand -> protectedTopicIds.add(demand.topicId()));
    }

    /** Returns the allocation below feature level 16, where nothing is saved. */
    static ReserveAllocation withoutReservePool(List<TopicBacklog> backlogs) {
        return new ReserveAllocation(
                false,
                0,
                0,
                Map.of(),
                backlogs.stream()
                        .map(backlog -> new TopicSpaceDemand(backlog, "", 0, 0, false))
                        .toList());
    }

    /** Takes the demands in order, and skips each one whose excess no longer fits into the given space. */
    private static List<TopicSpaceDemand> demandsThatFit(List<TopicSpaceDemand> candidates, long bytes) {
        List<TopicSpaceDemand> taken = new ArrayList<>();
        long left = bytes;
        for (TopicSpaceDemand demand : candidates) {
            if (demand.bytesNeededBeyondReserve() <= left) {
                left -= demand.bytesNeededBeyondReserve();
                taken.add(demand);
            }
        }
        return taken;
    }

    /** Returns whether the broker group has a reserve pool, which it does from feature level 16 on. */
    public boolean hasPool() {
        return enabled;
    }

    public long poolBytes() {
        return poolBytes;
    }

    /** Returns the sum of the reserves that are in effect, which is at most the size of the pool. */
    public long reservedBytes() {
        return reservedBytes;
    }

    /** Returns the unread bytes of all protected topics, whether or not they are saved yet. */
    public long usedBytes() {
        return demands.values().stream()
                .filter(demand -> isBacklogProtectedFromTrim(demand.topicId()))
                .mapToLong(TopicSpaceDemand::neededBytes)
                .sum();
    }

    /** Returns the measurements on which the allocation is based. */
    public List<TopicBacklog> backlogs() {
        return demands.values().stream().map(TopicSpaceDemand::backlog).toList();
    }

    /** Returns whether the topic is protected; false if the allocation does not know it. */
    public boolean isBacklogProtectedFromTrim(int topicId) {
        return protectedTopicIds.contains(topicId);
    }

    /** Returns whether the topic's unread messages block a trim if they are not protected. */
    boolean blocksTrim(int topicId) {
        TopicSpaceDemand demand = demands.get(topicId);
        return demand != null && demand.blocksTrim();
    }

    /**
     * Returns the unread bytes up to which the topic is protected, if no other topic changes. A {@code refuse} topic
     * rejects sends at this size. Returns 0 if the allocation does not know the topic.
     */
    public long poolShareBytes(int topicId) {
        TopicSpaceDemand demand = demands.get(topicId);
        return demand == null
                ? 0
                : demand.reserveBytes
                        + sendRejectionThresholdsByTopic.getOrDefault(topicId, shares.shareBytes(topicId));
    }

    /**
     * Plans a trim. Protected topics are always saved. The space of those that this trim does not reach goes to
     * unprotected topics, first to those that have saved messages. A short burst in one topic therefore does not delete
     * another topic's saved messages.
     *
     * @param upToIndex the log index up to which messages are or will be trimmed; at least the current trim index
     */
    public TrimPlan planTrim(long upToIndex) {
        List<TopicSpaceDemand> saved = new ArrayList<>();
        List<TopicSpaceDemand> unprotected = new ArrayList<>();
        long freeBytes = poolBytes - reservedBytes;
        for (TopicSpaceDemand demand : demands.values()) {
            if (demand.backlog.hasUnread() && demand.backlog.oldestUnreadLogIndex() <= upToIndex) {
                (isBacklogProtectedFromTrim(demand.topicId()) ? saved : unprotected).add(demand);
                freeBytes -= shares.isClaimGranted(demand.topicId()) ? demand.bytesNeededBeyondReserve() : 0;
            }
        }
        unprotected.sort(Comparator.comparing((TopicSpaceDemand demand) -> !demand.hasSavedMessages)
                .thenComparing(SMALLEST_FIRST));
        List<TopicSpaceDemand> tolerated = enabled ? demandsThatFit(unprotected, freeBytes) : List.of();
        saved.addAll(tolerated);
        Set<Integer> toleratedIds = new HashSet<>();
        tolerated.forEach(demand -> toleratedIds.add(demand.topicId()));
        return new TrimPlan(
                saved.stream().map(TopicSpaceDemand::backlog).toList(),
                unprotected.stream()
                        .filter(demand -> demand.blocksTrim() && !toleratedIds.contains(demand.topicId()))
                        .map(TopicSpaceDemand::backlog)
                        .sorted(Comparator.comparingLong(TopicBacklog::oldestUnreadLogIndex))
                        .toList());
    }
}
