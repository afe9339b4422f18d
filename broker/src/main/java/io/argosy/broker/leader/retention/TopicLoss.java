package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;

/**
 * The number of messages that were deleted from a topic while no consumer group read it, or from a dead-letter queue
 * before its first redrive.
 */
public record TopicLoss(TopicView topic, long messages) {}
