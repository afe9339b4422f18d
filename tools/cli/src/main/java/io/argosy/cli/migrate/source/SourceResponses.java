package io.argosy.cli.migrate.source;

import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingResponseCode;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;

/** Interprets RocketMQ's responses. RocketMQ uses few codes, so some causes show only in its error texts. */
final class SourceResponses {

    private SourceResponses() {}

    static boolean isSuccess(RemotingFrame response) {
        return response.code() == RemotingResponseCode.SUCCESS;
    }

    /** Returns whether access control rejected the request, rather than a topic's permission or a corrupt index. */
    static boolean isDenied(RemotingFrame response) {
        String remark = response.remark();
        return remark.contains("AclException")
                || (response.code() == RemotingResponseCode.NO_PERMISSION
                        && !remark.contains("pulling message is forbidden")
                        && !remark.contains("peeking message is forbidden")
                        && !remark.contains("subscription group no permission")
                        && !remark.contains("topic does not match the message"));
    }

    /** Returns the first line of the error text, without Java's class names and stack frames. */
    static String errorOf(RemotingFrame response) {
        String text = response.remark()
                .lines()
                .findFirst()
                .orElse("")
                .replaceAll("^([\\w.]+Exception: )+|,? org\\.apache\\.rocketmq\\.\\S+\\(.*", "")
                .strip();
        return text.isEmpty() ? "code " + response.code() : text;
    }

    static String describe(IOException failure) {
        if (failure instanceof UnknownHostException) {
            return "unknown host";
        }
        return failure instanceof SSLHandshakeException
                ? "the TLS handshake failed (" + failure.getMessage() + "); see --from-tls-ca and --from-tls-insecure"
                : String.valueOf(failure.getMessage());
    }

    static RemotingJson json(RemotingFrame response) {
        return response.body().isEmpty()
                ? RemotingJson.EMPTY
                : parse(response.body().toStringUtf8());
    }

    static List<RemotingJson> jsonArray(RemotingFrame response) {
        return response.body().isEmpty()
                ? List.of()
                : parse("{\"items\":" + response.body().toStringUtf8() + "}").getObjectList("items");
    }

    /** Returns the elements of an array of strings or numbers. */
    static List<String> texts(RemotingJson object, String name) {
        return object.members().get(name) instanceof List<?> values
                ? values.stream().map(String::valueOf).toList()
                : List.of();
    }

    private static RemotingJson parse(String text) {
        try {
            return RemotingJson.parse(text);
        } catch (IllegalArgumentException e) {
            throw new SourceException(
                    SourceException.Reason.UNSUPPORTED,
                    "cannot read a response of RocketMQ: " + e.getMessage()
                            + ". Check that the servers run Apache RocketMQ 4.9 or 5");
        }
    }
}
