package io.argosy.broker.leader.publish;

import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicCatalog.Change;
import io.argosy.broker.state.topic.TopicView;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning when a deleted topic is auto-created again because producers still send to it. Only deletions since
 * the start of this process are known.
 */
final class RecreatedTopicDetector {

    private static final Logger log = LoggerFactory.getLogger(RecreatedTopicDetector.class);
    private static final int TOPICS_MAX = 1000;

    private final InstantSource clock;
    /** Guarded by itself, because the applier thread writes it and any thread may read it. */
    private final Map<String, Long> deletionMillisByTopic = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
            return size() > TOPICS_MAX;
        }
    };

    RecreatedTopicDetector(TopicCatalog topics, InstantSource clock) {
        this.clock = clock;
        topics.onChange(change -> {
            if (change instanceof Change.Deleted deleted) {
                synchronized (deletionMillisByTopic) {
                    deletionMillisByTopic.put(deleted.name(), clock.millis());
                }
            }
        });
    }

    /** Logs a warning if the topic, which a send has just auto-created, was deleted earlier. */
    void onCreated(TopicView topic) {
        Long since;
        synchronized (deletionMillisByTopic) {
            since = deletionMillisByTopic.remove(topic.name());
        }
        if (since != null) {
            log.warn(
                    "a deleted topic was recreated because messages are still sent to it; stop the producers"
                            + " first, or set topic.autoCreate=false. If 'argosy topic list --deleted' shows the"
                            + " topic, 'argosy topic undelete --replace' restores its messages"
                            + " topic={} deletedSecondsAgo={} queues={} retention={}",
                    topic.name(),
                    (clock.millis() - since) / 1000,
                    topic.queueCount(),
                    topic.retention());
        }
    }
}
