/**
 * Per-user quotas on traffic, connections, topics and consumer groups. Each replica counts its own traffic: the leader
 * counts all sends and receives, and every replica counts its connections and Fetch streams. A user without quotas
 * costs only one table lookup. All classes are thread-safe.
 */
@NullMarked
package io.argosy.broker.leader.quota;

import org.jspecify.annotations.NullMarked;
