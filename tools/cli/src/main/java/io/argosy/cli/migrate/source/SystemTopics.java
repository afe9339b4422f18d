package io.argosy.cli.migrate.source;

import java.util.List;
import java.util.Set;

/** The names of the topics and consumer groups that RocketMQ creates itself. */
public final class SystemTopics {

    static final String RETRY_PREFIX = "%RETRY%";
    static final String DEAD_LETTER_PREFIX = "%DLQ%";
    static final String TEMPLATE = "TBW102";
    static final String SELF_TEST = "SELF_TEST_TOPIC";
    static final String DELAY_LEVELS = "SCHEDULE_TOPIC_XXXX";
    static final SourceQueue TIMERS = new SourceQueue("rmq_sys_wheel_timer", 0);
    static final SourceQueue HALF_MESSAGES = new SourceQueue("RMQ_SYS_TRANS_HALF_TOPIC", 0);
    static final SourceQueue TRANSACTION_OUTCOMES = new SourceQueue("RMQ_SYS_TRANS_OP_HALF_TOPIC", 0);
    public static final SourceQueue DISCARDED_HALF_MESSAGES = new SourceQueue("TRANS_CHECK_MAX_TIME_TOPIC", 0);

    /** Followed by the cluster's name. This topic holds the checkpoints and acknowledgements of POP consumers. */
    static final String REVIVE_PREFIX = "rmq_sys_REVIVE_LOG_";

    /** Exists on every broker, so that pulling with it creates no consumer group. */
    static final String TOOLS_GROUP = "TOOLS_CONSUMER";

    static final String TRANSACTION_GROUP = "CID_RMQ_SYS_TRANS";
    static final String REVIVE_GROUP = "CID_RMQ_SYS_REVIVE_GROUP";

    private static final Set<String> OTHER_TOPICS = Set.of(
            TEMPLATE,
            SELF_TEST,
            DELAY_LEVELS,
            "BenchmarkTest",
            "OFFSET_MOVED_EVENT",
            DISCARDED_HALF_MESSAGES.topic(),
            "CHECKPOINT_TOPIC",
            "DefaultHeartBeatSyncerTopic");

    private static final Set<String> OTHER_GROUPS = Set.of(
            TOOLS_GROUP,
            "FILTERSRV_CONSUMER",
            "SELF_TEST_C_GROUP",
            "CID_ONS-HTTP-PROXY",
            "CID_ONSAPI_OWNER",
            "CID_ONSAPI_PERMISSION",
            "CID_ONSAPI_PULL",
            "CID_DefaultHeartBeatSyncerTopic");

    private SystemTopics() {}

    /**
     * Returns the only retry topic of a consumer group that a cut-over seals. RocketMQ rejects an update of a POP retry
     * topic with the newer name, and the older name can also be that of another consumer group's retry topic.
     */
    public static String retryTopic(String group) {
        return RETRY_PREFIX + group;
    }

    public static String deadLetterTopic(String group) {
        return DEAD_LETTER_PREFIX + group;
    }

    /** Returns both names that the POP retry topic of a consumer group and a topic can have, the older one first. */
    static List<String> popRetryTopics(String group, String topic) {
        return List.of(retryTopic(group) + '_' + topic, retryTopic(group) + '+' + topic);
    }

    static SourceTopic.Kind kindOf(String topic, String cluster, String broker) {
        if (topic.startsWith(RETRY_PREFIX)) {
            return SourceTopic.Kind.RETRY;
        }
        if (topic.startsWith(DEAD_LETTER_PREFIX)) {
            return SourceTopic.Kind.DEAD_LETTER;
        }
        boolean ofSystem = OTHER_TOPICS.contains(topic)
                || topic.startsWith("rmq_sys_")
                || topic.startsWith("RMQ_SYS_")
                || List.of(cluster, broker, cluster + "_REPLY_TOPIC").contains(topic);
        return ofSystem ? SourceTopic.Kind.SYSTEM : SourceTopic.Kind.USER;
    }

    static boolean isSystemGroup(String group) {
        return group.startsWith("CID_RMQ_SYS_") || OTHER_GROUPS.contains(group);
    }

    /** Returns whether the topic holds records on behalf of other topics. */
    static boolean holdsOtherTopics(String topic) {
        return topic.equals(DELAY_LEVELS) || topic.equals(TIMERS.topic()) || topic.equals(HALF_MESSAGES.topic());
    }
}
