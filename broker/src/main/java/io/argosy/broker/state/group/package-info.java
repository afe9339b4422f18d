/**
 * Consumer groups as the log describes them: {@link io.argosy.broker.state.group.AppliedProgress} holds what each group has
 * received and acknowledged, {@link io.argosy.broker.state.group.ProgressStore} its stored form. Equal on every replica,
 * written by the applier thread. What a leader decides ahead of the log is in {@code io.argosy.broker.leader.consume}.
 *
 * <p>CONSUME, changes of progress ({@link io.argosy.broker.state.group.ConsumeCommand}), is laid out in that class.
 */
@NullMarked
package io.argosy.broker.state.group;

import org.jspecify.annotations.NullMarked;
