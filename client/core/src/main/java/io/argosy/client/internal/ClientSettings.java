package io.argosy.client.internal;

import io.argosy.wire.name.HostPortFormat;
import io.argosy.wire.tls.PemFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The connection settings of a client.
 *
 * @param accessPoints the name servers or brokers to bootstrap from, tried in this order; one reachable is enough
 * @param namespace the resource namespace, or empty for none
 * @param token replaces the access key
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
        Optional<Token> token,
        boolean tls,
        Optional<Path> trustedCertificates,
        boolean trustAnyCertificate,
        Optional<PemFiles> certificate,
        Duration requestTimeout,
        InstantSource clock) {

    public ClientSettings {
        accessPoints = List.copyOf(accessPoints);
        if (token.isPresent()
                && !tls
                && !accessPoints.stream().allMatch(point -> HostPortFormat.isLoopback(point.host()))) {
            throw new IllegalArgumentException(
                    "a token is sent only over TLS, or to a loopback address; enable TLS (argosy: --tls or --tls-ca FILE)");
        }
    }

    /**
     * A login with a token.
     *
     * @param current returns the newest token, for each call
     * @param user the user as whom the token logs in, or empty if only one login rule matches it
     */
    public record Token(Supplier<String> current, String user) {}

    public record AccessKey(String accessKey, String secretKey) {

        @Override
        public String toString() {
            return "AccessKey[" + accessKey + "]";
        }
    }
}
