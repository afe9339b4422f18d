/**
 * How a group goes on to the features of a newer program: the leader asks all members what they know, and raises the
 * level when none of them could be stopped by it.
 */
@NullMarked
package io.argosy.broker.leader.upgrade;

import org.jspecify.annotations.NullMarked;
