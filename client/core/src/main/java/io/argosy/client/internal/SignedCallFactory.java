package io.argosy.client.internal;

import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.stub.MetadataUtils;

/** Provides the client's TLS and request signing to calls made outside a producer or consumer, such as admin RPCs. */
public final class SignedCallFactory {

    private final RequestHeaderSigner signer;
    private final ChannelFactory channels;

    /**
     * Loads the TLS configuration.
     *
     * @throws IllegalArgumentException if the certificates or the key cannot be used
     */
    public SignedCallFactory(String clientId, ClientSettings settings) {
        this.signer = new RequestHeaderSigner(clientId, settings);
        this.channels = new NettyChannelFactory(settings);
    }

    /** Returns a new channel to the server. Each call on it needs a {@link #signingInterceptor}. */
    public ManagedChannel dial(HostPort server) {
        return channels.dial(server);
    }

    /** Returns an interceptor that signs the next call. */
    public ClientInterceptor signingInterceptor() {
        return MetadataUtils.newAttachHeadersInterceptor(signer.headers());
    }
}
