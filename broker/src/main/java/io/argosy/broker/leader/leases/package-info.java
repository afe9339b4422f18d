/**
 * Which consumer has which message, as the leader decided ahead of the log.
 *
 * <p>What becomes of a message that was handed out: it is a {@code Delivery}, which {@code HeldMessages} keeps until
 * the group is done with it. Each attempt has an {@code End}, which says whether it counts. {@code Subscription}
 * chooses what a consumer gets next. While everything fails, {@code Outage} lets no attempt count, and few messages go
 * out.
 *
 * <p>Two views of one thing: {@code AppliedProgress} is what the log said (applier thread; every replica),
 * {@code HeldMessages} is what a leader has decided ahead of it (loop thread; dropped with the term). Both change by
 * the same {@code ProgressChange}s, which the leader's {@code ChangeProposer} replicates in the order of its decisions,
 * one entry in flight.
 */
@NullMarked
package io.argosy.broker.leader.leases;

import org.jspecify.annotations.NullMarked;
