package io.argosy.client.internal;

import io.argosy.wire.grpc.LargeFrameNegotiator;
import io.argosy.wire.grpc.NetworkBuffers;
import io.argosy.wire.grpc.UnderscoreHostChannels;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Creates gRPC channels over TCP, with TLS if the settings enable it. */
final class NettyChannelFactory implements ChannelFactory {

    private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
    /** The shortest keep-alive interval that Argosy's servers permit. */
    private static final long KEEP_ALIVE_SECONDS = 10;

    private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 3;
    /** Large enough for a response with a full batch of maximum-size messages. */
    private static final int INBOUND_BYTES_MAX = 256 << 20;

    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

    /** Lets brokers recognize this client, to which they may send more than the usual 32 messages per response. */
    private static final String USER_AGENT = "argosy-client/" + RequestHeaderSigner.VERSION;

    private final Optional<SslContext> tls;

    /**
     * Loads the TLS configuration.
     *
     * @throws IllegalArgumentException if the certificates or the key cannot be used
     */
    NettyChannelFactory(ClientSettings settings) {
        this.tls = settings.tls() ? Optional.of(createSslContext(settings)) : Optional.empty();
    }

    private static SslContext createSslContext(ClientSettings settings) {
        try {
            SslContextBuilder ssl = GrpcSslContexts.forClient();
            if (settings.trustAnyCertificate()) {
                ssl.trustManager(InsecureTrustManagerFactory.INSTANCE);
                ssl.endpointIdentificationAlgorithm(null);
            } else if (settings.trustedCertificates().isPresent()) {
                Path file = settings.trustedCertificates().get();
                ssl.trustManager(PemCodec.parseCertificates(file, PemFiles.readText(file)));
            }
            if (settings.certificate().isPresent()) {
                PemFiles.Content own = settings.certificate().get().read();
                ssl.keyManager(own.key(), own.certificates());
            }
            return ssl.build();
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException("TLS could not be set up: there is no file " + e.getMessage(), e);
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new IllegalArgumentException("TLS could not be set up: " + e.getMessage(), e);
        }
    }

    @Override
    public ManagedChannel dial(HostPort server) {
        NettyChannelBuilder builder = NetworkBuffers.configure(
                        UnderscoreHostChannels.builderFor(server.host(), server.port()))
                .directExecutor()
                .userAgent(USER_AGENT)
                .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(INBOUND_BYTES_MAX)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .disableRetry();
        return LargeFrameNegotiator.configure(builder, tls).build();
    }
}
