/**
 * Coordinates the transactions of Kafka producers, on the leader that also coordinates the consumer groups. RocketMQ's
 * transactional messages belong to the package {@code timer}.
 */
@NullMarked
package io.argosy.broker.leader.transaction;

import org.jspecify.annotations.NullMarked;
