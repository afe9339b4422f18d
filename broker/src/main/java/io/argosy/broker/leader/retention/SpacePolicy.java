package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Decides how many bytes each topic keeps when the retained messages do not fit (docs/concepts/retention.md). The largest topics of
 * the largest namespaces are cut to a common size, but no topic below its <i>floor</i>: its undeletable messages, its reserve, or
 * its unread messages if they are among the smallest backlogs. A pure function of its arguments; immutable.
 */
public final class SpacePolicy {

    /** Deletable messages keep this part of the limit, however many undeletable ones there are. */
    private static final double DELETABLE_RATIO_MIN = 0.05;

    /** A topic or a namespace, which can be cut to any size down to its floor. */
    private record Claim(long floorBytes, long bytes) {

        long keptAt(long level) {
            return Math.max(floorBytes, Math.min(level, bytes));
        }
    }

    private final StorageLimits limits;
    private final Map<Integer, TopicBacklog> backlogs = new LinkedHashMap<>();
    private final Map<String, List<TopicBacklog>> liveByNamespace = new TreeMap<>();
    private final SendLimits sendLimits;
    private final long undeletableBytes;
    private final Set<Integer> smallBacklogs = new HashSet<>();
    private long unclaimedPoolBytes;
    private final Map<Integer, Long> keptBytes;
    private final Map<Integer, Long> shareBytes = new HashMap<>();

    public SpacePolicy(StorageLimits limits, List<TopicBacklog> all) {
        this.limits = limits;
        for (TopicBacklog backlog : all) {
            backlogs.put(backlog.topic().topicId(), backlog);
            if (!backlog.topic().isDeleted()) {
                liveByNamespace
                        .computeIfAbsent(limits.namespaceOf(backlog.topic()), name -> new ArrayList<>())
                        .add(backlog);
            }
        }
        sendLimits =
                new SendLimits(limits, all.stream().map(TopicBacklog::topic).toList(), all);
        undeletableBytes = sum(all, TopicBacklog::undeletableBytes);
        chooseSmallBacklogs();
        keptBytes = keep(budgetBytes(0));
        estimateShares();
    }

    private long budgetBytes(long marginBytes) {
        return Math.max(
                (long) (THRESHOLDS.retained() * limits.limitBytes()) - marginBytes,
                undeletableBytes + (long) (DELETABLE_RATIO_MIN * limits.limitBytes()));
    }

    /** Takes the smallest backlogs of each namespace in turn, while they fit into the pool beside the reserves. */
    private void chooseSmallBacklogs() {
        record Ranked(int topicId, long bytes, long bytesInNamespaceSoFar) {}
        List<Ranked> ranked = new ArrayList<>();
        for (List<TopicBacklog> namespace : liveByNamespace.values()) {
            long soFar = 0;
            for (TopicBacklog backlog : namespace.stream()
                    .filter(each -> !TopicBacklog.hasUndeletableMessages(each.topic()))
                    .sorted(Comparator.comparingLong(this::unreadBytesBeyondReserve))
                    .toList()) {
                soFar += unreadBytesBeyondReserve(backlog);
                ranked.add(new Ranked(backlog.topic().topicId(), unreadBytesBeyondReserve(backlog), soFar));
            }
        }
        ranked.sort(Comparator.comparingLong(Ranked::bytesInNamespaceSoFar));
        long poolBytes = Math.min(
                limits.poolBytes(), limits.hasHistoryFiles() ? budgetBytes(0) - undeletableBytes : Long.MAX_VALUE);
        unclaimedPoolBytes = Math.max(0, poolBytes - sum(backlogs.values(), this::reserveOf));
        for (Ranked backlog : ranked) {
            if (backlog.bytes <= unclaimedPoolBytes) {
                unclaimedPoolBytes -= backlog.bytes;
                smallBacklogs.add(backlog.topicId);
            }
        }
    }

    private long unreadBytesBeyondReserve(TopicBacklog backlog) {
        return Math.max(0, backlog.unreadBytes() - reserveOf(backlog));
    }

    long reserveOf(TopicBacklog backlog) {
        return sendLimits.reserveOf(backlog.topic().topicId());
    }

    /** Returns the bytes that each topic keeps, by topic ID. Deleted topics get what the others leave. */
    private Map<Integer, Long> keep(long budgetBytes) {
        Map<String, List<Claim>> topicClaims = new HashMap<>();
        Map<String, Claim> namespaceClaims = new HashMap<>();
        liveByNamespace.forEach((name, topics) -> {
            long limitBytes = limits.namespaces().storageLimitBytes(name);
            List<Claim> claims =
                    topics.stream().map(topic -> claimOf(topic, true)).toList();
            // A namespace's own limit takes precedence over the protection of its small backlogs.
            if (sum(claims, Claim::floorBytes) > limitBytes) {
                claims = topics.stream().map(topic -> claimOf(topic, false)).toList();
            }
            topicClaims.put(name, claims);
            namespaceClaims.put(
                    name, new Claim(sum(claims, Claim::floorBytes), Math.min(limitBytes, sum(claims, Claim::bytes))));
        });
        long namespaceLevel = levelThatFits(namespaceClaims.values(), budgetBytes);
        Map<Integer, Long> kept = new HashMap<>();
        liveByNamespace.forEach((name, topics) -> cutToFit(
                topics,
                Objects.requireNonNull(topicClaims.get(name)),
                Objects.requireNonNull(namespaceClaims.get(name)).keptAt(namespaceLevel),
                kept));
        List<TopicBacklog> deleted = backlogs.values().stream()
                .filter(backlog -> backlog.topic().isDeleted())
                .toList();
        cutToFit(
                deleted,
                deleted.stream()
                        .map(backlog -> new Claim(0, backlog.retainedBytes()))
                        .toList(),
                budgetBytes - sum(namespaceClaims.values(), claim -> claim.keptAt(Long.MAX_VALUE)),
                kept);
        return kept;
    }

    private Claim claimOf(TopicBacklog backlog, boolean protectsSmallBacklog) {
        boolean keepsUnread =
                protectsSmallBacklog && smallBacklogs.contains(backlog.topic().topicId());
        long floor = Math.max(reserveOf(backlog), keepsUnread ? backlog.unreadBytes() : backlog.undeletableBytes());
        return new Claim(Math.min(floor, backlog.retainedBytes()), backlog.retainedBytes());
    }

    private static void cutToFit(
            List<TopicBacklog> topics, List<Claim> claims, long budgetBytes, Map<Integer, Long> kept) {
        long level = levelThatFits(claims, budgetBytes);
        for (int i = 0; i < topics.size(); i++) {
            kept.put(topics.get(i).topic().topicId(), claims.get(i).keptAt(level));
        }
    }

    /** Returns the largest common size at which the claims fit; 0 if their floors do not. */
    private static long levelThatFits(Collection<Claim> claims, long budgetBytes) {
        if (sum(claims, Claim::bytes) <= budgetBytes) {
            return Long.MAX_VALUE;
        }
        long low = 0;
        for (long high = budgetBytes; low < high; ) {
            long level = high - (high - low) / 2;
            if (sum(claims, claim -> claim.keptAt(level)) <= budgetBytes) {
                low = level;
            } else {
                high = level - 1;
            }
        }
        return low;
    }

    /** A topic can grow into the free space, or until it meets the largest topic or namespace, which shrinks as it grows. */
    private void estimateShares() {
        long freeBytes = Math.max(
                0, budgetBytes(0) - sum(backlogs.values(), each -> each.topic().isDeleted() ? 0 : kept(each)));
        long largestNamespace = liveByNamespace.values().stream()
                .mapToLong(topics -> sum(topics, this::cuttableBytes))
                .max()
                .orElse(0);
        liveByNamespace.forEach((name, topics) -> {
            long namespaceBytes = sum(topics, this::kept);
            long growth = Math.min(
                    Math.max(freeBytes, (largestNamespace - namespaceBytes) / 2),
                    Math.max(0, limits.namespaces().storageLimitBytes(name) - namespaceBytes));
            long largest = topics.stream().mapToLong(this::cuttableBytes).max().orElse(0);
            topics.forEach(backlog -> shareBytes.put(
                    backlog.topic().topicId(), kept(backlog) + Math.max(growth, (largest - kept(backlog)) / 2)));
        });
    }

    private long kept(TopicBacklog backlog) {
        return keptBytes.getOrDefault(backlog.topic().topicId(), 0L);
    }

    private long cuttableBytes(TopicBacklog backlog) {
        return Math.max(0, kept(backlog) - claimOf(backlog, true).floorBytes);
    }

    private static <T> long sum(Collection<T> items, ToLongFunction<T> bytes) {
        return items.stream().mapToLong(bytes).sum();
    }

    public StorageLimits limits() {
        return limits;
    }

    /** Returns the measurements on which the policy is based. */
    public List<TopicBacklog> backlogs() {
        return List.copyOf(backlogs.values());
    }

    public long retainedBytes() {
        return sum(backlogs.values(), TopicBacklog::retainedBytes);
    }

    /**
     * Returns the bytes that each topic keeps, by topic ID.
     *
     * @param shortOfSpace whether the storage limit applies. The limits of namespaces always do
     * @param marginBytes how far the topics are cut below the limit once they exceed it. A topic that fits its part loses
     *     nothing, and a protected backlog no unread message
     */
    Map<Integer, Long> bytesToKeep(boolean shortOfSpace, long marginBytes) {
        Map<Integer, Long> kept = keep(Long.MAX_VALUE / 2);
        if (shortOfSpace && !keptBytes.equals(kept)) {
            Map<Integer, Long> withMargin = keep(budgetBytes(marginBytes));
            backlogs.forEach((topicId, backlog) -> {
                if (kept(backlog) < kept.getOrDefault(topicId, 0L)) {
                    long protectedBytes = isBacklogProtected(backlog) ? backlog.unreadBytes() : 0;
                    kept.put(topicId, Math.max(protectedBytes, withMargin.getOrDefault(topicId, 0L)));
                }
            });
        }
        return kept;
    }

    /** Returns whether a lack of space deletes none of the topic's unread messages now. */
    public boolean isBacklogProtected(TopicBacklog backlog) {
        return limits.hasHistoryFiles()
                ? kept(backlog) >= backlog.unreadBytes()
                : backlog.topic().rejectsWhenFull()
                        || smallBacklogs.contains(backlog.topic().topicId());
    }

    /** Returns the unread bytes that the reserves and the smallest backlogs have. */
    public long usedPoolBytes() {
        return sum(
                backlogs.values(),
                backlog -> smallBacklogs.contains(backlog.topic().topicId())
                        ? backlog.unreadBytes()
                        : Math.min(backlog.unreadBytes(), reserveOf(backlog)));
    }

    Optional<SendLimits.Limit> sendLimitOf(TopicBacklog backlog) {
        return sendLimits.limitOf(backlog);
    }

    /** Returns a size up to which the topic keeps all its messages if no other topic changes. */
    long retainableBytes(TopicBacklog backlog) {
        return Math.max(
                reserveOf(backlog), shareBytes.getOrDefault(backlog.topic().topicId(), 0L));
    }

    /** Returns the size at which the topic rejects sends, or else a size up to which it keeps its unread messages. */
    public long shareBytes(TopicBacklog backlog) {
        long inPool = unclaimedPoolBytes
                + Math.max(
                        reserveOf(backlog),
                        smallBacklogs.contains(backlog.topic().topicId()) ? backlog.unreadBytes() : 0);
        return sendLimitOf(backlog)
                .map(SendLimits.Limit::limitBytes)
                .orElseGet(() -> limits.hasHistoryFiles()
                                && limits.namespaces().storageLimitBytes(limits.namespaceOf(backlog.topic())) < inPool
                        ? retainableBytes(backlog)
                        : Math.max(inPool, limits.hasHistoryFiles() ? retainableBytes(backlog) : 0));
    }
}
