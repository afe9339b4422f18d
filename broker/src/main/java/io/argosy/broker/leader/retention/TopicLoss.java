package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;

/**
 * The number of a topic's messages that were deleted from queues which no consumer group had started to read, counted
 * since this process started.
 */
public record TopicLoss(TopicView topic, long messages) {}
