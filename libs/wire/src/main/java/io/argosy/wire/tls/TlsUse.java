package io.argosy.wire.tls;

/**
 * How strictly a server enforces a TLS setting. For clients, the setting is the use of TLS at all. For other servers
 * (peers), the setting is the use of a CA-issued certificate.
 */
public enum TlsUse {
    /**
     * The lenient mode: clients may connect without TLS, and other servers without a CA-issued certificate. Other
     * servers must always use TLS.
     */
    PREFERRED,
    /**
     * The strict mode: clients must use TLS, and other servers must present a CA-issued certificate if a CA is
     * configured.
     */
    REQUIRED;

    /** The advice for a CLI user whose request needs TLS. */
    public static final String TLS_REQUIRED_CLI_HINT =
            "add --tls-ca FILE for a private CA, as after 'argosy tls init', --tls for a"
                    + " public CA, or --tls-insecure for a self-signed certificate";
}
