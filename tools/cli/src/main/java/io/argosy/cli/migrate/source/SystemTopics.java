package io.argosy.cli.migrate.source;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** The names of the topics that RocketMQ creates itself. */
public final class SystemTopics {

    static final String RETRY_PREFIX = "%RETRY%";
    static final String DEAD_LETTER_PREFIX = "%DLQ%";

    private SystemTopics() {}

    public static String retryTopic(String group) {
        return RETRY_PREFIX + group;
    }

    public static String deadLetterTopic(String group) {
        return DEAD_LETTER_PREFIX + group;
    }

    /** Returns both names that the POP retry topic of a consumer group and a topic can have. */
    static List<String> popRetryTopics(String group, String topic) {
        return List.of(retryTopic(group) + '_' + topic, retryTopic(group) + '+' + topic);
    }

    /** Returns the names of all retry topics that a consumer group of these topics can have. Few of them exist. */
    public static List<String> retryTopics(String group, Collection<String> topics) {
        List<String> names = new ArrayList<>(List.of(retryTopic(group)));
        topics.forEach(topic -> names.addAll(popRetryTopics(group, topic)));
        return names;
    }
}
