/**
 * A model of the documented guarantees: for each message and consumer group, which events are allowed and which are
 * eventually required. It sees only the observations of clients and the offsets of messages, not the broker's internal
 * state, so it cannot share the broker's mistakes.
 *
 * <p>A request without a response may or may not have taken effect. A safety rule is violated only if neither case
 * allows an event, and a liveness rule only if both cases require it.
 */
@NullMarked
package io.argosy.broker.simulation.checker;

import org.jspecify.annotations.NullMarked;
