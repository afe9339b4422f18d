package io.argosy.wire.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** A base class for trust managers that reduces the JDK's six check methods to one for clients and one for servers. */
abstract class BaseTrustManager extends X509ExtendedTrustManager {

    abstract void checkClient(X509Certificate[] chain, String keyType) throws CertificateException;

    /**
     * Verifies the certificate chain that a server presented.
     *
     * @param engine the TLS engine, which provides the host name to verify
     */
    abstract void checkServer(X509Certificate[] chain, String keyType, Optional<SSLEngine> engine)
            throws CertificateException;

    /** Returns the JDK's trust manager for these CAs, which checks validity dates, host names and key usage. */
    static X509ExtendedTrustManager of(List<X509Certificate> authorities) throws GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        try {
            store.load(null, null);
        } catch (java.io.IOException e) {
            throw new GeneralSecurityException("an empty key store cannot be made", e);
        }
        for (int i = 0; i < authorities.size(); i++) {
            store.setCertificateEntry(Integer.toString(i), authorities.get(i));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509ExtendedTrustManager found) {
                return found;
            }
        }
        throw new GeneralSecurityException("this JVM checks no certificates");
    }

    @Override
    public final void checkClientTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
        checkClient(chain, keyType);
    }

    @Override
    public final void checkClientTrusted(X509Certificate[] chain, String keyType, Socket socket)
            throws CertificateException {
        checkClient(chain, keyType);
    }

    @Override
    public final void checkClientTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        checkClient(chain, keyType);
    }

    @Override
    public final void checkServerTrusted(X509Certificate[] chain, String keyType) throws CertificateException {
        checkServer(chain, keyType, Optional.empty());
    }

    @Override
    public final void checkServerTrusted(X509Certificate[] chain, String keyType, Socket socket)
            throws CertificateException {
        checkServer(chain, keyType, Optional.empty());
    }

    @Override
    public final void checkServerTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
            throws CertificateException {
        checkServer(chain, keyType, Optional.of(engine));
    }

    /**
     * Returns an empty list of accepted issuers, so that TLS clients always send their certificate. Given a nonempty
     * list, a client sends only a certificate from a listed issuer. Servers with self-signed certificates would then
     * send none.
     */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
