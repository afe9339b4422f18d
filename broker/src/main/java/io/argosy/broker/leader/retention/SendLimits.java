package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.retention.TopicBacklog.Charge;
import io.argosy.broker.leader.retention.WriteBlockedTopic.Cause;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.text.StorageLimitSetting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which topics may send. Only a topic with undeletable messages, which include its protected dead letters and retries, is ever
 * limited: it rejects sends at its reserve, or at its share of a {@link SharedBudget}. A pure function of its arguments; immutable.
 */
public final class SendLimits {

    /** No origin can be rejected for such messages, so they get only a small part of the limit. */
    private static final double UNPAID_RATIO_MAX = 0.05;

    /** Copies may exceed a namespace's limit by the same factor by which the budget exceeds the share of a single topic. */
    private static final double NAMESPACE_COPIES_FACTOR = 4.0 / 3;

    /** Copies always get this part of a limit. Otherwise one failing message could keep the consumers from freeing a full storage. */
    private static final double COPIES_RATIO_MIN = 0.02;

    /** The rest of the replicas' space is for the log and the cache. */
    private static final double LOCAL_TOPICS_RATIO = 0.5;

    private final StorageLimits limits;
    private final Map<Integer, Long> reserves;
    private final SharedBudget budget;

    /** The budget of the topics that are never offloaded. */
    private final SharedBudget localBudget;

    private final long totalBytes;
    private final long totalBytesMax;

    /** The part of the reserves that {@link #totalBytes} omits. A lack of space never deletes it either. */
    private final long furtherReservedBytes;

    private final ProtectedCopies copies;
    private final Map<Integer, Long> bytesByTopic = new HashMap<>();
    private final Map<String, Long> bytesByNamespace = new HashMap<>();

    /**
     * @param reserved at least the topics that have a reserve
     * @param backlogs at least the topics that have undeletable messages
     */
    public SendLimits(StorageLimits limits, List<TopicView> reserved, Collection<TopicBacklog> backlogs) {
        this.limits = limits;
        this.reserves = limits.effectiveReserves(reserved);
        Map<Integer, String> namespaces = new HashMap<>();
        for (TopicBacklog backlog : backlogs) {
            List<Charge> charges = new ArrayList<>(backlog.charges());
            charges.add(new Charge(backlog.topic(), backlog.ownShareBytes()));
            for (Charge charge : charges) {
                String namespace = limits.namespaceOf(charge.payer());
                namespaces.put(charge.payer().topicId(), namespace);
                bytesByTopic.merge(charge.payer().topicId(), charge.bytes(), Long::sum);
                bytesByNamespace.merge(namespace, charge.bytes(), Long::sum);
            }
        }
        this.copies = new ProtectedCopies(limits, backlogs);
        this.localBudget = limits.divideBudgetAmongTopics(
                (long) (LOCAL_TOPICS_RATIO * limits.localLimitBytes()),
                backlogs.stream()
                        .filter(backlog -> staysLocal(backlog.topic()))
                        .map(backlog -> new SharedBudget.Usage(
                                backlog.topic().topicId(),
                                limits.namespaceOf(backlog.topic()),
                                backlog.ownShareBytes()))
                        .toList());
        List<SharedBudget.Usage> uses = new ArrayList<>();
        namespaces.forEach((topicId, namespace) -> uses.add(new SharedBudget.Usage(
                topicId, namespace, Math.max(0, bytesByTopic.getOrDefault(topicId, 0L) - reserveOf(topicId)))));
        this.totalBytes =
                bytesByTopic.values().stream().mapToLong(Long::longValue).sum();
        this.totalBytesMax = (long) (THRESHOLDS.undeletable() * limits.limitBytes()) - copies.pendingBytes();
        long reservedBytes =
                reserves.values().stream().mapToLong(Long::longValue).sum();
        this.furtherReservedBytes = reserves.entrySet().stream()
                .mapToLong(reserve -> Math.max(0, reserve.getValue() - bytesByTopic.getOrDefault(reserve.getKey(), 0L)))
                .sum();
        this.budget = limits.divideBudgetAmongTopics(
                limits.hasHistoryFiles() ? totalBytesMax - reservedBytes : limits.poolBytes(), uses);
    }

    private boolean staysLocal(TopicView topic) {
        return limits.exceedsDisks() && !Offloading.appliesTo(topic);
    }

    long reserveOf(int topicId) {
        return reserves.getOrDefault(topicId, 0L);
    }

    /** Returns the undeletable bytes that the topic may have, including its reserve, if no other topic changes. */
    public long shareBytes(TopicView topic) {
        int topicId = topic.topicId();
        // The budget counts a topic above its share only in part, but all its bytes take space.
        long freeBytes = limits.hasHistoryFiles()
                ? totalBytesMax - totalBytes + bytesByTopic.getOrDefault(topicId, 0L)
                : Long.MAX_VALUE;
        long share = Math.min(
                budget.shareOf(topicId, limits.namespaceOf(topic)), Math.max(0, freeBytes - reserveOf(topicId)));
        long localShare = staysLocal(topic) ? localBudget.shareOf(topicId, limits.namespaceOf(topic)) : Long.MAX_VALUE;
        return Math.min(Math.min(reserveOf(topicId) + share, localShare), namespaceShareBytes(topic));
    }

    private long namespaceShareBytes(TopicView topic) {
        String namespace = limits.namespaceOf(topic);
        long others = bytesByNamespace.getOrDefault(namespace, 0L) - bytesByTopic.getOrDefault(topic.topicId(), 0L);
        return Math.max(0, limits.namespaces().storageLimitBytes(namespace) - others);
    }

    /** The limit that a topic reaches first, and the bytes that count against it. */
    record Limit(Cause cause, long limitBytes, long usedBytes) {

        /** A topic without undeletable messages always accepts a send. */
        long freeBytes() {
            return Math.max(WriteBlockedTopic.SHARE_BYTES_MIN, limitBytes) - usedBytes;
        }
    }

    /** Returns whether the topic has a limit, because it or its dead letters or retries are protected. */
    boolean isLimited(TopicView topic) {
        return TopicBacklog.hasUndeletableMessages(topic) || copies.isPayer(topic);
    }

    ProtectedCopies copies() {
        return copies;
    }

    /**
     * Returns why a dead-letter or retry topic rejects a further protected message. A copy that counts against its origin is normally
     * accepted, because the origin's sends are rejected instead. The bounds are reached by the copies of several consumer groups, or by
     * those that a remoting consumer makes before its commit releases the originals. The message then waits in its origin.
     */
    Optional<String> copyRejectionReason(TopicView holder, boolean isPaid) {
        String rejects =
                "topic " + holder.name() + " rejects new messages, because undeletable messages fill the storage";
        String advice = "; redrive dead letters, or ask an operator to raise ";
        if (totalBytes + furtherReservedBytes >= totalBytesMax
                && copies.bytes() > COPIES_RATIO_MIN * limits.limitBytes()) {
            return Optional.of(rejects + advice + limits.setting().text());
        }
        String namespace = limits.namespaceOf(holder);
        long namespaceLimitBytes = limits.namespaces().storageLimitBytes(namespace);
        long namespaceBytes = bytesByNamespace.getOrDefault(namespace, 0L) + copies.pendingBytesIn(namespace);
        if (namespaceBytes > NAMESPACE_COPIES_FACTOR * namespaceLimitBytes
                && copies.bytesIn(namespace) > COPIES_RATIO_MIN * namespaceLimitBytes) {
            return Optional.of(rejects + " of its namespace" + advice + "the --storage of the namespace");
        }
        if (!isPaid && copies.unpaidBytes() > UNPAID_RATIO_MAX * limits.limitBytes()) {
            return Optional.of(
                    "topic " + holder.name() + " accepts no more messages of topics that its consumer group does not"
                            + " read in this broker group; redrive its dead letters");
        }
        return Optional.empty();
    }

    /** Returns the bytes of dead letters and retries that count against the topic's share. */
    public long chargedBytes(TopicView topic) {
        return copies.bytesPaidBy(topic);
    }

    /** Returns the topic's limit; empty if all its messages are deletable. */
    Optional<Limit> limitOf(TopicBacklog backlog) {
        TopicView topic = backlog.topic();
        if (!isLimited(topic)) {
            return Optional.empty();
        }
        long shareBytes = shareBytes(topic);
        Cause cause = shareBytes == namespaceShareBytes(topic)
                ? Cause.NAMESPACE
                : topic.keepsAllWhenFull() ? Cause.FOREVER : Cause.SHARE;
        Limit share = new Limit(cause, shareBytes, backlog.ownShareBytes() + chargedBytes(topic));
        Limit reserve = new Limit(
                Cause.RESERVE, reserves.getOrDefault(topic.topicId(), topic.reserveBytes()), backlog.unreadBytes());
        boolean rejectsAtReserve = topic.rejectsWhenFull() && topic.reserveBytes() > 0;
        return Optional.of(rejectsAtReserve && reserve.freeBytes() <= share.freeBytes() ? reserve : share);
    }

    /** Returns why the topic rejects sends; empty if it accepts them. */
    Optional<WriteBlockedTopic> blockOf(TopicBacklog backlog) {
        return limitOf(backlog).filter(limit -> limit.freeBytes() <= 0).map(limit -> blockAt(backlog, limit));
    }

    /** Describes the topic as it is blocked once it reaches the limit. */
    WriteBlockedTopic blockAt(TopicBacklog backlog, Limit limit) {
        TopicView topic = backlog.topic();
        boolean isFilledByCopies = limit.cause != Cause.RESERVE && chargedBytes(topic) > backlog.ownShareBytes();
        Optional<TopicBacklog> holder = isFilledByCopies ? copies.largestHolderOf(topic) : Optional.empty();
        return new WriteBlockedTopic(
                topic,
                holder.orElse(backlog).mostLaggingGroup().name(),
                Math.max(WriteBlockedTopic.SHARE_BYTES_MIN, limit.limitBytes),
                limit.cause,
                holder.map(found -> found.topic().name()),
                limit.cause != Cause.RESERVE && backlog.pendingBytes() > backlog.undeletableBytes(),
                staysLocal(topic) ? StorageLimitSetting.DISKS : limits.setting());
    }
}
