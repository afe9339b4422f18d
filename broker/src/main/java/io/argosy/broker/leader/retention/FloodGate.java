package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the last free space for the other topics, by rejecting the sends to those that the {@link SendThrottle} cannot slow enough
 * (docs/adr/0115). A topic stays rejected until retention has freed the space, because all its producers retry at once. Thread-safe.
 */
final class FloodGate {

    private static final Logger log = LoggerFactory.getLogger(FloodGate.class);

    /** From this usage, the remaining space may be gone before a delay has grown to its maximum. */
    private static final double ANY_EXCESS_RATIO = (THRESHOLDS.nearlyFull() + THRESHOLDS.full()) / 2;

    private final Set<Integer> floodingTopicIds = ConcurrentHashMap.newKeySet();

    // Guarded by this.
    private double usedRatio;

    Optional<String> rejectionReason(TopicView topic) {
        if (floodingTopicIds.isEmpty() || !floodingTopicIds.contains(topic.topicId())) {
            return Optional.empty();
        }
        return Optional.of("topic " + topic.name() + " receives messages faster than the broker can free space, and the"
                + " storage is nearly full. Retry later; if this recurs, slow its producers or raise raft.maxBytes");
    }

    synchronized void onRateExceeded(int topicId, boolean hasLongestDelay) {
        double thresholdRatio = hasLongestDelay ? THRESHOLDS.nearlyFull() : ANY_EXCESS_RATIO;
        if (usedRatio >= thresholdRatio && floodingTopicIds.add(topicId)) {
            log.warn(
                    "sends to a topic are rejected until space is freed, because delays do not slow its producers"
                            + " topicId={} usedPercent={}",
                    topicId,
                    Math.round(100 * usedRatio));
        }
    }

    synchronized void onUsageMeasured(double ratio) {
        usedRatio = ratio;
        if (ratio < THRESHOLDS.nearlyFull()) {
            acceptAllTopics();
        }
    }

    /** Ends the rejections. Call it when waiting frees no more space: undeletable messages can keep the storage nearly full. */
    synchronized void acceptAllTopics() {
        if (!floodingTopicIds.isEmpty()) {
            log.info("sends to the flooding topics resume topicIds={}", floodingTopicIds);
            floodingTopicIds.clear();
        }
    }
}
