/**
 * Chaos scenario S15: two broker groups under load, where a whole group is killed and a group is drained and removed.
 * The scenario has its own history checker, because a message may legitimately be stored twice and there is no single
 * log to check against.
 */
@NullMarked
package io.argosy.chaos.groups;

import org.jspecify.annotations.NullMarked;
