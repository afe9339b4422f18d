/**
 * The audit log of this broker group: who changed what, when, from where, and with which outcome. The applier thread
 * writes these rows to {@code META}:
 * <pre>
 * key                                   value
 * change:, number (8), 0 (1)            time (8), argosy.v1.ChangeNote
 * change:, number (8), 1 (1)            time (8), argosy.v1.ChangeOutcome
 * change:, number (8), 2 (1)            time (8), bucket (2 + n), argosy.v1.ChangeNote
 * change:, number (8), 3 (1)            time (8), argosy.v1.ChangeOutcome of an event in a bucket
 * </pre>
 * Below feature level 8, events have no bucket, and the newest {@link io.argosy.broker.state.audit.AuditLog#EVENTS_MAX} are
 * retained. From level 8 on, each command names the bucket of its event and the bucket's capacity, so the partitioning
 * and the capacities can change without a new feature level. Events recorded before level 8 are retained.
 */
@NullMarked
package io.argosy.broker.state.audit;

import org.jspecify.annotations.NullMarked;
