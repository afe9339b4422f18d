package io.argosy.wire.tls;

import io.grpc.netty.shaded.io.netty.handler.ssl.DelegatingSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A key manager that holds two certificates. One is issued by a CA. The other is self-signed, and proves that this
 * process knows the cluster secret. As a TLS server, it presents the one that the client requests through SNI. As a TLS
 * client, it presents the one that the server can verify.
 */
final class DualCertificateKeyManager extends X509ExtendedKeyManager {

    enum Kind {
        MARKED("marked.argosy.internal"),
        ISSUED("issued.argosy.internal");

        private final String name;

        Kind(String name) {
            this.name = name;
        }

        /**
         * Returns a client TLS context that uses SNI to ask the server for this kind of certificate (CA-issued, or
         * derived from the cluster secret). Servers with a single certificate ignore the request.
         */
        SslContext clientContextRequestingViaSni(SslContext client) {
            return new DelegatingSslContext(client) {
                @Override
                protected void initEngine(SSLEngine engine) {
                    SSLParameters parameters = engine.getSSLParameters();
                    parameters.setServerNames(List.of(new SNIHostName(name)));
                    engine.setSSLParameters(parameters);
                }
            };
        }

        private boolean isRequestedBySni(SSLEngine engine) {
            try {
                return engine.getHandshakeSession() instanceof ExtendedSSLSession session
                        && session.getRequestedServerNames().stream()
                                .map(SNIServerName::getEncoded)
                                .anyMatch(asked -> new String(asked, StandardCharsets.US_ASCII).equals(name));
            } catch (IllegalArgumentException notAHostName) {
                // The SNI name may be invalid, because RocketMQ's Go client sends a whole list of broker addresses as
                // the name.
                return false;
            }
        }
    }

    private final Supplier<PemFiles.Content> clusterSecretCertificate;
    private final PemFiles.Content caIssuedCert;
    private final Kind defaultCertificateKind;

    /**
     * Creates a key manager with a certificate derived from the cluster secret and a CA-issued certificate.
     *
     * @param defaultCertificateKind the certificate that a server presents if the client does not request one through SNI
     */
    DualCertificateKeyManager(
            Supplier<PemFiles.Content> clusterSecretCertificate,
            PemFiles.Content caIssuedCert,
            Kind defaultCertificateKind) {
        this.clusterSecretCertificate = clusterSecretCertificate;
        this.caIssuedCert = caIssuedCert;
        this.defaultCertificateKind = defaultCertificateKind;
    }

    private PemFiles.Content certificateOf(String alias) {
        return Kind.valueOf(alias) == Kind.MARKED ? clusterSecretCertificate.get() : caIssuedCert;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
        Kind kind = Kind.MARKED.isRequestedBySni(engine)
                ? Kind.MARKED
                : Kind.ISSUED.isRequestedBySni(engine) ? Kind.ISSUED : defaultCertificateKind;
        String algorithm =
                certificateOf(kind.name()).chain().get(0).getPublicKey().getAlgorithm();
        return algorithm.equals(keyType) ? kind.name() : null;
    }

    @Override
    public String chooseEngineClientAlias(String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
        boolean canCheck = issuers != null
                && caIssuedCert.chain().stream()
                        .map(X509Certificate::getIssuerX500Principal)
                        .anyMatch(Arrays.asList(issuers)::contains);
        return (canCheck ? Kind.ISSUED : Kind.MARKED).name();
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return certificateOf(alias).certificates();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return certificateOf(alias).key();
    }

    // An SSLEngine never calls the following methods.

    @Override
    public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[] {Kind.MARKED.name(), Kind.ISSUED.name()};
    }

    @Override
    public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        return getClientAliases(keyType, issuers);
    }

    @Override
    public String chooseClientAlias(String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
        throw new UnsupportedOperationException("for engines only");
    }

    @Override
    public String chooseServerAlias(String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        throw new UnsupportedOperationException("for engines only");
    }
}
