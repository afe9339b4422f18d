package io.argosy.cli.migrate.source;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How to reach a RocketMQ cluster.
 *
 * @param cluster the cluster's name, which is needed only if the name servers know several
 * @param patience how long a request is retried while its broker has no reachable master
 */
public record SourceAccess(
        List<String> nameServers,
        Optional<String> cluster,
        Optional<Credentials> credentials,
        Optional<Tls> tls,
        Duration patience) {

    /** Longer than RocketMQ usually takes to elect and register a new master. */
    public static final Duration DEFAULT_PATIENCE = Duration.ofSeconds(60);

    public record Credentials(String accessKey, String secretKey) {
        @Override
        public String toString() {
            return accessKey;
        }
    }

    /** @param caFile the certificates to trust instead of the JDK's */
    public record Tls(Optional<Path> caFile, boolean insecure) {}
}
