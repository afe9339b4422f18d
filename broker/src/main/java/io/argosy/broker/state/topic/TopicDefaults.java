package io.argosy.broker.state.topic;

import java.time.Duration;

/**
 * The default settings of new topics.
 *
 * @param autoCreate whether the first message to an unknown topic creates it, and with how many queues
 * @param retention the minimum time for which messages are retained
 */
public record TopicDefaults(TopicCatalog.AutoCreate autoCreate, Duration retention) {
    public static final TopicDefaults DEFAULT = new TopicDefaults(TopicCatalog.AutoCreate.DEFAULT, Duration.ofDays(3));
}
