/** Dead letters: how a message becomes one, by its last attempt, its age or an operator, and how it goes back. */
@NullMarked
package io.argosy.broker.leader.deadletter;

import org.jspecify.annotations.NullMarked;
