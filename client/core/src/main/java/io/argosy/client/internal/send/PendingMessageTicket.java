package io.argosy.client.internal.send;

import io.argosy.wire.batch.CompactBatch;

/**
 * Identifies, within its broker group, a delayed or transactional message that was sent in the Argosy client's batch
 * format.
 *
 * @param dueMillis the delivery time, or {@link CompactBatch#HALF_MESSAGE_DUE_TIME} for a transactional message
 */
public record PendingMessageTicket(int topicId, long number, long dueMillis) {}
