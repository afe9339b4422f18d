package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects the sends to all topics once the storage is full, and before that those to a {@linkplain FloodGate flooding topic}. Below
 * feature level 16, it also rejects those to a topic whose unread messages block the trim.
 *
 * <p>{@link LogRetention} updates the gate. The public methods and {@link #onLogMeasured} are callable from any thread.
 */
public final class LogSpaceGate implements WriteGate {

    private static final Logger log = LoggerFactory.getLogger(LogSpaceGate.class);

    /** To avoid flapping, sends resume only this far below the threshold, as a fraction of the log's capacity. */
    private static final double RESUME_SENDS_HYSTERESIS_RATIO = 0.02;

    /** Sends always get this rate, unless it would fill the storage in less than {@link #SECONDS_TO_FILL_MIN}. */
    private static final long BYTES_PER_SECOND_MIN = 256 << 10;

    private static final int SECONDS_TO_FILL_MIN = 128;

    private final RaftNode raft;
    private final SendPacer pacer;
    private final Supplier<RetentionObstacle> obstacle;
    private final FloodGate floods = new FloodGate();

    private volatile double logUsedRatio;
    private volatile long bytesUntilFull;
    private volatile long bytesPerSecondMin;
    private volatile boolean trimWaitsForBackup;
    private volatile Optional<String> logFullError = Optional.empty();
    /** The topics that block the trim, by ID, the one with the oldest unread message first. */
    private volatile Map<Integer, WriteBlockedTopic> topicsBlockingTrim = Map.of();

    // Guarded by this.
    private boolean isReportedFull;

    LogSpaceGate(RaftNode raft, SendPacer pacer, Supplier<RetentionObstacle> obstacle) {
        this.raft = raft;
        this.pacer = pacer;
        this.obstacle = obstacle;
    }

    @Override
    public Optional<String> rejectionReason() {
        return logFullError.map(this::appendTrimProblem);
    }

    @Override
    public Optional<String> rejectionReason(TopicView topic) {
        WriteBlockedTopic blocker = topicsBlockingTrim.get(topic.topicId());
        return blocker == null ? floods.rejectionReason(topic) : Optional.of(blocker.reason());
    }

    FloodGate floods() {
        return floods;
    }

    /** Adds why the log is not trimmed. Producers of all topics get this text, so it must not contain names. */
    private String appendTrimProblem(String reason) {
        if (!topicsBlockingTrim.isEmpty()) {
            return reason
                    + "; unread messages of a topic with --when-full refuse block the trim, and 'argosy cluster status'"
                    + " shows an operator which topic";
        }
        String cause = obstacle.get().description();
        return cause.isEmpty() ? reason : reason + "; " + cause;
    }

    /** Returns the topics whose unread messages block the trim. Only the leader knows them. */
    public List<WriteBlockedTopic> fullTopics() {
        return List.copyOf(topicsBlockingTrim.values());
    }

    /** Returns the size of the log at the last retention check, as a fraction of its capacity. */
    public double logUsedRatio() {
        return logUsedRatio;
    }

    /**
     * Returns the rate at which sends may fill the free space, so that it lasts until a trim; empty if no trim is behind. Sends never
     * wait for the backup, so a trim that does is behind only once the storage is nearly full.
     */
    OptionalLong allowedBytesPerSecond(int topicId) {
        OptionalLong rate = pacer.rateOf(
                topicId,
                bytesUntilFull,
                logUsedRatio >= (trimWaitsForBackup ? THRESHOLDS.nearlyFull() : THRESHOLDS.reclaim()));
        return rate.isPresent() ? OptionalLong.of(Math.max(bytesPerSecondMin, rate.getAsLong())) : rate;
    }

    /**
     * Returns whether dead-lettering before a deletion must stop. A flood can fill the log until sends are rejected meanwhile, so
     * dead letters may use half of the space above that size. The rest is for acknowledgements and the trim itself.
     */
    public boolean isTooFullForDeadLettering() {
        return logUsedRatio >= (1 + THRESHOLDS.full()) / 2;
    }

    void setTrimWaitsForBackup(boolean waits) {
        trimWaitsForBackup = waits;
    }

    /** Opens or closes the gate for all topics, according to the size of the log. */
    synchronized void onLogMeasured(long logBytes, StorageCapacity capacity) {
        long logBytesMax = capacity.writableBytes();
        double share = (double) logBytes / logBytesMax;
        bytesUntilFull = (long) (THRESHOLDS.full() * capacity.usableBytes()) - logBytes;
        bytesPerSecondMin = Math.min(BYTES_PER_SECOND_MIN, capacity.usableBytes() / SECONDS_TO_FILL_MIN);
        logUsedRatio = share;
        floods.onUsageMeasured(share);
        if (logFullError.isEmpty() && share >= THRESHOLDS.full()) {
            logFullError = Optional.of(capacity.describeLimit() + ". The log and the history files have "
                    + logBytes + " bytes; at " + (long) (THRESHOLDS.full() * logBytesMax)
                    + ", messages to all topics are rejected");
            log.error("messages are rejected, the log is full bytes={} max={}", logBytes, logBytesMax);
        } else if (logFullError.isPresent() && share < THRESHOLDS.full() - RESUME_SENDS_HYSTERESIS_RATIO) {
            logFullError = Optional.empty();
            log.info("messages are accepted again bytes={} max={}", logBytes, logBytesMax);
        }
        reportToRaft(share, capacity);
    }

    /**
     * Raft transfers the leadership of a replica that stays full for some seconds. Retention frees no space for a replica that is smaller
     * than the majority, so its gate opens only briefly. Such a replica counts as full until it is no longer nearly full.
     */
    private void reportToRaft(double share, StorageCapacity capacity) {
        boolean staysFull =
                isReportedFull && capacity.ownBytes() < capacity.usableBytes() && share >= THRESHOLDS.nearlyFull();
        boolean isFull = logFullError.isPresent() || staysFull;
        if (isFull != isReportedFull) {
            isReportedFull = isFull;
            raft.setRejectsWrites(isFull);
        }
    }

    /** Records the topics that block the trim by size, the one with the oldest unread message first. */
    public void setTrimBlockers(List<TopicBacklog> blocking) {
        Map<Integer, WriteBlockedTopic> now = new LinkedHashMap<>();
        for (TopicBacklog backlog : blocking) {
            var blocked = new WriteBlockedTopic(
                    backlog.topic(), backlog.slowestGroup(), 0, WriteBlockedTopic.Cause.BLOCKS_TRIM);
            now.put(backlog.topic().topicId(), blocked);
            if (!topicsBlockingTrim.containsKey(backlog.topic().topicId())) {
                log.warn("{}", blocked.reason());
            }
        }
        topicsBlockingTrim = now;
    }
}
