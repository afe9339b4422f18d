/**
 * Simulates Kafka clients on several broker groups. The state machine, the directory, the metadata service and the
 * coordinator are the production classes. Raft, the name servers, the network and the clients are models.
 */
@NullMarked
package io.argosy.broker.simulation.cluster;

import org.jspecify.annotations.NullMarked;
