package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.DELETABLE_RATIO_MIN;
import static io.argosy.broker.leader.retention.StorageThresholds.DELETABLE_TRIGGER_FACTOR;
import static io.argosy.broker.leader.retention.StorageThresholds.NAMESPACE_TRIGGER_FACTOR;
import static io.argosy.broker.leader.retention.StorageThresholds.READ_MARGIN_RATIO;
import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Decides how many bytes each topic keeps when the retained messages do not fit (docs/concepts/retention.md). It deletes in stages:
 * traces, deleted topics, messages that are not {@linkplain TopicBacklog#neededBytes needed}, and then needed ones. Each stage cuts the largest topics of the largest namespaces to a common
 * size, but no topic below its <i>floor</i> for that stage. A pure function of its arguments; immutable.
 */
public final class SpacePolicy {

    /** A topic or a namespace, which can be cut to any size down to its floor. */
    private record Claim(long floorBytes, long bytes) {

        static Claim total(Map<Integer, Claim> claims) {
            return new Claim(sum(claims.values(), Claim::floorBytes), sum(claims.values(), Claim::bytes));
        }

        long keptAt(long level) {
            return Math.max(floorBytes, Math.min(level, bytes));
        }
    }

    private final StorageLimits limits;
    private final Map<Integer, TopicBacklog> backlogs = new LinkedHashMap<>();
    private final Map<String, List<TopicBacklog>> liveByNamespace = new TreeMap<>();
    private final SendLimits sendLimits;
    private final long undeletableBytes;
    private final long freeBytes;
    private final Set<Integer> smallBacklogs = new HashSet<>();
    private long unclaimedPoolBytes;
    private final Map<Integer, Long> keptBytes;
    private final Map<Integer, Long> retainedShares;
    private final Map<Integer, Long> unreadShares;

    public SpacePolicy(StorageLimits limits, List<TopicBacklog> all) {
        this.limits = limits;
        for (TopicBacklog backlog : all) {
            backlogs.put(backlog.topic().topicId(), backlog);
            if (!backlog.topic().isDeleted() && !backlog.holdsTraces()) {
                liveByNamespace
                        .computeIfAbsent(limits.namespaceOf(backlog.topic()), name -> new ArrayList<>())
                        .add(backlog);
            }
        }
        sendLimits =
                new SendLimits(limits, all.stream().map(TopicBacklog::topic).toList(), all);
        undeletableBytes = sum(all, TopicBacklog::undeletableBytes);
        freeBytes = Math.max(
                0,
                budgetBytes(THRESHOLDS.retained(), 0)
                        - sum(liveByNamespace.values(), topics -> sum(topics, TopicBacklog::retainedBytes)));
        chooseSmallBacklogs();
        keptBytes = keep(THRESHOLDS.retained(), 0, Map.of());
        retainedShares = estimateShares(this::kept, this::neededFloor);
        unreadShares =
                estimateShares(backlog -> Math.min(kept(backlog), neededFloor(backlog)), this::smallBacklogFloor);
    }

    private long budgetBytes(double ratio, long dirtyBytes) {
        double factor = ratio > THRESHOLDS.retained() ? DELETABLE_TRIGGER_FACTOR : 1;
        return Math.max(
                Math.round(ratio * limits.limitBytes()),
                undeletableBytes - dirtyBytes + (long) (factor * DELETABLE_RATIO_MIN * limits.limitBytes()));
    }

    /** Takes the smallest backlogs of each namespace in turn, while they fit into the pool beside the reserves. */
    private void chooseSmallBacklogs() {
        record Ranked(int topicId, long bytes, long bytesInNamespaceSoFar) {}
        List<Ranked> ranked = new ArrayList<>();
        for (List<TopicBacklog> namespace : liveByNamespace.values()) {
            long soFar = 0;
            for (TopicBacklog backlog : namespace.stream()
                    .filter(each -> !TopicBacklog.hasUndeletableMessages(each.topic())
                            && each.charges().isEmpty())
                    .sorted(Comparator.comparingLong(this::unreadBytesBeyondReserve))
                    .toList()) {
                soFar += unreadBytesBeyondReserve(backlog);
                ranked.add(new Ranked(backlog.topic().topicId(), unreadBytesBeyondReserve(backlog), soFar));
            }
        }
        ranked.sort(Comparator.comparingLong(Ranked::bytesInNamespaceSoFar));
        long poolBytes = Math.min(
                limits.poolBytes(),
                limits.hasHistoryFiles() ? budgetBytes(THRESHOLDS.retained(), 0) - undeletableBytes : Long.MAX_VALUE);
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

    /**
     * Returns how many finished bytes a job may remove, oldest first, without reaching the newest ones that the reserve protects. A job
     * takes a history file as a whole.
     */
    long removableFinishedBytes(TopicBacklog backlog) {
        FinishedMessages finished = backlog.finished();
        long keptBytes = reserveOf(backlog);
        if (finished.logBytes() < keptBytes && finished.fileBytes() > 0) {
            keptBytes += HistoryPlanner.jobBytes(limits.limitBytes());
        }
        return Math.max(0, finished.bytes() - keptBytes);
    }

    /** Returns the bytes that each topic keeps, by topic ID. A stage runs only while the topics exceed the trigger. */
    private Map<Integer, Long> keep(double triggerRatio, double marginRatio, Map<Integer, Long> dirtyBytes) {
        Map<Integer, Long> kept = new HashMap<>();
        backlogs.forEach((id, backlog) -> kept.put(id, backlog.retainedBytes() - dirtyBytes.getOrDefault(id, 0L)));
        liveByNamespace.forEach((name, topics) -> {
            boolean isDirty = sum(
                            topics,
                            backlog -> dirtyBytes.getOrDefault(backlog.topic().topicId(), 0L))
                    > 0;
            // A namespace's own limit takes precedence over the protection of its small backlogs.
            for (ToLongFunction<TopicBacklog> floor : List.<ToLongFunction<TopicBacklog>>of(
                    this::neededFloor, this::smallBacklogFloor, this::lowestFloor)) {
                if (!isDirty
                        || sum(topics, each -> kept.getOrDefault(each.topic().topicId(), 0L)) > triggerBytes(name)) {
                    kept.putAll(
                            cutToFit(topics, kept, floor, limits.namespaces().storageLimitBytes(name)));
                }
            }
        });
        long dirty = sum(dirtyBytes.values(), bytes -> bytes);
        record Stage(ToLongFunction<TopicBacklog> floor, double marginRatio) {}
        for (Stage stage : List.of(
                new Stage(backlog -> backlog.holdsTraces() ? 0 : Long.MAX_VALUE, marginRatio),
                new Stage(backlog -> backlog.topic().isDeleted() ? 0 : Long.MAX_VALUE, marginRatio),
                new Stage(this::neededFloor, marginRatio),
                new Stage(this::smallBacklogFloor, 0))) {
            if (sum(kept.values(), bytes -> bytes) > budgetBytes(triggerRatio, dirty)) {
                var fitting = cutToFit(backlogs.values(), kept, stage.floor, budgetBytes(THRESHOLDS.retained(), dirty));
                var withMargin = cutToFit(
                        backlogs.values(),
                        kept,
                        stage.floor,
                        budgetBytes(THRESHOLDS.retained() - stage.marginRatio, dirty));
                // The margin takes nothing from a topic that fits its part.
                kept.replaceAll(
                        (id, bytes) -> bytes.equals(fitting.get(id)) ? bytes : withMargin.getOrDefault(id, bytes));
            }
        }
        dirtyBytes.forEach((id, bytes) -> kept.merge(id, bytes, Long::sum));
        return kept;
    }

    private long triggerBytes(String namespace) {
        return (long) (NAMESPACE_TRIGGER_FACTOR * limits.namespaces().storageLimitBytes(namespace));
    }

    /** Returns the bytes that a topic keeps in any case. */
    private long lowestFloor(TopicBacklog backlog) {
        return Math.min(backlog.retainedBytes(), Math.max(reserveOf(backlog), backlog.undeletableBytes()));
    }

    private long smallBacklogFloor(TopicBacklog backlog) {
        return smallBacklogs.contains(backlog.topic().topicId()) ? unreadFloor(backlog) : lowestFloor(backlog);
    }

    private long unreadFloor(TopicBacklog backlog) {
        return Math.max(lowestFloor(backlog), backlog.unreadBytes());
    }

    private long neededFloor(TopicBacklog backlog) {
        return Math.max(lowestFloor(backlog), backlog.neededBytes());
    }

    /** Returns the sizes by topic ID at which the topics fit the budget, as far as their floors permit. */
    private Map<Integer, Long> cutToFit(
            Collection<TopicBacklog> topics,
            Map<Integer, Long> sizes,
            ToLongFunction<TopicBacklog> floor,
            long budgetBytes) {
        Map<String, Map<Integer, Claim>> byNamespace = new HashMap<>();
        for (TopicBacklog backlog : topics) {
            long bytes = sizes.getOrDefault(backlog.topic().topicId(), 0L);
            byNamespace
                    .computeIfAbsent(limits.namespaceOf(backlog.topic()), name -> new HashMap<>())
                    .put(backlog.topic().topicId(), new Claim(Math.min(bytes, floor.applyAsLong(backlog)), bytes));
        }
        long namespaceLevel =
                levelThatFits(byNamespace.values().stream().map(Claim::total).toList(), budgetBytes);
        Map<Integer, Long> kept = new HashMap<>();
        for (Map<Integer, Claim> claims : byNamespace.values()) {
            long level = levelThatFits(claims.values(), Claim.total(claims).keptAt(namespaceLevel));
            claims.forEach((topicId, claim) -> kept.put(topicId, claim.keptAt(level)));
        }
        return kept;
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
    private Map<Integer, Long> estimateShares(ToLongFunction<TopicBacklog> size, ToLongFunction<TopicBacklog> floor) {
        ToLongFunction<TopicBacklog> cuttable =
                backlog -> Math.max(0, size.applyAsLong(backlog) - floor.applyAsLong(backlog));
        long freeBytes = Math.max(
                0, budgetBytes(THRESHOLDS.retained(), 0) - sum(liveByNamespace.values(), topics -> sum(topics, size)));
        long largestNamespace = liveByNamespace.values().stream()
                .mapToLong(topics -> sum(topics, cuttable))
                .max()
                .orElse(0);
        Map<Integer, Long> shares = new HashMap<>();
        liveByNamespace.forEach((name, topics) -> {
            long namespaceBytes = sum(topics, size);
            long growth = Math.min(
                    Math.max(freeBytes, (largestNamespace - namespaceBytes) / 2),
                    Math.max(0, limits.namespaces().storageLimitBytes(name) - namespaceBytes));
            long largest = topics.stream().mapToLong(cuttable).max().orElse(0);
            for (TopicBacklog backlog : topics) {
                long bytes = size.applyAsLong(backlog);
                shares.put(backlog.topic().topicId(), bytes + Math.max(growth, (largest - bytes) / 2));
            }
        });
        return shares;
    }

    private long kept(TopicBacklog backlog) {
        return keptBytes.getOrDefault(backlog.topic().topicId(), 0L);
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
     * @param dirtyBytes by topic ID, the bytes that a compaction may remove, and for which no other message is deleted
     */
    Map<Integer, Long> bytesToKeep(Map<Integer, Long> dirtyBytes) {
        return keep(THRESHOLDS.reclaim(), READ_MARGIN_RATIO, dirtyBytes);
    }

    /** Returns by how much a changed table can grow until any topic is cut, or until one loses needed messages; negative beyond that. */
    ToLongFunction<TopicBacklog> bytesUntilCut(boolean ofNeeded) {
        Map<String, Long> byNamespace = new HashMap<>();
        liveByNamespace.forEach((name, topics) ->
                byNamespace.put(name, sum(topics, ofNeeded ? this::neededFloor : TopicBacklog::retainedBytes)));
        long freeBytes = budgetBytes(THRESHOLDS.reclaim(), 0) - sum(byNamespace.values(), bytes -> bytes);
        return backlog -> {
            String name = limits.namespaceOf(backlog.topic());
            return Math.min(freeBytes, triggerBytes(name) - byNamespace.getOrDefault(name, 0L));
        };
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

    WriteBlockedTopic blockAt(TopicBacklog backlog, SendLimits.Limit limit) {
        return sendLimits.blockAt(backlog, limit);
    }

    /** Returns a size up to which the topic keeps all its messages if no other topic changes. */
    long retainableBytes(TopicBacklog backlog) {
        long shareBytes = (backlog.hasLongRetention() ? unreadShares : retainedShares)
                .getOrDefault(backlog.topic().topicId(), 0L);
        return Math.max(
                reserveOf(backlog),
                Math.min(shareBytes, Math.max(sizeCutByAge(backlog), backlog.retainedBytes() + freeBytes)));
    }

    /** Returns the size beyond which the topic's read messages are cut by age, together with those of its namespace. */
    long sizeCutByAge(TopicBacklog backlog) {
        boolean staysInLog = reserveOf(backlog) == 0
                && !backlog.topic().isDeleted()
                && !backlog.sizesAreLowerBounds()
                && !backlog.holdsTraces()
                && !backlog.hasLongRetention();
        return staysInLog
                ? Math.max(unreadFloor(backlog), (long) (DELETABLE_RATIO_MIN * limits.limitBytes()))
                : Long.MAX_VALUE;
    }

    /** Returns the size at which the topic rejects sends, or else a size up to which it keeps its unread messages. */
    public long shareBytes(TopicBacklog backlog) {
        long inPool = unclaimedPoolBytes
                + Math.max(
                        reserveOf(backlog),
                        smallBacklogs.contains(backlog.topic().topicId()) ? backlog.unreadBytes() : 0);
        long unread = Math.max(
                reserveOf(backlog), unreadShares.getOrDefault(backlog.topic().topicId(), 0L));
        return sendLimitOf(backlog)
                .map(SendLimits.Limit::limitBytes)
                .orElseGet(() -> limits.hasHistoryFiles()
                                && limits.namespaces().storageLimitBytes(limits.namespaceOf(backlog.topic())) < inPool
                        ? unread
                        : Math.max(inPool, limits.hasHistoryFiles() ? unread : 0));
    }
}
