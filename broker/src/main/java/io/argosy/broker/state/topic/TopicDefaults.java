package io.argosy.broker.state.topic;

import java.time.Duration;

/**
 * What new topics are like.
 *
 * @param autoCreate whether the first message to an unknown topic creates it, and with how many queues
 * @param retention how long their messages are kept at least
 */
public record TopicDefaults(Topics.AutoCreate autoCreate, Duration retention) {
    public static final TopicDefaults DEFAULT = new TopicDefaults(Topics.AutoCreate.DEFAULT, Duration.ofDays(3));
}
