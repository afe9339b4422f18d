package io.argosy.wire.access;

import io.argosy.wire.tls.PemCodec;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/** The HTTP access to one identity provider: only over TLS or loopback, without redirects, and with bounded responses. */
public final class IssuerEndpoints {

    /** Applies to connecting, and to each read. */
    public static final int TIMEOUT_MILLIS = 4_000;

    private static final int RESPONSE_BYTES_MAX = 512 << 10;

    private final String issuer;
    private final SSLSocketFactory sockets;

    /**
     * @param issuer a URL without a {@link TokenIssuers#urlProblem}
     * @param caCertificates the PEM certificates to trust; empty for those of the JVM
     * @throws IOException if the certificates cannot be used
     */
    public IssuerEndpoints(String issuer, String caCertificates) throws IOException {
        this.issuer = issuer;
        try {
            this.sockets =
                    (caCertificates.isEmpty() ? SSLContext.getDefault() : trusting(caCertificates)).getSocketFactory();
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static SSLContext trusting(String caCertificates) throws GeneralSecurityException, IOException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        for (X509Certificate ca : PemCodec.parseCertificates(Path.of("the issuer's CA file"), caCertificates)) {
            trusted.setCertificateEntry("ca-" + trusted.size(), ca);
        }
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    public SSLSocketFactory socketFactory() {
        return sockets;
    }

    /** Returns the address of the discovery document (OpenID Connect Discovery, section 4). */
    public URI discoveryUri() {
        return URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
    }

    /** Fails unless the discovery document names exactly this issuer. */
    public void requireIssuer(String discovered) throws IOException {
        if (!discovered.equals(issuer)) {
            throw new IOException("the provider calls itself '" + discovered + "', but the configured issuer is '"
                    + issuer + "'; they must be exactly equal");
        }
    }

    /** Fails unless an address from the discovery document is as safe to call as the issuer itself. */
    public void requireSafe(URI endpoint) throws IOException {
        if (!TokenIssuers.isHttps(endpoint)
                && !(TokenIssuers.isLoopbackHttp(endpoint) && TokenIssuers.isLoopbackHttp(URI.create(issuer)))) {
            throw new IOException("the provider names the address " + endpoint + ", which must be an https:// URL");
        }
    }

    /** Returns the body of the response to a GET request. */
    public String get(URI endpoint) throws IOException {
        requireSafe(endpoint);
        var connection = (HttpURLConnection) endpoint.toURL().openConnection();
        if (connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(sockets);
        }
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        connection.setRequestProperty("Accept", "application/json, application/jwk-set+json");
        try {
            int status = connection.getResponseCode();
            if (status != HttpURLConnection.HTTP_OK) {
                throw new IOException("it responded with HTTP status " + status);
            }
            byte[] body = connection.getInputStream().readNBytes(RESPONSE_BYTES_MAX + 1);
            if (body.length > RESPONSE_BYTES_MAX) {
                throw new IOException("its response is larger than " + RESPONSE_BYTES_MAX + " bytes");
            }
            return new String(body, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw explain(endpoint, e);
        } finally {
            connection.disconnect();
        }
    }

    /** Returns the failure of a request to the provider, with its likely cause. */
    public static IOException explain(URI endpoint, IOException failure) {
        String cause = failure instanceof UnknownHostException
                ? "its host name cannot be resolved"
                : failure instanceof SSLException
                        ? "TLS failed (" + failure.getMessage() + "); if a private CA has signed the provider's"
                                + " certificate, give that CA to brokers with --ca-file, and to the CLI or console with --oidc-ca"
                        : String.valueOf(failure.getMessage());
        return new IOException("cannot reach " + endpoint + ": " + cause, failure);
    }
}
