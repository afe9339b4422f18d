package io.argosy.wire.grpc;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates gRPC channels to host names, including names with an underscore. Container tools generate names such as
 * {@code my_project_broker_1}, which the operating system resolves but gRPC rejects as invalid. This class resolves
 * such names itself.
 */
public final class UnderscoreHostChannels {

    private static final String SCHEME = "argosy-host";

    static {
        NameResolverRegistry.getDefaultRegistry().register(new ResolverProvider(SCHEME, InetAddress::getAllByName));
    }

    private UnderscoreHostChannels() {}

    /**
     * Returns a builder for a gRPC channel to the host, whose name may contain underscores.
     *
     * @param host a host name or IP address; a name is resolved again after a lost connection
     */
    public static NettyChannelBuilder builderFor(String host, int port) {
        return host.indexOf('_') < 0 ? NettyChannelBuilder.forAddress(host, port) : builderFor(SCHEME, host, port);
    }

    static NettyChannelBuilder builderFor(String scheme, String host, int port) {
        return NettyChannelBuilder.forTarget(scheme + ":///" + host + ":" + port);
    }

    /** Resolves a host name to its addresses, and may block. */
    interface Lookup {
        InetAddress[] lookUp(String host) throws UnknownHostException;
    }

    /** Provides name resolvers for targets such as {@code scheme:///my_host:8081}. */
    static final class ResolverProvider extends NameResolverProvider {

        private final String scheme;
        private final Lookup lookup;

        ResolverProvider(String scheme, Lookup lookup) {
            this.scheme = scheme;
            this.lookup = lookup;
        }

        @Override
        protected boolean isAvailable() {
            return true;
        }

        /** Returns the lowest priority, so that this provider resolves only targets that name its scheme. */
        @Override
        protected int priority() {
            return 0;
        }

        @Override
        public String getDefaultScheme() {
            return scheme;
        }

        @Override
        public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
            if (!scheme.equals(target.getScheme())) {
                return null;
            }
            String address = target.getPath().substring(1);
            int colon = address.lastIndexOf(':');
            return new Resolver(
                    address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)), lookup, args);
        }
    }

    /** Resolves one host name. Everything except the blocking lookup runs in the channel's synchronization context. */
    private static final class Resolver extends NameResolver {

        private static final long RETRY_SECONDS = 1;

        private final String host;
        private final int port;
        private final Lookup lookup;
        private final Args args;
        private final SynchronizationContext context;
        private @Nullable Listener2 listener;
        private boolean resolving;
        private boolean closed;

        Resolver(String host, int port, Lookup lookup, Args args) {
            this.host = host;
            this.port = port;
            this.lookup = lookup;
            this.args = args;
            this.context = args.getSynchronizationContext();
        }

        /**
         * Returns the host name without the port. If the name has an underscore, gRPC would treat an appended port as
         * part of the name.
         */
        @Override
        public String getServiceAuthority() {
            return host;
        }

        @Override
        public void start(Listener2 channel) {
            listener = channel;
            resolve();
        }

        @Override
        public void refresh() {
            resolve();
        }

        @Override
        public void shutdown() {
            closed = true;
        }

        private void resolve() {
            if (!resolving && !closed) {
                resolving = true;
                args.getOffloadExecutor().execute(() -> {
                    StatusOr<List<EquivalentAddressGroup>> found = lookUp();
                    context.execute(() -> onResolved(found));
                });
            }
        }

        private StatusOr<List<EquivalentAddressGroup>> lookUp() {
            try {
                return StatusOr.fromValue(Stream.of(lookup.lookUp(host))
                        .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port)))
                        .toList());
            } catch (UnknownHostException e) {
                return StatusOr.fromStatus(Status.UNAVAILABLE
                        .withDescription("Unable to resolve host " + host)
                        .withCause(e));
            }
        }

        private void onResolved(StatusOr<List<EquivalentAddressGroup>> addresses) {
            resolving = false;
            if (closed || listener == null) {
                return;
            }
            Status taken = listener.onResult2(
                    ResolutionResult.newBuilder().setAddressesOrError(addresses).build());
            if (!addresses.hasValue() || !taken.isOk()) {
                var _ = context.schedule(
                        this::resolve, RETRY_SECONDS, TimeUnit.SECONDS, args.getScheduledExecutorService());
            }
        }
    }
}
