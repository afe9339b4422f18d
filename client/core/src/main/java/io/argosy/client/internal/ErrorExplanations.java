package io.argosy.client.internal;

import io.argosy.wire.error.ErrorReason;
import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Builds error messages that explain a connection failure or status code and say how to fix it. */
final class ErrorExplanations {

    private static final String WRONG_PORT_HINT = "; the endpoint must be the client.port of a name server or broker";

    private ErrorExplanations() {}

    /**
     * Returns the error message for a failed connection or call.
     *
     * @param tls whether this client uses TLS
     * @param given whether the application configured this server, as opposed to a replica found by discovery
     */
    static String explainTransportError(HostPort server, Status status, boolean tls, boolean given) {
        if (status.getCause() instanceof GrpcCall.LocalFailure local) {
            return "an error in this client ended the request to " + server + ": " + local.getMessage();
        }
        String portAdvice = given ? WRONG_PORT_HINT : "";
        for (Throwable cause = status.getCause(); cause != null; cause = nextCause(cause)) {
            if (cause instanceof UnknownHostException) {
                return "host name '" + server.host() + "' cannot be resolved; check the endpoints for a typing error";
            }
            String text = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
            if (text.contains("not an ssl/tls record")) {
                return server
                        + " responded in plain text but this client uses TLS; switch TLS off in the client, or use a"
                        + " port that offers it" + portAdvice;
            }
            if (text.contains("key_values_mismatch")) {
                return "the key that this client was given does not belong to its certificate";
            }
            if (text.contains("unable to find valid certification path") || text.contains("certificate")) {
                return "the certificate of " + server + " is not trusted (" + cause.getMessage()
                        + "); give the client the certificate authority that signed it, or the certificate itself"
                        + " (argosy: --tls-ca FILE), or skip server verification (argosy: --tls-insecure)" + portAdvice;
            }
            if (text.contains("first received frame was not settings") || text.contains("http/1")) {
                return server + " does not support the client protocol" + (tls ? "" : " in plain text")
                        + "; the port may belong to another service" + (tls ? "" : " or require TLS") + portAdvice;
            }
            if (cause instanceof ConnectException) {
                if (!given) {
                    return "replica " + server + " accepts no connections (" + connectFailureReason(text)
                            + "): it is down, or there is no leader";
                }
                return "no process listens at " + server + " (" + connectFailureReason(text)
                        + "); check host and port, and that the server runs";
            }
        }
        return switch (status.getCode()) {
            case OK -> server + " ended the request without a response; it may be stopping";
            // An HTTP port ignores a TLS handshake.
            case DEADLINE_EXCEEDED ->
                server + " did not respond in time; it may be overloaded, frozen or unreachable"
                        + (tls ? portAdvice : "");
            case UNIMPLEMENTED ->
                server + " does not support this request: it is older than this client and must be upgraded, or the"
                        + " port belongs to another service" + portAdvice;
            default ->
                "the connection to " + server + " failed: " + status.getCode()
                        + (status.getDescription() == null ? "" : ", " + status.getDescription()) + portAdvice;
        };
    }

    /** Returns whether the request cannot have been sent, because no connection was established. */
    static boolean neverConnected(Status status) {
        for (Throwable cause = status.getCause(); cause != null; cause = nextCause(cause)) {
            if (cause instanceof ConnectException || cause instanceof UnknownHostException) {
                return true;
            }
        }
        return false;
    }

    /** Extracts the operating system's error, which the network library reports as text or as an errno value. */
    private static String connectFailureReason(String text) {
        if (text.contains("refused") || text.contains("-111")) {
            return "connection refused";
        }
        if (text.contains("no route") || text.contains("-113")) {
            return "no route to the host";
        }
        if (text.contains("unreachable") || text.contains("-101")) {
            return "network unreachable";
        }
        return text.contains("timed out") ? "timed out" : text;
    }

    @SuppressWarnings("ReferenceEquality")
    private static @Nullable Throwable nextCause(Throwable cause) {
        return cause.getCause() == cause ? null : cause.getCause();
    }

    /** Returns advice for a RocketMQ status code, or an empty string if the server's message is sufficient. */
    static String adviceFor(int code, ErrorReason reason, boolean hasServerMessage) {
        return switch (code) {
            case 40402 ->
                reason == ErrorReason.HOST_DOWN ? "" : "create it with 'argosy topic create <name>', or check the name";
            case 40403 -> "check the name of the consumer group";
            case 40100 ->
                switch (reason) {
                    case TOKEN_REJECTED, TOKEN_IGNORED, USER_REQUIRED_AND_TOKEN_IGNORED -> "";
                    default -> "check access key and secret key";
                };
            // This code has many other causes, such as a quota or a paused consumer group, which the server explains.
            case 40300 ->
                !hasServerMessage || reason == ErrorReason.PERMISSION_MISSING
                        ? "ask an administrator for the permission on this topic or consumer group"
                        : "";
            case 40013 -> "the message's invisible duration has passed or it was redelivered; do not acknowledge it";
            case 41301 -> "send a smaller body; the limit is 4 MiB unless the topic or the cluster has another";
            case 41302 -> "give the message at least one byte";
            case 43101 -> "properties, keys and tag together are limited to 16 KiB and 128 entries";
            case 40002 -> "topic names have 1 to 127 letters, digits, '.', '_', '-', '%' or '|'";
            case 40003 -> "group names have 1 to 120 letters, digits, '.', '_', '-', '%' or '|'";
            case 42900 -> "try again later";
            case 50002 -> "the cluster is busy or has no leader; try again later";
            case 50100, 50500 -> "this server version does not support it";
            default -> "";
        };
    }
}
