package io.argosy.client;

import io.argosy.client.internal.ClientEnvironment;

/** Builds clients that run in virtual time. They keep the default timeouts, which a slow machine cannot exceed. */
final class SimulatedClients {

    private SimulatedClients() {}

    static ArgosyClient.Builder builder(String endpoints, ClientEnvironment environment) {
        return ArgosyClient.builder().endpoints(endpoints).environment(environment);
    }
}
