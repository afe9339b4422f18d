package io.argosy.wire.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;

/** Accepts, on a client port, user certificates from the configured CA and those of this cluster's servers. */
final class UserCertTrustManager extends BaseTrustManager {

    private final X509ExtendedTrustManager caTrustManager;
    private final Predicate<X509Certificate> isServerCertificate;

    /**
     * Creates a trust manager that accepts user certificates from the given CAs.
     *
     * @param isServerCertificate tests whether a certificate belongs to a server of this cluster, in which case it needs no CA
     */
    UserCertTrustManager(List<X509Certificate> authorities, Predicate<X509Certificate> isServerCertificate)
            throws GeneralSecurityException {
        this.caTrustManager = BaseTrustManager.of(authorities);
        this.isServerCertificate = isServerCertificate;
    }

    /** Returns the client's certificate, or empty if it presented none. */
    static Optional<X509Certificate> clientCertificate(SSLSession session) {
        try {
            return Optional.of((X509Certificate) session.getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException e) {
            return Optional.empty(); // The JDK throws this exception when the peer has no certificate.
        }
    }

    static Optional<String> commonName(X509Certificate certificate) {
        try {
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().stream()
                            .filter(part -> part.getType().equalsIgnoreCase("CN"))
                            .map(part -> part.getValue().toString())
                            .findFirst();
        } catch (InvalidNameException e) {
            return Optional.empty();
        }
    }

    @Override
    void checkClient(X509Certificate[] chain, String keyType) throws CertificateException {
        if (!isServerCertificate.test(chain[0])) {
            caTrustManager.checkClientTrusted(chain, keyType);
        }
    }

    @Override
    void checkServer(X509Certificate[] chain, String keyType, Optional<SSLEngine> engine) throws CertificateException {
        throw new CertificateException("for clients only");
    }
}
