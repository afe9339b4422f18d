package io.argosy.server.listener;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Notifies each {@link ClientConnection} when its transport is ready and when it closes, and sets its TLS identity. */
final class ConnectionLifecycleFilter extends ServerTransportFilter {

    /**
     * The name of the CA that {@code argosy tls init} creates. The certificates that it issues are valid from one day
     * before their issue time, to tolerate slow clocks.
     */
    private static final String ARGOSY_CA_NAME = "CN=Argosy";

    private static final Duration CERTIFICATE_BACKDATING = Duration.ofDays(1);

    private final ClientPortTls tls;

    ConnectionLifecycleFilter(ClientPortTls tls) {
        this.tls = tls;
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
        ClientConnection connection = attributes.get(ClientConnection.KEY);
        if (connection != null) {
            SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
            if (session != null) {
                boolean isServer = tls.isPeerServer(session);
                connection.recordPeerIdentity(
                        tls.certificateUser(session).orElse(""),
                        certificateIssuedMillis(session),
                        isServer,
                        isServer || !tls.requestsClientCerts());
            }
            connection.onTransportReady(
                    attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), attributes.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR));
        }
        return attributes;
    }

    static long certificateIssuedMillis(SSLSession session) {
        try {
            return issuedAt((X509Certificate) session.getPeerCertificates()[0]).toEpochMilli();
        } catch (SSLPeerUnverifiedException e) {
            return 0; // This exception means that the client presented no certificate.
        }
    }

    /** Returns the best estimate of when a certificate was issued. */
    static Instant issuedAt(X509Certificate certificate) {
        Instant validFrom = certificate.getNotBefore().toInstant();
        return certificate.getIssuerX500Principal().getName().equals(ARGOSY_CA_NAME)
                ? validFrom.plus(CERTIFICATE_BACKDATING)
                : validFrom;
    }

    @Override
    public void transportTerminated(@Nullable Attributes attributes) {
        ClientConnection connection = attributes == null ? null : attributes.get(ClientConnection.KEY);
        if (connection != null) {
            connection.close();
        }
    }
}
