/**
 * The streaming protocol of the Argosy client (argosy/v1/bulk.proto): long-lived Produce and Fetch streams on the
 * client port. Only the leader stores batches; followers redirect producers to it, or forward their
 * batches if they share its client address. Every replica serves fetches from
 * its applied state, and sends stored batches without splitting them into messages.
 *
 * <p>Handlers run on network threads and must not block. Fetch workers load entries and respond, with separate pools
 * for reads from memory and from disk.
 */
@NullMarked
package io.argosy.broker.protocol.stream;

import org.jspecify.annotations.NullMarked;
