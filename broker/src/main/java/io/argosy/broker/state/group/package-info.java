/**
 * The replicated state of consumer groups. {@link io.argosy.broker.state.group.ConsumerGroupTable} tracks what each group
 * has received and acknowledged, and {@link io.argosy.broker.state.group.ConsumerProgressStore} persists it. The state is the
 * same on every replica, and only the applier thread writes it. The leader's decisions that are not yet replicated are
 * in {@code io.argosy.broker.leader.consume}.
 *
 * <p>{@link io.argosy.broker.state.group.UpdateConsumerProgress} specifies the layout of the CONSUME command.
 */
@NullMarked
package io.argosy.broker.state.group;

import org.jspecify.annotations.NullMarked;
