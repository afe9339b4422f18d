package io.argosy.broker.state.group;

/** One queue as one group sees it: what progress belongs to. */
public record QueueRef(String group, int topicId, int queueId) {}
