/**
 * Knows who reads each consumer group. Every consumer passes {@link ConsumerGroupRegistry#admit}, and
 * {@link ReadState} lists the states of a topic and what each state does with a further consumer. A topic enters a state with
 * the first member or client of that kind, and leaves it with the last.
 *
 * <p>Each kind of consumer that has members has a subpackage: {@code kafka}, {@code remoting}, and {@code pull} for the pull
 * consumers to which the leader assigns queues. All kinds store their progress through the {@link ProgressLog}.
 */
@NullMarked
package io.argosy.broker.leader.group;

import org.jspecify.annotations.NullMarked;
