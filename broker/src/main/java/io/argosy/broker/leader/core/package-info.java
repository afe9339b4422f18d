/**
 * What all calls of clients need: the group's leader, a call that only the leader serves and where its answer goes, the
 * caller and its rights, the way to a topic, and the way into the log. Knows nothing of the network.
 */
@NullMarked
package io.argosy.broker.leader.core;

import org.jspecify.annotations.NullMarked;
