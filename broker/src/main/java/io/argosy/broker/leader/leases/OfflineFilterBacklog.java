package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.RetainedFilter;

/**
 * A message filter whose consumers have all left, with the backlog that is kept in case they return.
 *
 * @param messages the number of unacknowledged messages that match the filter
 * @param more whether counting stopped early, so that there may be more messages
 */
public record OfflineFilterBacklog(String topic, RetainedFilter filter, long messages, boolean more) {}
