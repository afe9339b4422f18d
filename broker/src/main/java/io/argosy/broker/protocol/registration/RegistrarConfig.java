package io.argosy.broker.protocol.registration;

import io.argosy.broker.state.topic.Topics;
import io.argosy.server.config.HostPort;
import java.time.Duration;
import java.util.List;

/**
 * @param self id of this replica
 * @param incarnation of this process, as its peers hear it
 * @param nameServers registration addresses; names are looked up with each attempt to connect
 * @param heartbeat between signs of life, and the longest pause before a lost name server is tried again; 1 s
 */
public record RegistrarConfig(
        int self, long incarnation, Topics.AutoCreate autoCreate, List<HostPort> nameServers, Duration heartbeat) {

    public RegistrarConfig {
        nameServers = List.copyOf(nameServers);
    }
}
