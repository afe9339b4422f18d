package io.argosy.broker.state.queue;

import java.util.List;

/** The result of a PUBLISH_MULTI entry: one outcome per batch, in the order of the entry. */
public record MultiQueuePublishOutcome(List<PublishOutcome> batches) {}
