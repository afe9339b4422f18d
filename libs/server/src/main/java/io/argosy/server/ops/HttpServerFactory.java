package io.argosy.server.ops;

import com.sun.net.httpserver.HttpServer;
import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates JDK HTTP servers with limits on connections and threads. */
public final class HttpServerFactory {

    /** The maximum number of open connections to one HTTP server, whether or not they are authenticated. */
    static final int CONNECTIONS_MAX = 200;

    /** The timeout for an idle connection or an incomplete request. */
    private static final int IDLE_SECONDS_MAX = 10;

    /**
     * The system properties that set the HTTP server's connection limit and timeouts; the JDK offers no other way to
     * set them. They are read when the first HTTP server starts and apply to the whole process. Values set by the user
     * take precedence.
     */
    private static final Map<String, Integer> LIMITS_BY_SYSTEM_PROPERTY = Map.of(
            "jdk.httpserver.maxConnections", CONNECTIONS_MAX,
            "sun.net.httpserver.idleInterval", IDLE_SECONDS_MAX,
            "sun.net.httpserver.maxReqTime", IDLE_SECONDS_MAX);

    private HttpServerFactory() {}

    /**
     * Returns a server that is bound but not started. The caller must shut down its executor, an
     * {@code ExecutorService}.
     *
     * @param name the prefix of the thread names
     * @throws IOException if the address cannot be bound
     */
    public static HttpServer bind(InetSocketAddress listen, String name) throws IOException {
        LIMITS_BY_SYSTEM_PROPERTY.forEach(
                (key, value) -> System.getProperties().putIfAbsent(key, Integer.toString(value)));
        HttpServer http = HttpServer.create(listen, 0);

        // Allow one thread per connection, so that a slow client does not block the others.
        http.setExecutor(new ThreadPoolExecutor(
                0,
                CONNECTIONS_MAX,
                IDLE_SECONDS_MAX,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                DaemonThreads.numbered(name)));
        return http;
    }
}
