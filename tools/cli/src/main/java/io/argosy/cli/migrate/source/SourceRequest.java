package io.argosy.cli.migrate.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.argosy.server.remoting.RemotingFrame;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A request to a RocketMQ server. */
record SourceRequest(int code, Map<String, String> fields, ByteString body) {

    // Argosy does not serve these requests, so RequestCode does not list them.
    static final int GET_CONSUMER_OFFSETS = 43;
    static final int GET_DELAY_OFFSETS = 45;
    static final int GET_PLAIN_ACL = 54;
    static final int GET_TIMER_CHECKPOINT = 60;
    static final int GET_TIME_SPANS = 303;
    static final int QUERY_QUEUE_INDEX = 321;
    static final int COUNT_WAITING_POPS = 200_055;

    private static final String SIGNATURE_ALGORITHM = "HmacSHA1";

    /** @param namesAndValues each field's name, followed by its value */
    static SourceRequest of(int code, Object... namesAndValues) {
        Map<String, String> fields = new TreeMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put(namesAndValues[i].toString(), namesAndValues[i + 1].toString());
        }
        return new SourceRequest(code, fields, ByteString.EMPTY);
    }

    RemotingFrame toFrame(int opaque, Optional<SourceAccess.Credentials> credentials) {
        Map<String, String> all = new TreeMap<>(fields);
        credentials.ifPresent(user -> {
            all.put("AccessKey", user.accessKey());
            all.put("Signature", sign(String.join("", all.values()), user.secretKey()));
        });
        RemotingFrame frame = RemotingFrame.request(code, opaque, false, all, body);
        // The binary header is cheaper for both sides, but has only 16 bits for the code.
        return new RemotingFrame(
                code <= Short.MAX_VALUE, code, frame.language(), frame.version(), opaque, frame.flag(), "", all, body);
    }

    private String sign(String values, String secretKey) {
        try {
            Mac mac = Mac.getInstance(SIGNATURE_ALGORITHM);
            mac.init(new SecretKeySpec(secretKey.getBytes(UTF_8), SIGNATURE_ALGORITHM));
            mac.update(values.getBytes(UTF_8));
            return Base64.getEncoder().encodeToString(mac.doFinal(body.toByteArray()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK supports " + SIGNATURE_ALGORITHM, e);
        }
    }
}
