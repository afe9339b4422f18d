package io.argosy.server.listener;

import static java.util.Objects.requireNonNull;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits for the first bytes of a connection, and replaces itself with the handler of the protocol that they belong to. */
final class NonGrpcProtocolSelector extends ByteToMessageDecoder implements NonGrpcProtocol.Handler {
    private static final Logger log = LoggerFactory.getLogger(NonGrpcProtocolSelector.class);

    /** The idle timeout of remoting, whose clients can complete a TLS handshake long before their first request. */
    private static final long TIMEOUT_SECONDS = 120;

    private final List<NonGrpcProtocol> protocols;
    private final ClientConnection connection;
    private final Optional<String> rejection;
    private @Nullable ChannelHandlerContext context;
    private Runnable cancelTimeout = () -> {};
    private volatile Optional<NonGrpcProtocol.Handler> selected = Optional.empty();

    NonGrpcProtocolSelector(List<NonGrpcProtocol> protocols, ClientConnection connection, Optional<String> rejection) {
        this.protocols = protocols;
        this.connection = connection;
        this.rejection = rejection;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
        var timeout = added.executor().schedule(this::closeNow, TIMEOUT_SECONDS, TimeUnit.SECONDS);
        cancelTimeout = () -> timeout.cancel(false);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext channel) {
        cancelTimeout.run();
    }

    @Override
    protected void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out) {
        if (in.readableBytes() < NonGrpcProtocol.DETECTION_BYTES) {
            return;
        }
        NonGrpcProtocol.Handler handler = protocols.stream()
                .filter(protocol -> protocol.recognizes(in.slice()))
                .findFirst()
                .orElse(protocols.get(0))
                .handler(connection, rejection);
        selected = Optional.of(handler);
        // Removing this decoder passes the buffered bytes to the next handler.
        channel.pipeline().addAfter(channel.name(), null, handler).remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
        log.debug("a connection broke before its first request address={}", connection.address(), cause);
        closeNow();
    }

    private void closeNow() {
        var _ = requireNonNull(context).close();
    }

    @Override
    public void closeGracefully() {
        selected.ifPresentOrElse(NonGrpcProtocol.Handler::closeGracefully, this::closeNow);
    }

    @Override
    public int lastCallId() {
        return selected.map(NonGrpcProtocol.Handler::lastCallId).orElse(0);
    }

    @Override
    public boolean hasCalls() {
        return selected.map(NonGrpcProtocol.Handler::hasCalls).orElse(false);
    }
}
