package io.argosy.admin;

import io.argosy.client.internal.HostPort;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Probes a cluster's endpoints over TCP to explain a connection failure. On a busy machine, a request can time out
 * before the client has reported the cause.
 */
public final class ConnectionFailureProbe {

    private static final int CONNECT_MILLIS = 1000;

    /**
     * The hint appended when the name server responds but the replicas do not. Replicas accept no clients while there
     * is no leader.
     */
    public static final String LEADERLESS =
            "; 'argosy raft status' shows whether there is a leader and which replicas are missing";

    private ConnectionFailureProbe() {}

    /** Returns why none of the endpoints is reachable, or empty if one accepts a connection. */
    public static Optional<String> problem(String endpoints) {
        List<String> problems = new ArrayList<>();
        for (HostPort each : HostPort.parseList(endpoints)) {
            InetSocketAddress address = new InetSocketAddress(each.host(), each.port());
            if (address.isUnresolved()) {
                problems.add("host name '" + each.host() + "' cannot be resolved");
                continue;
            }
            try (Socket socket = new Socket()) {
                socket.connect(address, CONNECT_MILLIS);
                return Optional.empty();
            } catch (IOException e) {
                problems.add("cannot connect to " + each + " (" + reason(e, address) + ")");
            }
        }
        return Optional.of(String.join(", ", problems));
    }

    /**
     * Explains a failed request: reports unreachable endpoints if that is the cause, and otherwise the client's error.
     *
     * @param perhaps a hint about the likely cause, appended to the client's error
     */
    public static String explain(ClusterConnectionConfig access, String seen, String perhaps) {
        String told = access.profile().map(name -> "profile '" + name + "'").orElse("--endpoints");
        return problem(access.endpoints())
                .map(problem -> problem + "; check " + told
                        + ", and check that the server is running. A broker does not accept clients while its broker"
                        + " group has no leader")
                .orElseGet(() -> seen + perhaps + ". Use a longer --timeout to keep waiting");
    }

    /** Returns the reason for a connection failure in English. The operating system's text may be localized. */
    private static String reason(IOException failure, InetSocketAddress address) {
        String text = String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
        if (!(failure instanceof ConnectException) || text.contains("refused") || text.contains("unreachable")) {
            return text;
        }
        return address.getAddress().isLoopbackAddress()
                ? "connection refused"
                : "connection refused, or the network is unreachable: " + text;
    }
}
