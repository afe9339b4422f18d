package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryUsage;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.LogSpace;
import io.argosy.proto.v1.TopicSpace;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reports the space in the log and the history files, and each topic's use of it, for admin responses and metrics.
 * Any thread may call it. It may block on the disk.
 */
public record SpaceReporter(RaftNode raft, TopicBacklogs backlogs, SpaceMonitor monitor, ReplicatedState state) {

    /** Reports the current figures, unless measuring is slow; see {@link TopicBacklogs#recentBacklogs}. */
    public Report recentReport() {
        return new Report(this, monitor.recentPolicy());
    }

    /** Reports the figures that the leader measured a few seconds ago, which is cheaper than {@link #recentReport}. */
    public Report cachedReport() {
        return monitor.latestPolicy().map(latest -> new Report(this, latest)).orElseGet(this::recentReport);
    }

    /** Returns a warning if a topic is at risk with the given settings. It names no other topic. */
    public Optional<String> warningFor(TopicView changed) {
        List<TopicBacklog> after = backlogs.recentBacklogs().stream()
                .map(backlog -> backlog.topic().topicId() == changed.topicId() ? backlog.withTopic(changed) : backlog)
                .toList();
        StorageLimits limits = monitor.limits();
        return TopicAtRisk.find(
                        new SpacePolicy(limits, after), (double) raft.status().logBytes() / limits.limitBytes())
                .stream()
                .filter(risk -> monitor.hasSizes() && risk.topic().topicId() == changed.topicId())
                .findFirst()
                .map(risk -> "topic " + changed.name() + " has "
                        + ByteSizes.format(risk.backlog().retainedBytes())
                        + " of messages, of which "
                        + ByteSizes.format(risk.backlog().unreadBytes()) + " are unread, and "
                        + switch (risk.consequence()) {
                            case DELETES_UNREAD -> "can lose unread messages";
                            case REJECTS_SENDS -> "rejects sends";
                            case SHORTENS_RETENTION -> "can lose messages before their retention period ends";
                        }
                        + " at its share of " + ByteSizes.format(risk.shareBytes()));
    }

    /** The figures of one measurement. */
    public static final class Report {

        private final SpaceReporter source;
        private final SpacePolicy policy;
        private final Map<Integer, TopicBacklog> backlogsByTopicId = new HashMap<>();

        private Report(SpaceReporter source, SpacePolicy policy) {
            this.source = source;
            this.policy = policy;
            policy.backlogs()
                    .forEach(backlog -> backlogsByTopicId.put(backlog.topic().topicId(), backlog));
        }

        /** Only the trim size and the retained bytes include offloaded files. The trim size is 0 without a storage limit. */
        public LogSpace logSpace() {
            RaftStatus status = source.raft.status();
            long historyBytes = source.state.localHistory().sizeBytes();
            long limitBytes = policy.limits().localLimitBytes();
            long totalLimitBytes = policy.limits().limitBytes();
            LogSpace.Builder space = LogSpace.newBuilder()
                    .setHistoryBytes(historyBytes)
                    .setOffloadedBytes(
                            source.state.history().manifest().fileSet().offloadedBytes())
                    .setLogBytes(status.logBytes())
                    .setLimitBytes(limitBytes)
                    .setFreeBytes(Math.max(0, limitBytes - status.logBytes() - historyBytes))
                    .setTrimBytes(
                            StorageLimits.isUnlimited(totalLimitBytes)
                                    ? 0
                                    : (long) (THRESHOLDS.reclaim() * totalLimitBytes))
                    .setPoolBytes(source.monitor.hasSizes() ? policy.limits().poolBytes() : 0)
                    .setPoolUsedBytes(policy.usedPoolBytes());
            if (source.monitor.hasSizes()) {
                space.setRetainedBytes(policy.retainedBytes());
            }
            return space.build();
        }

        /** Returns the figures of the topics by name; empty below feature level 16. */
        public Map<String, TopicSpace> spaceByTopic(List<TopicView> topics) {
            Map<String, TopicSpace> byName = new HashMap<>();
            topics.forEach(topic -> topicSpace(topic).ifPresent(space -> byName.put(topic.name(), space)));
            return byName;
        }

        /**
         * Returns the topic's figures; empty below feature level 16. A topic that is newer than the measurement is
         * measured now, and its protection is left unset. A protected topic without a share has no limit.
         */
        public Optional<TopicSpace> topicSpace(TopicView topic) {
            if (!source.monitor.hasSizes()) {
                return Optional.empty();
            }
            TopicBacklog measured = backlogsByTopicId.get(topic.topicId());
            TopicBacklog backlog = measured == null ? source.backlogs.backlogOf(topic) : measured;
            HistoryUsage.TopicUsage moved = source.state.queues().historyUsage().of(topic.topicId());
            TopicSpace.Builder space = TopicSpace.newBuilder()
                    .setOffloadedBytes(moved.offloadedBytes())
                    .setStoredBytes(backlog.storedBytes())
                    .setRetainedBytes(backlog.retainedBytes())
                    .setOldestMessageMillis(backlog.oldestMessage()
                            .map(MessagePosition::timestampMillis)
                            .orElse(0L))
                    .setUnreadBytes(backlog.unreadBytes())
                    .setLowerBound(backlog.sizesAreLowerBounds())
                    .setSavedBytes(source.state.savedMessages().bytesOf(topic.topicId()) + moved.retainedBytes());
            if (measured != null) {
                space.setIsProtected(policy.isBacklogProtected(measured));
                long shareBytes = policy.shareBytes(measured);
                if (!StorageLimits.isUnlimited(shareBytes)) {
                    space.setShareBytes(shareBytes);
                }
            }
            return Optional.of(space.build());
        }
    }
}
