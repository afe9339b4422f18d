package io.argosy.server.config;

import io.argosy.wire.tls.PeerFiles;
import io.argosy.wire.tls.PemFiles;
import io.argosy.wire.tls.ServerTlsConfig;
import io.argosy.wire.tls.TlsUse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The configuration keys that brokers and name servers share, and their consistency checks. */
public final class ServerConfigKeys {

    public static final ConfigValueType<String> HOST =
            ConfigValueType.text(Pattern.compile("[^\\s/]+"), "an address or name of this machine");
    public static final ConfigValueType<Integer> PORT = ConfigValueType.integer(0, 65535);

    public static final ConfigKey<Path> SECRET_FILE = ConfigKey.required(
            "secretFile",
            ConfigValueType.path(),
            "File with the cluster secret, which must be at least 16 bytes long and the same on all"
                    + " servers. It is reloaded within seconds of a change");
    public static final ConfigKey<String> CLIENT_HOST =
            ConfigKey.of("client.host", HOST, "127.0.0.1", "Listen address for clients; 0.0.0.0 means all interfaces");
    public static final ConfigKey<Optional<Path>> CLIENT_TLS_CERTIFICATE = optionalFileKey(
            "client.tlsCertificate",
            "PEM certificate chain for the client port. By default the server generates a certificate at"
                    + " startup, which Python and Node.js clients reject");
    public static final ConfigKey<Optional<Path>> CLIENT_TLS_KEY = optionalFileKey(
            "client.tlsKey", "Unencrypted RSA or EC private key for client.tlsCertificate, in PEM format");
    public static final ConfigKey<Optional<Path>> CLIENT_TLS_USER_CA = optionalFileKey(
            "client.tlsUsers",
            "PEM certificate of the CA that signs client certificates. The name in a client certificate"
                    + " identifies the user");
    public static final ConfigKey<Boolean> CLIENT_REMOTING = ConfigKey.of(
                    "client.remoting",
                    ConfigValueType.bool(),
                    true,
                    "Whether the client port also accepts RocketMQ remoting clients (rocketmq-client)")
            .withFormerName("client.classic");
    public static final ConfigKey<Optional<Path>> PEER_TLS_CERTIFICATE = optionalFileKey(
            "peer.tlsCertificate",
            "PEM certificate chain for connections between servers. It must allow server and client"
                    + " authentication and contain this server's host names. By default the server generates one at"
                    + " startup");
    public static final ConfigKey<Optional<Path>> PEER_TLS_KEY =
            optionalFileKey("peer.tlsKey", "Unencrypted RSA or EC private key for peer.tlsCertificate, in PEM format");
    public static final ConfigKey<Optional<Path>> PEER_TLS_CA = optionalFileKey(
                    "peer.tlsCa",
                    "PEM certificate of the CA that must have signed the certificates of other servers and of the"
                            + " CLI")
            .withFormerName("peer.tlsAuthority");
    public static final ConfigKey<String> OPS_HOST = ConfigKey.of(
            "ops.host",
            HOST,
            "127.0.0.1",
            "Listen address for /metrics, /livez and /readyz, which have no authentication");

    public static final ConfigKey<TlsUse> CLIENT_TLS = ConfigKey.of(
            "client.tls",
            ConfigValueType.oneOf(TlsUse.class),
            TlsUse.PREFERRED,
            "TLS on the client port: 'preferred' also accepts plaintext, and 'required' rejects it");

    public static final ConfigKey<TlsUse> PEER_TLS = ConfigKey.of(
            "peer.tls",
            ConfigValueType.oneOf(TlsUse.class),
            TlsUse.REQUIRED,
            "Certificates between servers: if peer.tlsCa is set, 'preferred' also accepts"
                    + " self-generated ones, for use during a migration");

    private ServerConfigKeys() {}

    /** Builds the server's TLS settings from the {@code client.tls*} and {@code peer.tls*} configuration keys. */
    public static ServerTlsConfig tlsConfig(ResolvedConfig config) {
        Optional<Path> authority = config.get(PEER_TLS_CA);
        return new ServerTlsConfig(
                PemFiles.of(config.get(CLIENT_TLS_CERTIFICATE), config.get(CLIENT_TLS_KEY)),
                config.get(CLIENT_TLS_USER_CA),
                config.get(CLIENT_TLS),
                // The peer.tls setting applies only if a CA is configured for connections between servers.
                authority.isEmpty() ? TlsUse.REQUIRED : config.get(PEER_TLS),
                PemFiles.of(config.get(PEER_TLS_CERTIFICATE), config.get(PEER_TLS_KEY))
                        .flatMap(own -> authority.map(ca -> new PeerFiles(own, ca))));
    }

    private static ConfigKey<Optional<Path>> optionalFileKey(String name, String description) {
        return ConfigKey.of(name, ConfigValueType.optional(ConfigValueType.path()), Optional.empty(), description);
    }

    /**
     * Returns an error for each incomplete TLS setting, such as a certificate without its private key. Also returns an
     * error for each pair of listeners on the same port.
     */
    public static List<String> tlsErrors(ResolvedConfig config, List<ListenAddressKeys> listeners) {
        List<String> conflicts = new ArrayList<>();
        if (areOnlySomeFilesConfigured(config, List.of(CLIENT_TLS_CERTIFICATE, CLIENT_TLS_KEY))) {
            conflicts.add(config.conflictMessage(
                    "client.tlsCertificate and client.tlsKey must be set together",
                    CLIENT_TLS_CERTIFICATE,
                    CLIENT_TLS_KEY));
        }
        if (areOnlySomeFilesConfigured(config, List.of(PEER_TLS_CERTIFICATE, PEER_TLS_KEY, PEER_TLS_CA))) {
            conflicts.add(config.conflictMessage(
                    "peer.tlsCertificate, peer.tlsKey and peer.tlsCa must be set together",
                    PEER_TLS_CERTIFICATE,
                    PEER_TLS_KEY,
                    PEER_TLS_CA));
        }
        conflicts.addAll(ListenAddressKeys.portConflicts(config, listeners));
        return conflicts;
    }

    private static boolean areOnlySomeFilesConfigured(ResolvedConfig config, List<ConfigKey<Optional<Path>>> files) {
        long named = files.stream().filter(file -> config.get(file).isPresent()).count();
        return named > 0 && named < files.size();
    }
}
