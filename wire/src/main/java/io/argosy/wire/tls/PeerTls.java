package io.argosy.wire.tls;

import com.google.protobuf.ByteString;
import io.argosy.wire.tls.PemFiles.Content;
import io.argosy.wire.tls.TwoCertificates.Kind;
import io.grpc.Attributes;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.io.IOException;
import java.net.SocketAddress;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS between the servers of one cluster. There is no authority and nothing to set up: both sides show a certificate
 * that was made with the cluster's key ({@link ClusterMark}), and check the other's in the handshake. For those who
 * must, there are certificates from an authority, with names, in its place or beside it.
 */
public final class PeerTls {

    private static final Logger log = LoggerFactory.getLogger(PeerTls.class);

    private static final long HANDSHAKE_SECONDS = 10;

    private final SecureRandom random;
    private final Optional<PeerFiles> files;
    private final TlsUse use;

    /** Servers whose port for clients has shown the mark. Nothing less is taken there from then on. */
    private final Set<String> proven = ConcurrentHashMap.newKeySet();

    private volatile Keys keys;

    // Guarded by this.
    private List<byte[]> secrets;
    private List<String> read;
    private Optional<Issued> issued;
    private String problem = "";

    /** For connections that begin now. */
    private record Keys(
            ClusterMark mark, Content marked, SslContext asServer, SslContext asClient, SslContext toClientPorts) {}

    /** What the files of an authority hold. */
    private record Issued(Content own, List<X509Certificate> authorities) {}

    private PeerTls(List<byte[]> secrets, Optional<PeerFiles> files, TlsUse use, SecureRandom random)
            throws IOException, GeneralSecurityException {
        this.random = random;
        this.files = files;
        this.use = use;
        this.secrets = secrets;
        this.read = read(files);
        this.issued = issued(files, read);
        this.keys = make(secrets, issued);
    }

    /**
     * With a certificate that is made now.
     *
     * @param keys that all processes of the cluster have, and no others; one in common with the other side is enough
     */
    public static PeerTls of(List<byte[]> keys, SecureRandom random) {
        try {
            return new PeerTls(keys, Optional.empty(), TlsUse.REQUIRED, random);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot speak TLS", e);
        }
    }

    /** Of a server that is alone. */
    public static PeerTls of(byte[] key, SecureRandom random) {
        return of(List.of(key), random);
    }

    /**
     * With certificates of an authority.
     *
     * @param use whether marked certificates count as well, which those have that do not know the authority yet
     * @throws GeneralSecurityException if the files cannot be used, with the reason
     */
    public static PeerTls of(List<byte[]> keys, PeerFiles files, TlsUse use, SecureRandom random)
            throws IOException, GeneralSecurityException {
        return new PeerTls(keys, Optional.of(files), use, random);
    }

    private static List<String> read(Optional<PeerFiles> files) throws IOException {
        if (files.isEmpty()) {
            return List.of();
        }
        PemFiles own = files.get().own();
        return List.of(
                PemFiles.text(own.certificateChain()),
                PemFiles.text(own.key()),
                PemFiles.text(files.get().authority()));
    }

    private static Optional<Issued> issued(Optional<PeerFiles> files, List<String> texts)
            throws GeneralSecurityException {
        if (files.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Issued(
                files.get().own().content(texts.get(0), texts.get(1)),
                PemText.certificates(files.get().authority(), texts.get(2))));
    }

    /** From now on these count, for connections that begin. */
    public synchronized void know(List<byte[]> changed) {
        try {
            keys = make(changed, issued);
            secrets = changed;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("certificates cannot be used that were good before", e);
        }
    }

    /** Tells the secrets apart that count now, the newest last, and opens nothing. */
    public List<ByteString> secretNames() {
        return keys.mark.names();
    }

    /**
     * Takes files that have changed. If they cannot be used, those before still count. To be called every second or so.
     */
    public synchronized void look() {
        try {
            List<String> now = read(files);
            if (!now.equals(read)) {
                Optional<Issued> next = issued(files, now);
                keys = make(secrets, next);
                issued = next;
                read = now;
                log.info("loaded the changed certificates for servers");
            }
            problem = "";
        } catch (IOException | GeneralSecurityException e) {
            if (!problem.equals(e.toString())) {
                problem = e.toString();
                log.warn("the changed certificates for servers cannot be used, the previous ones stay in effect", e);
            }
        }
    }

    private Keys make(List<byte[]> of, Optional<Issued> given) throws GeneralSecurityException, SSLException {
        ClusterMark mark = new ClusterMark(of);
        SelfSignedCertificate own = mark.newCertificate(random);
        Content marked = new Content(List.of(own.certificate()), own.key());
        boolean isMarkEnough = given.isEmpty() || use == TlsUse.PREFERRED;
        Content issuedOwn = given.map(Issued::own).orElse(marked);
        Content first = isMarkEnough ? marked : issuedOwn;
        TwoCertificates shown = new TwoCertificates(() -> first, issuedOwn, Kind.MARKED);
        SimpleTrust trust = given.isEmpty()
                ? mark.trust()
                : new PeerTrust(
                        given.get().authorities(),
                        isMarkEnough ? Optional.of(mark) : Optional.empty(),
                        own.certificate());
        SslContext asClient = GrpcSslContexts.forClient()
                .keyManager(shown)
                .trustManager(trust)
                .build();
        return new Keys(
                mark,
                marked,
                GrpcSslContexts.configure(SslContextBuilder.forServer(shown))
                        .trustManager(trust)
                        .clientAuth(ClientAuth.REQUIRE)
                        .build(),
                given.isEmpty() ? asClient : Kind.ISSUED.asked(asClient),
                Kind.MARKED.asked(GrpcSslContexts.forClient()
                        .keyManager(marked.key(), marked.certificates())
                        .trustManager(new ClientPortTrust(mark))
                        .build()));
    }

    /**
     * Makes a listener take TLS alone, and little of strangers.
     *
     * @param refusals hears of callers that are refused, with the reason; on network threads
     */
    public void on(NettyServerBuilder listener, BiConsumer<SocketAddress, String> refusals) {
        listener.protocolNegotiator(new PeerListening(() -> keys.asServer, this::isServer, refusals))
                .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    }

    /** Ends the connection that has these attributes, which a listener made by {@link #on} gave it. */
    public static Runnable endOf(Attributes attributes) {
        return PeerListening.endOf(attributes);
    }

    /**
     * The caller on the connection that has these attributes has proved that it belongs to the cluster: it may say what
     * it wants.
     */
    public static void proved(Attributes attributes) {
        PeerListening.proved(attributes);
    }

    /** Makes a channel to another server's port for its peers speak TLS. */
    public void on(NettyChannelBuilder channel) {
        InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
                channel, new Dialing.Factory(() -> keys.asClient, true));
    }

    /**
     * Makes a channel to another server's port for clients speak TLS. That port shows the mark to those that ask for
     * it.
     */
    public void onClientPort(NettyChannelBuilder channel) {
        InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
                channel, new Dialing.Factory(() -> keys.toClientPorts, false));
    }

    /** What a port for clients shows: this certificate to them, and the mark to other servers. */
    public SslContextBuilder clientPort(Content shown) {
        return SslContextBuilder.forServer(new TwoCertificates(() -> keys.marked, shown, Kind.ISSUED));
    }

    /**
     * Makes a port for clients ask for certificates, and refuse those that are neither of the authorities nor of this
     * cluster.
     */
    public void knowUsers(SslContextBuilder clientPort, List<X509Certificate> authorities)
            throws GeneralSecurityException {
        clientPort.clientAuth(ClientAuth.OPTIONAL).trustManager(new ClientTrust(authorities, this::isServer));
    }

    /** The user that the certificate of a client stands for; empty if it has shown none, or is a server. */
    public Optional<String> user(SSLSession session) {
        return ClientTrust.shown(session)
                .filter(certificate -> !isServer(certificate) && !Authority.isForServer(certificate))
                .flatMap(ClientTrust::commonName);
    }

    /** Whether the caller has shown a certificate of this cluster's servers. */
    public boolean isServer(SSLSession session) {
        return ClientTrust.shown(session).filter(this::isServer).isPresent();
    }

    private boolean isServer(X509Certificate certificate) {
        return keys.mark.isOn(certificate);
    }

    /**
     * Another server's port for clients. That of the release before this one does not know what it is asked for, and
     * shows what clients get; it can do so only until it has shown the mark once. Once that release is gone, nothing
     * else need be taken.
     */
    private final class ClientPortTrust extends SimpleTrust {

        private final ClusterMark mark;

        ClientPortTrust(ClusterMark mark) {
            this.mark = mark;
        }

        @Override
        void checkClient(X509Certificate[] chain, String keyType) throws CertificateException {
            throw new CertificateException("for servers only");
        }

        @Override
        void checkServer(X509Certificate[] chain, String keyType, Optional<SSLEngine> engine)
                throws CertificateException {
            String server = engine.map(dialed -> dialed.getPeerHost() + ":" + dialed.getPeerPort())
                    .orElse("");
            if (mark.isOn(chain[0])) {
                proven.add(server);
            } else if (proven.contains(server)) {
                // Callers then try other replicas.
                throw ClusterMark.refusal(
                        Status.UNAVAILABLE,
                        "the server at " + server
                                + " has shown before that it belongs to this cluster, and does not now; if it went back to an older"
                                + " version, restart this server");
            }
        }
    }

    /**
     * Begins each connection with what counts then.
     *
     * @param context for a connection that begins now
     * @param largeFrames whether the connection mostly carries large frames
     */
    private record Dialing(Supplier<SslContext> context, boolean largeFrames)
            implements InternalProtocolNegotiator.ProtocolNegotiator {

        /** One negotiator for each channel. */
        record Factory(Supplier<SslContext> context, boolean largeFrames)
                implements InternalProtocolNegotiator.ClientFactory {

            @Override
            public InternalProtocolNegotiator.ProtocolNegotiator newNegotiator() {
                return new Dialing(context, largeFrames);
            }

            /** Addresses of servers always have a port. */
            @Override
            public int getDefaultPort() {
                return 0;
            }
        }

        /** With the name that was dialed, for certificates that have names. */
        private InternalProtocolNegotiator.ProtocolNegotiator now() {
            return InternalProtocolNegotiators.tls(context.get(), null, null);
        }

        @Override
        public AsciiString scheme() {
            return now().scheme();
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpcHandler) {
            if (largeFrames) {
                WholeFrameEncryption.install(grpcHandler);
            }
            return now().newHandler(grpcHandler);
        }

        /** It holds nothing. */
        @Override
        public void close() {}
    }
}
