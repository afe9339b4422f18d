/**
 * Starts and wires the broker process. {@code BrokerMain} reads the configuration, and {@code Broker} assembles the
 * Raft replica, the leader layer and the network listeners.
 */
@NullMarked
package io.argosy.broker;

import org.jspecify.annotations.NullMarked;
