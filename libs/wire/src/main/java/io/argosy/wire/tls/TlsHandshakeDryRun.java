package io.argosy.wire.tls;

import io.argosy.wire.tls.DualCertificateKeyManager.Kind;
import io.argosy.wire.tls.PemFiles.Content;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Runs an in-memory TLS handshake to find out, before startup, whether peers will accept a certificate. */
final class TlsHandshakeDryRun {

    /** The buffer size for one flight of handshake messages, enough for the certificates of both sides. */
    private static final int HANDSHAKE_BUFFER_BYTES = 1 << 18;

    private TlsHandshakeDryRun() {}

    /**
     * Runs an in-memory TLS handshake with the given certificate, to find out whether the other side would reject it.
     *
     * @param authorities the CA certificates that the other side trusts
     * @param host the host name to verify, or empty to skip host name verification
     * @param mutual whether the certificate is also checked as a client certificate
     * @return the reason for the rejection, or empty if the certificate is accepted
     */
    static Optional<String> certificateRejectionReason(
            Content own, List<X509Certificate> authorities, Optional<String> host, boolean mutual)
            throws GeneralSecurityException, IOException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                new KeyManager[] {new DualCertificateKeyManager(() -> own, own, Kind.ISSUED)},
                new TrustManager[] {BaseTrustManager.of(authorities)},
                new SecureRandom());
        SSLEngine server = context.createSSLEngine();
        server.setUseClientMode(false);
        server.setNeedClientAuth(mutual);
        SSLEngine client = context.createSSLEngine(host.orElse("localhost"), 1);
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(host.isPresent() ? "HTTPS" : "");
        client.setSSLParameters(parameters);
        try {
            runHandshake(client, server);
            return Optional.empty();
        } catch (SSLException e) {
            Throwable reason = e;
            while (!(reason instanceof CertificateException) && reason.getCause() != null) {
                reason = reason.getCause();
            }
            return Optional.of(reason.getMessage() == null ? reason.toString() : reason.getMessage());
        }
    }

    private static void runHandshake(SSLEngine client, SSLEngine server) throws SSLException {
        ByteBuffer toServer = ByteBuffer.allocate(HANDSHAKE_BUFFER_BYTES);
        ByteBuffer toClient = ByteBuffer.allocate(HANDSHAKE_BUFFER_BYTES);
        client.beginHandshake();
        server.beginHandshake();
        boolean moved = true;
        while (moved) {
            moved = advanceHandshake(client, toClient, toServer);
            moved |= advanceHandshake(server, toServer, toClient);
        }
    }

    /** Advances one side of the handshake as far as possible, and returns whether it made progress. */
    private static boolean advanceHandshake(SSLEngine side, ByteBuffer in, ByteBuffer out) throws SSLException {
        boolean moved = false;
        while (true) {
            @Nullable SSLEngineResult result;
            switch (side.getHandshakeStatus()) {
                case NEED_TASK -> {
                    for (Runnable task = side.getDelegatedTask(); task != null; task = side.getDelegatedTask()) {
                        task.run();
                    }
                    continue;
                }
                case NEED_WRAP -> result = side.wrap(ByteBuffer.allocate(0), out);
                default -> {
                    in.flip();
                    result = in.hasRemaining() ? side.unwrap(in, ByteBuffer.allocate(HANDSHAKE_BUFFER_BYTES)) : null;
                    in.compact();
                }
            }
            if (result == null || result.bytesConsumed() + result.bytesProduced() == 0) {
                return moved;
            }
            moved = true;
        }
    }
}
