package io.argosy.broker.leader.retention;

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
 * Rejects sends for lack of space in the log. As the log fills, it rejects them in this order:
 *
 * <ol>
 *   <li>from the trim threshold, to a topic that keeps unread messages which block the trim;
 *   <li>from the hard threshold, while the trim is blocked and some topic has a reserve, to topics without a reserve;
 *   <li>from the reject threshold, to all topics.
 * </ol>
 *
 * <p>{@link LogRetention} updates the gate. The public methods and {@link #onLogMeasured} are callable from any thread.
 */
public final class LogSpaceGate implements WriteGate {

    private static final Logger log = LoggerFactory.getLogger(LogSpaceGate.class);

    /** To avoid flapping, sends resume only this far below the threshold, as a fraction of the log's capacity. */
    static final double RESUME_SENDS_HYSTERESIS_RATIO = 0.02;

    private final RaftNode raft;
    private final RetentionConfig config;
    private final Supplier<Optional<String>> trimProblem;

    private volatile double logUsedRatio;
    private volatile long bytesUntilFull;
    private volatile boolean trimWaitsForBackup;
    private volatile Optional<String> logFullError = Optional.empty();
    /** The topics that block the trim, by ID, the one with the oldest unread message first. */
    private volatile Map<Integer, WriteBlockedTopic> topicsBlockingTrim = Map.of();
    /** The error text for topics without a reserve; empty while they accept messages. */
    private volatile Optional<String> errorForTopicsWithoutReserve = Optional.empty();

    /** @param trimProblem tells why a trim cannot continue, if it has to copy a message that cannot be read */
    LogSpaceGate(RaftNode raft, RetentionConfig config, Supplier<Optional<String>> trimProblem) {
        this.trimProblem = trimProblem;
        this.raft = raft;
        this.config = config;
    }

    @Override
    public Optional<String> rejectionReason() {
        return logFullError.map(this::appendTrimProblem);
    }

    @Override
    public Optional<String> rejectionReason(TopicView topic) {
        Map<Integer, WriteBlockedTopic> now = topicsBlockingTrim;
        if (now.isEmpty()) {
            return Optional.empty();
        }
        WriteBlockedTopic blocker = now.get(topic.topicId());
        if (blocker != null) {
            return Optional.of(blocker.reason());
        }
        return topic.reserveBytes() > 0
                ? Optional.empty()
                : errorForTopicsWithoutReserve.map(
                        reason -> appendTrimProblem("topic " + topic.name() + " rejects new messages: " + reason));
    }

    /** Adds why the log is not trimmed. Producers of all topics get this text, so it must not contain names. */
    private String appendTrimProblem(String reason) {
        if (!topicsBlockingTrim.isEmpty()) {
            return reason
                    + "; unread messages of a topic with --when-full refuse block the trim, and 'argosy cluster status'"
                    + " shows an operator which topic";
        }
        return trimProblem.get().isPresent()
                ? reason + "; an unreadable log entry blocks the trim, and the leader's log has the details"
                : reason;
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
     * Returns the space that is left for sends while a trim is due; otherwise empty. Sends never wait for the backup, so
     * a trim that does is due only from the hard threshold.
     */
    OptionalLong freeBytesWhileTrimIsDue() {
        double threshold = trimWaitsForBackup ? config.hardTrimRatio() : config.trimAtUsedRatio();
        return logUsedRatio < threshold ? OptionalLong.empty() : OptionalLong.of(bytesUntilFull);
    }

    void setTrimWaitsForBackup(boolean waits) {
        trimWaitsForBackup = waits;
    }

    /** Opens or closes the gate for all topics, according to the size of the log. */
    synchronized void onLogMeasured(long logBytes, long logBytesMax) {
        double share = (double) logBytes / logBytesMax;
        bytesUntilFull = (long) (config.rejectSendsAtUsedRatio() * logBytesMax) - logBytes;
        logUsedRatio = share;
        if (logFullError.isEmpty() && share >= config.rejectSendsAtUsedRatio()) {
            logFullError = Optional.of(config.capacity().describeLimit() + ". The log has " + logBytes + " bytes; at "
                    + (long) (config.rejectSendsAtUsedRatio() * logBytesMax) + ", messages to all topics are rejected");
            raft.setRejectsWrites(true);
            log.error("messages are rejected, the log is full bytes={} max={}", logBytes, logBytesMax);
        } else if (logFullError.isPresent()
                && share < config.rejectSendsAtUsedRatio() - RESUME_SENDS_HYSTERESIS_RATIO) {
            logFullError = Optional.empty();
            raft.setRejectsWrites(false);
            log.info("messages are accepted again bytes={} max={}", logBytes, logBytesMax);
        }
    }

    /** Records that no trim by size is due, so that no topic blocks one. */
    void clearTrimBlockers() {
        onTrimPlanned(List.of(), false, 0);
    }

    /**
     * Records the topics that block the trim by size that is due.
     *
     * @param blocking the blockers of the {@link TrimPlan}
     * @param reservesAtRisk whether some topic has a reserve, and the blocked trim cannot shrink the log to below the
     *     hard threshold
     * @param share the size of the log, as a fraction of its capacity
     */
    void onTrimPlanned(List<TopicBacklog> blocking, boolean reservesAtRisk, double share) {
        Map<Integer, WriteBlockedTopic> before = topicsBlockingTrim;
        Map<Integer, WriteBlockedTopic> now = new LinkedHashMap<>();
        blocking.forEach(backlog ->
                now.put(backlog.topic().topicId(), new WriteBlockedTopic(backlog.topic(), backlog.slowestGroup(), 0)));
        topicsBlockingTrim = now;
        now.forEach((topicId, topic) -> {
            if (!before.containsKey(topicId)) {
                log.warn("{}", topic.reason());
            }
        });
        before.forEach((topicId, topic) -> {
            if (!now.containsKey(topicId)) {
                log.info(
                        "the topic no longer blocks the trim of the log topic={}",
                        topic.topic().name());
            }
        });

        double threshold =
                config.hardTrimRatio() - (errorForTopicsWithoutReserve.isPresent() ? RESUME_SENDS_HYSTERESIS_RATIO : 0);
        boolean closes = reservesAtRisk && !now.isEmpty() && share >= threshold;
        if (closes && errorForTopicsWithoutReserve.isEmpty()) {
            errorForTopicsWithoutReserve = Optional.of("the log has reached " + Math.round(100 * config.hardTrimRatio())
                    + "% of its limit and cannot be trimmed, so only topics with a reserve accept messages");
            log.error("messages to topics without a reserve are rejected, the log cannot be trimmed share={}", share);
        } else if (!closes && errorForTopicsWithoutReserve.isPresent()) {
            errorForTopicsWithoutReserve = Optional.empty();
            log.info("messages to topics without a reserve are accepted again");
        }
    }
}
