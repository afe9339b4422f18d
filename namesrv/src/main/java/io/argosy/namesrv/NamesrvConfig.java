package io.argosy.namesrv;

import io.argosy.server.config.Config;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.Listener;
import io.argosy.server.config.ServerKeys;
import io.argosy.server.config.ValueType;
import io.argosy.wire.tls.Encryption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Settings of a name server.
 *
 * @param client the listen address for clients
 * @param registration the listen address for broker registration
 * @param ops the listen address of the metrics and health endpoints
 * @param secretFile the file that contains the cluster secret
 * @param scanInterval the interval between checks for unresponsive brokers
 * @param expiry the time without a heartbeat after which a broker is removed from the routes
 * @param tls the TLS settings for client and broker connections
 * @param classicClients whether the client port also accepts the remoting protocol
 */
public record NamesrvConfig(
        HostPort client,
        HostPort registration,
        HostPort ops,
        Path secretFile,
        Duration scanInterval,
        Duration expiry,
        Encryption tls,
        boolean classicClients) {

    static final Duration SCAN_INTERVAL_DEFAULT = Duration.ofSeconds(10);
    static final Duration EXPIRY_DEFAULT = Duration.ofMinutes(2);

    static final ConfigKey<Integer> CLIENT_PORT =
            ConfigKey.of("client.port", ServerKeys.PORT, 8081, "Port for clients; 0 selects a free port");
    static final ConfigKey<String> REGISTRATION_HOST =
            ConfigKey.of("registration.host", ServerKeys.HOST, "127.0.0.1", "Listen address for broker registration");
    static final ConfigKey<Integer> REGISTRATION_PORT = ConfigKey.of(
            "registration.port", ServerKeys.PORT, 8082, "Port for broker registration; 0 selects a free port");
    static final ConfigKey<Integer> OPS_PORT = ConfigKey.of(
            "ops.port", ServerKeys.PORT, 8083, "Port for /metrics, /livez and /readyz; 0 selects a free port");
    static final ConfigKey<Duration> SCAN_INTERVAL = ConfigKey.of(
            "routes.scanInterval",
            ValueType.duration(Duration.ofMillis(100), Duration.ofMinutes(10)),
            SCAN_INTERVAL_DEFAULT,
            "Interval between checks for unresponsive brokers");
    static final ConfigKey<Duration> EXPIRY = ConfigKey.of(
            "routes.expiry",
            ValueType.duration(Duration.ofSeconds(3), Duration.ofDays(1)),
            EXPIRY_DEFAULT,
            "Time without a heartbeat after which a broker is removed from the routes. A short time drops"
                    + " routes during pauses; a long time keeps routes to failed brokers");

    /** All keys of namesrv.yaml. */
    public static final List<ConfigKey<?>> KEYS = List.of(
            ServerKeys.CLIENT_HOST,
            CLIENT_PORT,
            ServerKeys.CLIENT_TLS_CERTIFICATE,
            ServerKeys.CLIENT_TLS_KEY,
            ServerKeys.CLIENT_TLS,
            ServerKeys.CLIENT_TLS_USERS,
            ServerKeys.CLIENT_CLASSIC,
            REGISTRATION_HOST,
            REGISTRATION_PORT,
            ServerKeys.PEER_TLS,
            ServerKeys.PEER_TLS_CERTIFICATE,
            ServerKeys.PEER_TLS_KEY,
            ServerKeys.PEER_TLS_AUTHORITY,
            ServerKeys.OPS_HOST,
            OPS_PORT,
            ServerKeys.SECRET_FILE,
            SCAN_INTERVAL,
            EXPIRY);

    /**
     * Builds the settings from the parsed configuration.
     *
     * @throws ConfigException if settings contradict each other
     */
    public static NamesrvConfig of(Config config) {
        List<String> conflicts = ServerKeys.conflicts(
                config,
                List.of(
                        new Listener(ServerKeys.CLIENT_HOST, CLIENT_PORT),
                        new Listener(REGISTRATION_HOST, REGISTRATION_PORT),
                        new Listener(ServerKeys.OPS_HOST, OPS_PORT)));
        if (!conflicts.isEmpty()) {
            throw new ConfigException(conflicts);
        }
        return new NamesrvConfig(
                new HostPort(config.get(ServerKeys.CLIENT_HOST), config.get(CLIENT_PORT)),
                new HostPort(config.get(REGISTRATION_HOST), config.get(REGISTRATION_PORT)),
                new HostPort(config.get(ServerKeys.OPS_HOST), config.get(OPS_PORT)),
                config.get(ServerKeys.SECRET_FILE),
                config.get(SCAN_INTERVAL),
                config.get(EXPIRY),
                ServerKeys.encryption(config),
                config.get(ServerKeys.CLIENT_CLASSIC));
    }

    /** Returns settings for an embedded name server: loopback, free ports and default timeouts. */
    public static NamesrvConfig local(Path secretFile) {
        HostPort anyPort = new HostPort("127.0.0.1", 0);
        return new NamesrvConfig(
                anyPort, anyPort, anyPort, secretFile, SCAN_INTERVAL_DEFAULT, EXPIRY_DEFAULT, Encryption.DEFAULT, true);
    }
}
