package io.argosy.broker.protocol.remoting;

import io.argosy.wire.grpc.DaemonThreads;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Resolves host names without blocking the caller. Callable from any thread. */
@FunctionalInterface
public interface HostResolver {

    /** The operating system's resolver. It starts a new thread for each lookup, so callers must cache the result. */
    HostResolver SYSTEM = host -> CompletableFuture.supplyAsync(() -> lookUp(host), task -> {
        DaemonThreads.named("host-resolver").newThread(task).start();
    });

    /** The addresses of the host; none if the name is unknown. */
    CompletableFuture<List<InetAddress>> resolve(String host);

    private static List<InetAddress> lookUp(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }
}
