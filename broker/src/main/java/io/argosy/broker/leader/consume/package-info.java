/**
 * Implements the consuming half of the broker API: leases, reads by offset and committed offsets, with long polling.
 * Acknowledgements and visibility changes complete when they are committed. A new lease is replicated after the
 * response, unless the topic is ordered, but leased messages are returned only after a quorum round that began after
 * the request.
 *
 * <p>{@link ConsumeService} assembles the handlers {@link ReceiveAndAckService}, {@link PullService} and {@link OffsetService}, which
 * share a {@link ConsumeContext}, and the operators' commands in {@link ConsumerGroupAdmin}. Requests arrive on any
 * thread and are decided on the event loop. Workers look up and read messages, and complete the requests that return
 * them. {@link BatchLoader} has its own threads, and also serves followers, as does {@link FollowerPullService}.
 * This package knows no client protocol, connections or forwarding.
 */
@NullMarked
package io.argosy.broker.leader.consume;

import org.jspecify.annotations.NullMarked;
