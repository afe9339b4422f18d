/**
 * Tracks the members of consumer groups. Each kind of consumer that has members has a subpackage: {@code kafka},
 * {@code remoting}, and {@code pull} for the pull consumers to which the leader assigns queues. This package holds the
 * facts that concern several kinds.
 */
@NullMarked
package io.argosy.broker.leader.group;

import org.jspecify.annotations.NullMarked;
