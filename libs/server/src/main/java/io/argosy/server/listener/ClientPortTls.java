package io.argosy.server.listener;

import io.argosy.proto.v1.EncryptionInfo;
import io.argosy.wire.grpc.GaugeRegistry;
import io.argosy.wire.grpc.PeerChannels;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.tls.PeerTls;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import io.argosy.wire.tls.SelfSignedCertificate;
import io.argosy.wire.tls.ServerTlsConfig;
import io.argosy.wire.tls.TlsUse;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TLS configuration of the client port: the server certificate, its reloading, and client authentication. */
public final class ClientPortTls {

    private static final Logger log = LoggerFactory.getLogger(ClientPortTls.class);

    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    private final ServerTlsConfig tlsConfig;
    private final PeerTls peers;
    private final Optional<SelfSignedCertificate> selfSigned;
    private volatile ActiveCertificate active;
    private List<String> pemFileContents;

    /** The error from the last attempt to reload the certificate files, or empty if that attempt succeeded. */
    private String lastReloadError = "";

    /**
     * How long before its expiry a certificate is reported as due for renewal, which leaves time to fix a failing
     * renewal. A short-lived certificate uses a shorter period.
     */
    private static final Duration RENEWAL_LEAD_TIME = Duration.ofDays(14);

    /**
     * A short-lived certificate is reported as due for renewal in the last fifth of its lifetime. Renewal tools
     * normally replace it before then.
     */
    private static final int RENEWAL_LIFETIME_DIVISOR = 5;

    /**
     * The TLS context that new connections use, with the expiry and renewal times of its certificate chain.
     *
     * @param renewAt the earliest time at which a certificate in the chain is due for renewal; likewise, {@code expiresAt} is
     *     the earliest expiry
     */
    private record ActiveCertificate(SslContext context, Instant expiresAt, Instant renewAt) {}

    private ClientPortTls(ServerTlsConfig tlsConfig, PeerTls peers, Optional<SelfSignedCertificate> selfSigned)
            throws IOException {
        this.tlsConfig = tlsConfig;
        this.peers = peers;
        this.selfSigned = selfSigned;
        this.pemFileContents = pemFileContents();
        this.active = active(pemFileContents);
    }

    /**
     * Creates the client port's TLS configuration with the configured certificate, or with a generated self-signed one
     * if none is configured. A self-signed certificate works for RocketMQ's Java, Go, C++ and C# clients, which use TLS
     * by default without verifying it. The Python and Node.js clients do verify it.
     *
     * @param peers the TLS identity of this server toward other servers
     * @param name the subject name of a generated certificate
     * @throws IOException if a certificate or key file is unreadable or invalid
     */
    public static ClientPortTls of(
            ServerTlsConfig tlsConfig, PeerTls peers, String name, Instant now, SecureRandom random)
            throws IOException {
        if (tlsConfig.files().isPresent()) {
            return new ClientPortTls(tlsConfig, peers, Optional.empty());
        }
        try {
            return new ClientPortTls(tlsConfig, peers, Optional.of(SelfSignedCertificate.create(name, now, random)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot make a certificate", e);
        }
    }

    /**
     * Creates the TLS configuration of a standalone server.
     *
     * @throws IOException if this JVM does not support TLS with ALPN
     */
    public static ClientPortTls of(SelfSignedCertificate certificate) throws IOException {
        SecureRandom random = new SecureRandom();
        PeerTls alone = PeerTls.of(random.generateSeed(32), random);
        return new ClientPortTls(ServerTlsConfig.DEFAULT, alone, Optional.of(certificate));
    }

    /**
     * Reloads the certificate files if they have changed, and keeps the previous ones if the new ones are invalid. Call
     * this about once per second.
     */
    public synchronized void reload() {
        try {
            List<String> now = pemFileContents();
            if (!now.equals(pemFileContents)) {
                pemFileContents = now;
                active = active(now);
                log.info("loaded the changed certificates for clients, the first one expires at={}", active.expiresAt);
            }
            lastReloadError = "";
        } catch (IOException e) {
            if (!lastReloadError.equals(e.toString())) {
                lastReloadError = e.toString();
                log.warn("the changed certificates for clients cannot be used, the previous ones stay in effect", e);
            }
        }
    }

    /** Reads the certificate, key and CA files that are configured, in that order. */
    private List<String> pemFileContents() throws IOException {
        List<String> texts = new ArrayList<>();
        if (tlsConfig.files().isPresent()) {
            texts.add(PemFiles.readText(tlsConfig.files().get().certificateChain()));
            texts.add(PemFiles.readText(tlsConfig.files().get().key()));
        }
        if (tlsConfig.caFile().isPresent()) {
            texts.add(PemFiles.readText(tlsConfig.caFile().get()));
        }
        return texts;
    }

    private ActiveCertificate active(List<String> texts) throws SSLException {
        try {
            PemFiles.Content content = tlsConfig.files().isPresent()
                    ? tlsConfig.files().get().parseContent(texts.get(0), texts.get(1))
                    : selfSigned
                            .map(made -> new PemFiles.Content(List.of(made.certificate()), made.key()))
                            .orElseThrow();
            SslContextBuilder ssl = peers.clientPortContext(content);
            GrpcSslContexts.configure(ssl).protocols(PROTOCOLS);
            if (tlsConfig.caFile().isPresent()) {
                peers.requestClientCerts(
                        ssl, PemCodec.parseCertificates(tlsConfig.caFile().get(), texts.get(texts.size() - 1)));
            }
            return new ActiveCertificate(
                    ssl.build(),
                    earliestTimeInCertificateChain(content, ClientPortTls::expiryTime),
                    earliestTimeInCertificateChain(content, ClientPortTls::renewalTime));
        } catch (GeneralSecurityException e) {
            throw new SSLException(e.getMessage(), e);
        }
    }

    private static Instant earliestTimeInCertificateChain(
            PemFiles.Content content, Function<X509Certificate, Instant> time) {
        return content.chain().stream().map(time).min(Instant::compareTo).orElseThrow();
    }

    private static Instant expiryTime(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    private static Instant renewalTime(X509Certificate certificate) {
        Instant end = expiryTime(certificate);
        Duration lastPart =
                Duration.between(certificate.getNotBefore().toInstant(), end).dividedBy(RENEWAL_LIFETIME_DIVISOR);
        return end.minus(lastPart.compareTo(RENEWAL_LEAD_TIME) < 0 ? lastPart : RENEWAL_LEAD_TIME);
    }

    /** Returns the TLS context for a new connection. */
    SslContext context() {
        return active.context;
    }

    /** Returns whether plaintext connections are rejected. */
    boolean isRequired() {
        return tlsConfig.clientTlsUse() == TlsUse.REQUIRED;
    }

    /** Returns the TLS status for the admin API. */
    public EncryptionInfo describe(Instant now) {
        return EncryptionInfo.newBuilder()
                .setPeersRequired(tlsConfig.peerTlsUse() == TlsUse.REQUIRED)
                .setClientsRequired(isRequired())
                .setCertificateSeconds(secondsBetween(now, active.expiresAt))
                .setRenewSeconds(secondsBetween(now, active.renewAt))
                .addAllClusterSecrets(peers.secretFingerprints())
                .build();
    }

    public void registerGauges(GaugeRegistry gauges, InstantSource clock) {
        gauges.add(
                "argosy.client.certificate.seconds",
                "Time until the certificate of the client port expires; negative once it has expired",
                () -> secondsBetween(clock.instant(), active.expiresAt));
        gauges.add(
                "argosy.client.certificate.renew.seconds",
                "Time until that certificate is due for renewal; negative once it is overdue",
                () -> secondsBetween(clock.instant(), active.renewAt));
    }

    private static long secondsBetween(Instant now, Instant then) {
        return Duration.between(now, then).toSeconds();
    }

    /** Returns the user named in the client certificate, or empty if the client presented none. */
    Optional<String> certificateUser(SSLSession session) {
        return tlsConfig.caFile().isPresent() ? peers.certificateUserName(session) : Optional.empty();
    }

    /**
     * Returns whether the client port requests a TLS certificate from its callers. If it does not, other servers that
     * connect to this port cannot identify themselves with a certificate either.
     */
    boolean requestsClientCerts() {
        return tlsConfig.caFile().isPresent();
    }

    /**
     * Returns whether the caller in this TLS session is another server of the cluster, rather than a client. Servers
     * connect to the client port to forward calls.
     */
    boolean isPeerServer(SSLSession session) {
        return tlsConfig.caFile().isPresent() && peers.isClusterServer(session);
    }

    /** Configures TLS on a channel to another server's client port. */
    public void configureChannel(NettyChannelBuilder channel) {
        peers.enableTlsToClientPort(channel);
    }

    /** Returns channels with this TLS identity to other servers' client ports. The caller closes them. */
    public PeerChannels newPeerChannels(int inboundBytesMax) {
        return new PeerChannels(address -> {
            NettyChannelBuilder channel = PeerEndpoints.channelBuilder(address, inboundBytesMax);
            configureChannel(channel);
            return channel;
        });
    }
}
