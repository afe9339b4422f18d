/**
 * How much the clients of a user may send, get and open. Each replica counts for itself what passes through it: the
 * leader all sends and receives, any replica its connections and Fetch streams. Most users have no quota, and cost one
 * look at an empty table.
 */
@NullMarked
package io.argosy.broker.leader.quota;

import org.jspecify.annotations.NullMarked;
