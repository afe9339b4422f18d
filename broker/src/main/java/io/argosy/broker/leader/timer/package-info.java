/**
 * All that waits, at the leader: delayed messages until their time, those of a transaction until its end, and what
 * clients do to either.
 */
@NullMarked
package io.argosy.broker.leader.timer;

import org.jspecify.annotations.NullMarked;
