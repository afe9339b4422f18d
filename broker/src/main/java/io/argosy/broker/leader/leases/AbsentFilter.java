package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.KeptFilter;

/**
 * No consumer has the filter now, and it counts all the same.
 *
 * @param messages that the group has not acknowledged, and that it wants
 * @param more not all were counted
 */
public record AbsentFilter(String topic, KeptFilter filter, long messages, boolean more) {}
