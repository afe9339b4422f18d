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

/** Why no connection to a cluster comes about: on a busy machine time may run out before the first attempt has told. */
public final class Reachability {

    private static final int CONNECT_MILLIS = 1000;

    /** Where the name server answers and the replicas do not: they take no clients while none of them leads. */
    public static final String LEADERLESS =
            "; 'argosy raft status' shows whether there is a leader and which replicas are missing";

    private Reachability() {}

    /** What is wrong with all of the endpoints; empty if one takes connections. */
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
     * Why the cluster did not do what was asked: an endpoint that is not there, or else what the client has seen.
     *
     * @param perhaps what may be the cause of that
     */
    public static String explain(ClusterAccess access, String seen, String perhaps) {
        String told = access.profile().map(name -> "profile '" + name + "'").orElse("--endpoints");
        return problem(access.endpoints())
                .map(problem -> problem + "; check " + told
                        + ", and check that the server is running. A broker does not accept clients while its broker"
                        + " group has no leader")
                .orElseGet(() -> seen + perhaps + ". Use a longer --timeout to keep waiting");
    }

    /** The system says it in its user's language, in the middle of an English sentence. */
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
