package io.argosy.client.internal;

import io.argosy.wire.tls.PemFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * The connection settings of a client.
 *
 * @param accessPoints the name servers or brokers to bootstrap from, tried in this order; one reachable is enough
 * @param namespace the resource namespace, or empty for none
 * @param tls whether connections are encrypted
 * @param trustedCertificates the PEM file of the trusted certificate authorities, or empty for those of the JVM
 * @param certificate the client certificate for mutual TLS, if any
 * @param requestTimeout the timeout of one attempt on one replica
 * @param clock the wall clock for message IDs and timestamps
 */
public record ClientSettings(
        List<HostPort> accessPoints,
        String namespace,
        Optional<AccessKey> accessKey,
        boolean tls,
        Optional<Path> trustedCertificates,
        boolean trustAnyCertificate,
        Optional<PemFiles> certificate,
        Duration requestTimeout,
        InstantSource clock) {

    public ClientSettings {
        accessPoints = List.copyOf(accessPoints);
    }

    public record AccessKey(String accessKey, String secretKey) {

        @Override
        public String toString() {
            return "AccessKey[" + accessKey + "]";
        }
    }
}
