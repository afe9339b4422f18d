package io.argosy.broker.state.group;

/** Identifies a consumer group and a queue, the pair for which progress is tracked. */
public record GroupQueueKey(String group, int topicId, int queueId) {}
