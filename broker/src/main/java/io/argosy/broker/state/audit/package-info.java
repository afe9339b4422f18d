/**
 * What operators did in this broker group: who, when, from where, and with which outcome. In {@code META}:
 *
 * <pre>
 * key                                   value
 * change:, number (8), 0 (1)            time (8), argosy.v1.ChangeNote
 * change:, number (8), 1 (1)            time (8), argosy.v1.ChangeOutcome
 * change:, number (8), 2 (1)            time (8), room (2 + n), argosy.v1.ChangeNote
 * change:, number (8), 3 (1)            time (8), argosy.v1.ChangeOutcome of a change in a room
 * </pre>
 *
 * Below feature level 8 no change has a room, and the newest {@link io.argosy.broker.state.audit.ChangeLog#KEPT} are kept.
 * From level 8 on each command names the room of its change and how many that holds: so kinds, users and sizes can be
 * chosen anew without another level. What was noted before stays.
 */
@NullMarked
package io.argosy.broker.state.audit;

import org.jspecify.annotations.NullMarked;
