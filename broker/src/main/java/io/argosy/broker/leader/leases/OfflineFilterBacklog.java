package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.RetainedFilter;

/**
 * A message filter that no connected consumer uses any more, and the number of matching messages that are kept in case
 * such a consumer returns.
 *
 * @param messages the number of unacknowledged messages that match the filter
 * @param truncated whether counting stopped early, so that there may be more messages
 */
public record OfflineFilterBacklog(String topic, RetainedFilter filter, long messages, boolean truncated) {}
