package io.argosy.namesrv;

import io.argosy.server.config.ConfigException;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ConfigValueType;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ListenAddressKeys;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerConfigKeys;
import io.argosy.wire.tls.ServerTlsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Settings of a name server.
 *
 * @param clientAddress the listen address for clients
 * @param registrationAddress the listen address for broker registration
 * @param opsAddress the listen address of the metrics and health endpoints
 * @param secretFile the file that contains the cluster secret
 * @param scanInterval the interval between checks for unresponsive brokers
 * @param routeExpiry the time without a heartbeat after which a broker is removed from the routes
 * @param tls the TLS settings for client and broker connections
 * @param remotingEnabled whether the client port also accepts the remoting protocol
 */
public record NamesrvConfig(
        HostPort clientAddress,
        HostPort registrationAddress,
        HostPort opsAddress,
        Path secretFile,
        Duration scanInterval,
        Duration routeExpiry,
        ServerTlsConfig tls,
        boolean remotingEnabled) {

    static final Duration SCAN_INTERVAL_DEFAULT = Duration.ofSeconds(10);
    static final Duration ROUTE_EXPIRY_DEFAULT = Duration.ofMinutes(2);

    static final ConfigKey<Integer> CLIENT_PORT =
            ConfigKey.of("client.port", ServerConfigKeys.PORT, 8081, "Port for clients; 0 selects a free port");
    static final ConfigKey<String> REGISTRATION_HOST = ConfigKey.of(
            "registration.host", ServerConfigKeys.HOST, "127.0.0.1", "Listen address for broker registration");
    static final ConfigKey<Integer> REGISTRATION_PORT = ConfigKey.of(
            "registration.port", ServerConfigKeys.PORT, 8082, "Port for broker registration; 0 selects a free port");
    static final ConfigKey<Integer> OPS_PORT = ConfigKey.of(
            "ops.port", ServerConfigKeys.PORT, 8083, "Port for /metrics, /livez and /readyz; 0 selects a free port");
    static final ConfigKey<Duration> SCAN_INTERVAL = ConfigKey.of(
            "routes.scanInterval",
            ConfigValueType.duration(Duration.ofMillis(100), Duration.ofMinutes(10)),
            SCAN_INTERVAL_DEFAULT,
            "Interval between checks for unresponsive brokers");
    static final ConfigKey<Duration> ROUTE_EXPIRY = ConfigKey.of(
            "routes.expiry",
            ConfigValueType.duration(Duration.ofSeconds(3), Duration.ofDays(1)),
            ROUTE_EXPIRY_DEFAULT,
            "Time without a heartbeat after which a broker is removed from the routes. A short time drops"
                    + " routes during pauses; a long time keeps routes to failed brokers");

    public static final List<ConfigKey<?>> KEYS = List.of(
            ServerConfigKeys.CLIENT_HOST,
            CLIENT_PORT,
            ServerConfigKeys.CLIENT_TLS_CERTIFICATE,
            ServerConfigKeys.CLIENT_TLS_KEY,
            ServerConfigKeys.CLIENT_TLS,
            ServerConfigKeys.CLIENT_TLS_USER_CA,
            ServerConfigKeys.CLIENT_REMOTING,
            REGISTRATION_HOST,
            REGISTRATION_PORT,
            ServerConfigKeys.PEER_TLS,
            ServerConfigKeys.PEER_TLS_CERTIFICATE,
            ServerConfigKeys.PEER_TLS_KEY,
            ServerConfigKeys.PEER_TLS_CA,
            ServerConfigKeys.OPS_HOST,
            OPS_PORT,
            ServerConfigKeys.SECRET_FILE,
            SCAN_INTERVAL,
            ROUTE_EXPIRY);

    /**
     * Builds the settings from the parsed configuration.
     *
     * @throws ConfigException if settings contradict each other
     */
    public static NamesrvConfig of(ResolvedConfig config) {
        List<String> conflicts = ServerConfigKeys.tlsErrors(
                config,
                List.of(
                        new ListenAddressKeys(ServerConfigKeys.CLIENT_HOST, CLIENT_PORT),
                        new ListenAddressKeys(REGISTRATION_HOST, REGISTRATION_PORT),
                        new ListenAddressKeys(ServerConfigKeys.OPS_HOST, OPS_PORT)));
        if (!conflicts.isEmpty()) {
            throw new ConfigException(conflicts);
        }
        return new NamesrvConfig(
                new HostPort(config.get(ServerConfigKeys.CLIENT_HOST), config.get(CLIENT_PORT)),
                new HostPort(config.get(REGISTRATION_HOST), config.get(REGISTRATION_PORT)),
                new HostPort(config.get(ServerConfigKeys.OPS_HOST), config.get(OPS_PORT)),
                config.get(ServerConfigKeys.SECRET_FILE),
                config.get(SCAN_INTERVAL),
                config.get(ROUTE_EXPIRY),
                ServerConfigKeys.tlsConfig(config),
                config.get(ServerConfigKeys.CLIENT_REMOTING));
    }

    /** Returns settings for an embedded name server: loopback, free ports and default timeouts. */
    public static NamesrvConfig forEmbeddedServer(Path secretFile) {
        HostPort anyPort = new HostPort("127.0.0.1", 0);
        ServerTlsConfig tls = ServerTlsConfig.DEFAULT;
        return new NamesrvConfig(
                anyPort, anyPort, anyPort, secretFile, SCAN_INTERVAL_DEFAULT, ROUTE_EXPIRY_DEFAULT, tls, true);
    }
}
